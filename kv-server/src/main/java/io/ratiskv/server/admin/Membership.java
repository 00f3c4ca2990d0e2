package io.ratiskv.server.admin;

import static io.ratiskv.ratis.server.AdminFailures.refused;
import static io.ratiskv.ratis.server.AdminFailures.retryable;
import static io.ratiskv.ratis.server.AdminFailures.unknown;

import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.SetParameters;
import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.service.commit.Background;
import io.ratiskv.statemachine.core.Reply;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Lists, adds and removes cluster members on the leader, one change at a time. The Raft
 * configuration holds the members; the replicated parameters hold the ids of former members.
 * Failures are reported as described in {@link AdminFailures}.
 *
 * @param featureLevels asks a server for the highest level that it supports; 0 if that is unknown
 */
public record Membership(
    RatisRaft raft,
    ReplicatedParameters parameters,
    AppliedIndices applied,
    Function<Peer, CompletableFuture<Integer>> featureLevels) {
  /** How long to wait for members to respond; they normally do several times per second. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  /** How long a removal waits for members that respond, but are still catching up. */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(10);

  /** How often a listing looks for committed members: enough for two changes in a row. */
  private static final int ATTEMPTS = 6;

  /**
   * How many further checks in a row must find a member silent. After a pause of the leader, every
   * member seems silent until it has responded to the next heartbeat.
   */
  private static final int CONFIRMATIONS = 5;

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS, Background.THREADS);

  /** Returns the current members. The read is linearizable. */
  CompletableFuture<MemberList> list() {
    return list(ATTEMPTS);
  }

  /** Waits for a change in progress. Each attempt commits an entry, so it completes after two. */
  private CompletableFuture<MemberList> list(int attempts) {
    return parameters
        .current()
        .thenCompose(configured ->
            attempts > 1 && raft.membership().committed().isEmpty()
                ? later().thenCompose(later -> list(attempts - 1))
                : CompletableFuture.completedFuture(list(committedMembers(), configured)));
  }

  private CompletableFuture<MemberList> withMembers(
      BiFunction<List<Peer>, Reply.Configured, CompletableFuture<MemberList>> step) {
    return parameters.current().thenCompose(now -> step.apply(committedMembers(), now));
  }

  /** Returns the members. No caller may learn of a change that can still be rolled back. */
  private List<Peer> committedMembers() {
    return raft.membership()
        .committed()
        .orElseThrow(() -> retryable("another membership change is in progress"));
  }

  private static CompletableFuture<Void> later() {
    return TaskMonitor.runAsync(() -> {}, LATER);
  }

  private MemberList list(List<Peer> members, Reply.Configured configured) {
    MemberList.Builder list =
        MemberList.newBuilder()
            .addAllRetired(configured.parameters().retiredServers())
            .setEpoch(raft.state().clusterEpoch());
    for (Peer member : members.stream().sorted(Comparator.comparing(Peer::id)).toList()) {
      list.addMembers(
          ClusterMember.newBuilder()
              .setServer(member.id())
              .setEndpoint(member.client())
              .setRaftEndpoint(member.raft()));
    }
    return list.build();
  }

  /**
   * Adds a member; completes when it has loaded the data and is a voter.
   *
   * @param replaced the id of a failed member to remove in the same change; empty for none. It is
   *     not an error if that member was already removed
   */
  CompletableFuture<MemberList> add(ClusterMember member, String replaced) {
    Peer added = checked(member);
    return withMembers((members, configured) -> {
      if (members.contains(added) || (replaced.isEmpty() && hasRejoined(added, members))) {
        return CompletableFuture.completedFuture(list(members, configured));
      }
      List<Peer> changed = without(replaced, members);
      rejectDuplicate(added, members, changed);
      if (configured.parameters().retiredServers().contains(added.id())) {
        throw refused(added.id() + " is a retired id and cannot be reused. Choose another id");
      }
      changed.add(added);
      CompletableFuture<Void> supported = checkFeatureLevel(added);
      if (changed.size() > members.size()) {
        return supported
            .thenCompose(ok -> raft.membership().change(members, changed))
            .thenApply(done -> list(changed, configured));
      }
      return supported
          .thenCompose(ok -> awaitSilence(replaced, System.nanoTime(), 0))
          .thenCompose(gone -> retire(replaced, members, changed, configured));
    });
  }

  /**
   * Rejects a release that cannot apply the log. One that starts later exits before it is added.
   */
  private CompletableFuture<Void> checkFeatureLevel(Peer added) {
    return featureLevels
        .apply(added)
        .thenAccept(supported -> {
          int level = parameters.committer().featureLevel();
          if (supported > 0 && supported < level) {
            throw refused(
                String.format(
                    "the cluster is at feature level %d, but %s supports at most %d. Upgrade"
                        + " it to the leader's version",
                    level, added.id(), supported));
          }
        });
  }

  /** Returns whether a server is a member at the same addresses, under the id of a rejoin. */
  private static boolean hasRejoined(Peer server, List<Peer> members) {
    return MemberNames.find(server.id(), ids(members))
        .filter(id -> members.contains(new Peer(id, server.client(), server.raft())))
        .isPresent();
  }

  private static List<String> ids(List<Peer> members) {
    return members.stream().map(Peer::id).toList();
  }

  private static Peer checked(ClusterMember member) {
    try {
      return RatisMapping.peer(
          Member.of(member.getServer(), member.getEndpoint(), member.getRaftEndpoint()));
    } catch (IllegalArgumentException e) {
      throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  /** Rejects an id that any member has, and an address that a remaining member has. */
  private static void rejectDuplicate(Peer added, List<Peer> members, List<Peer> staying) {
    for (Peer member : members) {
      if (member.id().equals(added.id())) {
        throw refused(
            added.id() + " is already a member, at " + member.client() + "/" + member.raft());
      }
    }
    for (Peer member : staying) {
      if (member.raft().equals(added.raft()) || member.client().equals(added.client())) {
        throw refused("the member " + member.id() + " already has this address");
      }
    }
  }

  /** Removes a member; completes when the configuration without it has taken effect. */
  CompletableFuture<MemberList> remove(String name) {
    return withMembers((members, configured) -> {
      String id = toRemove(name, members, configured).orElse(null);
      if (id == null) {
        return CompletableFuture.completedFuture(list(members, configured));
      }
      List<Peer> rest = without(id, members);
      return awaitQuorum(id, rest, raft.membership().commitIndex(), System.nanoTime())
          .thenCompose(there -> retire(id, members, rest, configured));
    });
  }

  private static Optional<String> toRemove(
      String name, List<Peer> members, Reply.Configured configured) {
    try {
      return MemberNames.toRemove(name, ids(members), configured.parameters().retiredServers());
    } catch (IllegalArgumentException e) {
      throw refused(String.valueOf(e.getMessage()));
    }
  }

  private static List<Peer> without(String id, List<Peer> members) {
    return members.stream()
        .filter(member -> !member.id().equals(id))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /**
   * Applies a configuration that excludes the given member. Retires its id first, so that the id is
   * never reused even if the change fails.
   */
  private CompletableFuture<MemberList> retire(
      String id, List<Peer> members, List<Peer> changed, Reply.Configured configured) {
    if (raft.isMembershipChanging()) {
      throw retryable("another membership change is in progress");
    }
    String retired = retired(id, configured).orElse(id);
    return parameters
        .change(SetParameters.newBuilder().setRetiredServer(retired).build())
        .thenCompose(now ->
            raft.membership()
                .change(members, changed)
                .thenApply(done -> list(changed, now))
                .exceptionally(failure -> {
                  // The id is already retired, so the removal is partly applied.
                  throw unknown(
                      String.format(
                          "%s is retired, but may still be a member. Repeat the command" + " (%s)",
                          id, AdminFailures.why(failure)));
                }));
  }

  /**
   * Returns the retired id that covers this id. If a server loses its data repeatedly, only its
   * first id is recorded: the later ids are random, so they will not be reused.
   */
  private static Optional<String> retired(String id, Reply.Configured configured) {
    return configured.parameters().retiredServers().stream()
        .filter(retired -> MemberNames.isOf(id, retired))
        .findAny();
  }

  /**
   * Completes once the member has been silent for {@link #TIMEOUT}. Fails if that is not so at that
   * time after {@code start}.
   *
   * @param silentChecks how many of the preceding checks in a row found the member silent
   */
  private CompletableFuture<Void> awaitSilence(String id, long start, int silentChecks) {
    // During a long catch-up, the wait paces the joining server's retries, which add log entries.
    if (raft.membership().isSilent(id, TIMEOUT) && !raft.isMembershipChanging()) {
      return silentChecks < CONFIRMATIONS
          ? later().thenCompose(later -> awaitSilence(id, start, silentChecks + 1))
          : CompletableFuture.completedFuture(null);
    }
    if (System.nanoTime() - start < TIMEOUT.toNanos()) {
      return later().thenCompose(later -> awaitSilence(id, start, 0));
    }
    if (raft.responsivePeers(TIMEOUT).contains(id)) {
      throw refused(id + " is still running and cannot be replaced. Stop it first");
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Completes when a majority of {@code rest} has responded to this leader since {@code start}, and
   * has the data up to {@code index}. Without this check the new configuration could have no
   * quorum, and nothing could revert it.
   */
  private CompletableFuture<Void> awaitQuorum(String id, List<Peer> rest, long index, long start) {
    if (rest.isEmpty()) {
      throw refused(id + " is the only member");
    }
    Duration waited = Duration.ofNanos(System.nanoTime() - start);
    Set<String> present = raft.responsivePeers(waited);
    long there = rest.stream().filter(member -> present.contains(member.id())).count();
    if (2 * there <= rest.size() && waited.compareTo(TIMEOUT) > 0) {
      throw refused(
          String.format(
              "removing %s would leave %d members, of which only %d respond: no majority. Start"
                  + " the others first",
              id, rest.size(), there));
    }
    return withoutData(rest, index, waited)
        .thenCompose(behind -> {
          if (2 * behind.size() < rest.size()) {
            return CompletableFuture.completedFuture(null);
          }
          if (waited.compareTo(CATCH_UP_TIMEOUT) > 0) {
            throw retryable(
                String.format(
                    "removing %s would leave %d members, and no majority with the data."
                        + " Retry once these have caught up: %s",
                    id, rest.size(), String.join(", ", behind)));
          }
          return later().thenCompose(later -> awaitQuorum(id, rest, index, start));
        });
  }

  /**
   * Completes with the ids of the servers that are silent, lack an entry, or have not applied it.
   */
  private CompletableFuture<List<String>> withoutData(
      List<Peer> servers, long index, Duration within) {
    Set<String> stored = raft.membership().withData(index, within);
    List<String> behind = new CopyOnWriteArrayList<>(ids(servers));
    behind.removeAll(stored);
    if (2 * behind.size() >= servers.size()) {
      return CompletableFuture.completedFuture(behind);
    }
    List<CompletableFuture<?>> reports = new ArrayList<>();
    for (Peer server : servers) {
      if (stored.contains(server.id()) && !server.id().equals(raft.id())) {
        reports.add(
            applied
                .of(server)
                .thenAccept(report -> {
                  if (report.orElse(index) < index) {
                    behind.add(server.id());
                  }
                }));
      }
    }
    return CompletableFuture.allOf(reports.toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> behind);
  }
}
