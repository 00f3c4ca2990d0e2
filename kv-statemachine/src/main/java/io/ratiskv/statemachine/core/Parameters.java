package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.SetParameters;
import java.util.List;
import java.util.stream.Stream;

/**
 * Cluster-wide settings, which operators can change. They are part of the replicated state.
 *
 * @param sessionTtlMillis how long a session may be idle before the leader proposes to expire it
 * @param retiredServers the ids of servers that left the cluster, in ascending order. No new server
 *     may reuse such an id: the old server may have voted in a term that the new one doesn't know
 *     of
 */
public record Parameters(long sessionTtlMillis, List<String> retiredServers) {
  static final Parameters DEFAULT = new Parameters(Limits.DEFAULT_SESSION_TTL_MILLIS);

  public Parameters {
    retiredServers = List.copyOf(retiredServers);
  }

  public Parameters(long sessionTtlMillis) {
    this(sessionTtlMillis, List.of());
  }

  /** Returns a copy with the command's changes applied. */
  Parameters with(SetParameters command) {
    return new Parameters(
        command.getSessionTtlMillis() == 0 ? sessionTtlMillis : command.getSessionTtlMillis(),
        command.getRetiredServer().isEmpty()
            ? retiredServers
            : Stream.concat(retiredServers.stream(), Stream.of(command.getRetiredServer()))
                .sorted()
                .distinct()
                .toList());
  }
}
