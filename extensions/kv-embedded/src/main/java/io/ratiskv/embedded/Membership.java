package io.ratiskv.embedded;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.service.config.Member;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the members of a cluster with the calls that {@code kv member} uses.
 * Thread-safe.
 *
 * @param configured the members in the application's settings, which are queried to find the leader
 */
record Membership(String cluster, List<Member> configured, @Nullable Tls tls) {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /**
   * The timeout of a membership change. Adding a member includes copying the data, which the leader
   * continues after the timeout.
   */
  private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration RETRY_DELAY = Duration.ofMillis(200);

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
    if (ids(list).anyMatch(member -> Incarnation.isOf(member, id))) {
      return Standing.MEMBER;
    }
    return list.retired().stream().anyMatch(retired -> Incarnation.isOf(id, retired))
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
            .filter(id -> actual.stream().noneMatch(member -> Incarnation.isOf(member.id(), id)))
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
    return retry(
        (admin, leader) -> {
          Optional<String> current =
              ids(admin.members(leader)).filter(known -> Incarnation.isOf(known, id)).findAny();
          return admin.removeMember(leader, current.orElse(id));
        });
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
      try (KvAdmin admin = KvAdmin.withTimeout(CHANGE_TIMEOUT, tls)) {
        // If no leader is known, call any server: its error explains the situation.
        return call.apply(admin, leader().orElse(configured.get(0).client().toString()));
      } catch (UnavailableException e) {
        if (isLastAttempt) {
          throw e;
        }
      }
      Thread.sleep(RETRY_DELAY.toMillis());
    }
  }

  private Optional<ClusterMembers> askLeader(BiFunction<KvAdmin, String, ClusterMembers> call) {
    try (KvAdmin admin = KvAdmin.withTimeout(CHANGE_TIMEOUT, tls)) {
      return leader().map(leader -> call.apply(admin, leader));
    }
  }

  private Optional<String> leader() {
    return configured.stream()
        .flatMap(member -> leaderVia(member.client().toString()).stream())
        .findFirst();
  }

  /**
   * Returns the leader's address according to a member. If that address is unreachable or belongs
   * to another cluster, returns the member itself, which relays calls to the leader.
   */
  private Optional<String> leaderVia(String member) {
    return status(member)
        .filter(own -> own.cluster().equals(cluster) && !own.raft().leaderEndpoint().isEmpty())
        .map(
            own ->
                status(own.raft().leaderEndpoint())
                    .filter(
                        named -> named.cluster().equals(cluster) && named.epoch() == own.epoch())
                    .map(named -> own.raft().leaderEndpoint())
                    .orElse(member));
  }

  private Optional<ServerStatus> status(String endpoint) {
    try (KvAdmin admin = KvAdmin.withTimeout(STATUS_TIMEOUT, tls)) {
      return Optional.of(admin.status(endpoint));
    } catch (KvException e) {
      return Optional.empty();
    }
  }
}
