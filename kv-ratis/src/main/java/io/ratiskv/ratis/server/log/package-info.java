/**
 * Workarounds between Ratis's log and the state machine. Start at {@link
 * io.ratiskv.ratis.server.log.LogWorkarounds}.
 */
@NullMarked
package io.ratiskv.ratis.server.log;

import org.jspecify.annotations.NullMarked;
