/** One server: it starts Ratis and the service, and connects their parts. */
@NullMarked
package io.ratiskv.server;

import org.jspecify.annotations.NullMarked;
