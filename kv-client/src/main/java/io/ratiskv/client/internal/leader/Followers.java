package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides when, and to which servers, the transport keeps {@linkplain Transport#standBy standby
 * connections}. Guarded by the engine's lock.
 */
final class Followers {
  /** The minimum time between two updates. With jitter, it is up to twice as long. */
  private static final long INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** Longer than followers take to replace a leader whose process has exited. */
  private static final long ELECTION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Transport transport;
  private List<Endpoint> members = List.of();

  /** The time of the next update; null before the first. */
  private @Nullable Long dueNanos;

  private boolean areConnected;
  private @Nullable Endpoint lastLeader;

  /** The time of the first redirect since the leader was last reached; null if there was none. */
  private @Nullable Long redirectNanos;

  Followers(Transport transport) {
    this.transport = transport;
  }

  void learn(List<Endpoint> current) {
    members = current.stream().limit(LeaderFinder.MAX_KNOWN).toList();
  }

  /** Postpones new connections, which would compete with the clients that still fail over. */
  void leaderReached(Endpoint leader, long now) {
    lastLeader = leader;
    redirectNanos = null;
    if (dueNanos != null) {
      postpone(now);
    }
  }

  private void postpone(long now) {
    dueNanos = now + ThreadLocalRandom.current().nextLong(INTERVAL_NANOS, 2 * INTERVAL_NANOS);
  }

  /**
   * Opens the missing connections, at most once per interval. A client that reaches the leader
   * through a relay or a load balancer has none: it may be unable to use advertised addresses.
   */
  void connectIfDue(Endpoint leader, long now) {
    if (dueNanos == null || now - dueNanos >= 0) {
      postpone(now);
      areConnected =
          transport.standBy(
              members.contains(leader)
                  ? members.stream().filter(member -> !member.equals(leader)).toList()
                  : List.of());
    }
  }

  /**
   * Closes the connections because a server is silent. A firewall may have dropped them all, and
   * each would then cost a timeout.
   */
  void disconnect() {
    areConnected = transport.standBy(List.of());
  }

  /**
   * Returns whether a follower that redirects may be asked to relay, which takes a handshake. With
   * standby connections the client first waits for an election: until then, followers name the dead
   * leader.
   */
  boolean mayRelay(@Nullable Endpoint named, long now) {
    if (redirectNanos == null) {
      redirectNanos = now;
    }
    return !areConnected
        || !Objects.equals(named, lastLeader)
        || now - redirectNanos >= ELECTION_NANOS;
  }
}
