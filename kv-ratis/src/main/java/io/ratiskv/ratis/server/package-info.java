/**
 * Runs a Ratis server: its settings, its ports, and the workarounds that {@code
 * docs/ratis-notes.md} lists. Start at {@link io.ratiskv.ratis.server.RatisServer}.
 */
@NullMarked
package io.ratiskv.ratis.server;

import org.jspecify.annotations.NullMarked;
