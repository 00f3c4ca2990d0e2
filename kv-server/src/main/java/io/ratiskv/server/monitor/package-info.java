/** A server's status, readiness and metrics, and the status of the other members. */
@NullMarked
package io.ratiskv.server.monitor;

import org.jspecify.annotations.NullMarked;
