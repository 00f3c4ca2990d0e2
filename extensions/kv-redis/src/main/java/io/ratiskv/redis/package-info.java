/**
 * The Redis port. It uses only the public client API, so it can run in a server or as a sidecar.
 */
@NullMarked
package io.ratiskv.redis;

import org.jspecify.annotations.NullMarked;
