package io.ratiskv.ratis.server;

import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ServerStatus;
import org.jspecify.annotations.Nullable;

/**
 * Where a server stands in Raft at one moment.
 *
 * @param terminalState Ratis's life cycle state once it has shut down; empty while it runs
 * @param leads whether it leads and takes writes
 * @param leader null while none is known
 * @param votes whether it counts in elections. As long as it is being added, no other one may be
 *     stopped in its place
 * @param committed the last log index that it knows to be committed
 * @param applied the last log index that it has applied
 * @param lag the number of entries that the leader has committed and it has not applied
 * @param snapshot the log index of its newest snapshot; -1: none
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
