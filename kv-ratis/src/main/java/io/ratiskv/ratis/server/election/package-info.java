/**
 * Workarounds for candidates ({@link io.ratiskv.ratis.server.election.Elections}), for voters
 * ({@link io.ratiskv.ratis.server.election.Votes}), and for a leader that has exited ({@link
 * io.ratiskv.ratis.server.election.FastFailover}).
 */
@NullMarked
package io.ratiskv.ratis.server.election;

import org.jspecify.annotations.NullMarked;
