package io.ratiskv.ratis.server;

import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ServerStatus;
import org.jspecify.annotations.Nullable;

/**
 * A server's Raft status at one moment.
 *
 * @param terminalState Ratis's life cycle state once it has shut down; empty while it runs
 * @param leads whether the server is the leader and accepts writes
 * @param leader null while none is known
 * @param votes whether the server is a voting member. While it is still being added, it is not safe
 *     to stop another server instead
 * @param committed the last log index that it knows to be committed
 * @param applied the last log index that it has applied
 * @param lag the number of entries that the leader has committed and this server has not applied
 * @param snapshot the log index of its newest snapshot, or -1 if there is none
 */
public record RaftStatus(
    String terminalState,
    ServerStatus.Role role,
    boolean leads,
    @Nullable Leader leader,
    boolean votes,
    long term,
    long committed,
    long applied,
    long lag,
    long snapshot) {}
