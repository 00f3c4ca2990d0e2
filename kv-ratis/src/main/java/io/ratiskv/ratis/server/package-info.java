/**
 * A running Ratis server, as the service uses it. {@link io.ratiskv.ratis.server.RatisServer}
 * starts it, and {@link io.ratiskv.ratis.server.RatisRaft} adapts it.
 *
 * <p>The subpackages hold, by topic, the workarounds that {@code docs/internals/ratis-notes.md}
 * lists.
 */
@NullMarked
package io.ratiskv.ratis.server;

import org.jspecify.annotations.NullMarked;
