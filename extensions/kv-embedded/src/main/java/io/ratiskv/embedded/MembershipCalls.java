package io.ratiskv.embedded;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.client.WrongClusterException;
import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.config.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the members of a cluster with the calls that {@code kv member} uses. Only the
 * cluster that the member's data directory belongs to accepts them. Thread-safe.
 */
final class MembershipCalls {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The timeout of a membership change. Adding a member includes copying the data, which the leader
   * continues after the timeout.
   */
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

  private final String cluster;
  private final List<Member> configured;
  private final Path data;
  private final @Nullable Tls tls;

  /** The epoch that the data directory last had; 0 if it has never had one. */
  private volatile long epoch;

  /**
   * Creates the membership calls of one member.
   *
   * @param configured the members in the application's settings, which are asked for the leader
   */
  MembershipCalls(String cluster, List<Member> configured, Path data, @Nullable Tls tls) {
    this.cluster = cluster;
    this.configured = configured;
    this.data = data;
    this.tls = tls;
  }

  /** A server of the member's cluster, and the client to call it with. */
  private record Target(KvAdmin admin, String endpoint, boolean hasLeader) {}

  /** The membership status of a server id, according to the leader. */
  enum Standing {
    /** The cluster has never had such a member. */
    NEW,
    MEMBER,
    REMOVED,
    /** No leader responded. */
    UNKNOWN
  }

  Standing standingOf(String id) {
    try {
      return askLeader(KvAdmin::members).map(list -> standingOf(id, list)).orElse(Standing.UNKNOWN);
    } catch (KvException e) {
      return Standing.UNKNOWN;
    }
  }

  private static Standing standingOf(String id, ClusterMembers list) {
    if (ids(list).anyMatch(member -> MemberNames.isOf(member, id))) {
      return Standing.MEMBER;
    }
    return list.retired().stream().anyMatch(retired -> MemberNames.isOf(id, retired))
        ? Standing.REMOVED
        : Standing.NEW;
  }

  /**
   * Tries once to add a running server, and waits until it is a voting member.
   *
   * @return false if there is no leader
   */
  boolean add(Member member) {
    ClusterMembers.Member added =
        new ClusterMembers.Member(
            member.id(), member.client().toString(), member.raft().toString());
    return askLeader((admin, leader) -> admin.addMember(leader, added)).isPresent();
  }

  /** Describes the configured members that are missing from the cluster; empty if none is. */
  Optional<String> describeMissing(List<Peer> actual) {
    List<String> missing =
        configured.stream()
            .map(Member::id)
            .filter(id -> actual.stream().noneMatch(member -> MemberNames.isOf(member.id(), id)))
            .toList();
    return missing.isEmpty() || actual.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "configured but not in the cluster: %s (copies of the data: %d)"
                .formatted(String.join(", ", missing), actual.size()));
  }

  ClusterMembers list() throws InterruptedException {
    return retry(KvAdmin::members);
  }

  /** Removes a member, even if it has rejoined under a derived id. */
  ClusterMembers remove(String id) throws InterruptedException {
    return retry((admin, leader) -> admin.removeMember(leader, id));
  }

  private static Stream<String> ids(ClusterMembers members) {
    return members.members().stream().map(ClusterMembers.Member::id);
  }

  /** Retries a call while an election or another membership change is in progress. */
  private ClusterMembers retry(BiFunction<KvAdmin, String, ClusterMembers> call)
      throws InterruptedException {
    long start = System.nanoTime();
    while (true) {
      boolean isLastAttempt = System.nanoTime() - start > CHANGE_TIMEOUT.toNanos();
      try {
        // If no leader is known, the server's error explains the situation.
        Target target = target();
        return call.apply(target.admin, target.endpoint);
      } catch (UnavailableException | DeadlineExceededException | WrongClusterException e) {
        if (isLastAttempt) {
          throw e;
        }
      }
      Thread.sleep(RETRY_DELAY.toMillis());
    }
  }

  private Optional<ClusterMembers> askLeader(BiFunction<KvAdmin, String, ClusterMembers> call) {
    Target target;
    try {
      target = target();
    } catch (KvException e) {
      return Optional.empty();
    }
    return target.hasLeader
        ? Optional.of(call.apply(target.admin, target.endpoint))
        : Optional.empty();
  }

  /**
   * Returns the leader, or else a member that relays calls to it, or else any member.
   *
   * @throws KvException if no configured member of this cluster responds
   */
  private Target target() {
    long own = ownEpoch();
    Target leaderless = null;
    KvException failure = null;
    for (Member member : configured) {
      String endpoint = member.client().toString();
      try {
        ServerStatus status = admin(STATUS_TIMEOUT, own).status(endpoint);
        long expected = own == 0 ? status.epoch() : own;
        KvAdmin admin = admin(CHANGE_TIMEOUT, expected);
        String leader = status.raft().leaderEndpoint();
        if (!leader.isEmpty()) {
          return new Target(admin, responds(leader, expected) ? leader : endpoint, true);
        }
        leaderless = new Target(admin, endpoint, false);
      } catch (KvException e) {
        // The failure of an own member explains more than that of another cluster.
        failure = failure == null || failure instanceof WrongClusterException ? e : failure;
      }
    }
    if (leaderless == null) {
      throw requireNonNull(failure);
    }
    return leaderless;
  }

  /** Returns whether a server of a known epoch responds at an advertised address. */
  private boolean responds(String endpoint, long expected) {
    try {
      return expected != 0 && admin(STATUS_TIMEOUT, expected).status(endpoint).epoch() != 0;
    } catch (KvException e) {
      return false;
    }
  }

  private KvAdmin admin(Duration timeout, long expected) {
    return KvAdmin.withTimeout(timeout, tls).forCluster(cluster, expected);
  }

  /** Returns the epoch of the data directory, also while the server is not running; else 0. */
  long ownEpoch() {
    long found = Incarnation.epochOf(data);
    if (found != 0) {
      epoch = found;
    }
    return epoch;
  }
}
