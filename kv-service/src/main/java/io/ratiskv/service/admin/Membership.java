package io.ratiskv.service.admin;

import static io.ratiskv.ratis.server.AdminFailures.notNow;
import static io.ratiskv.ratis.server.AdminFailures.refused;
import static io.ratiskv.ratis.server.AdminFailures.unknown;

import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.SetParameters;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.RatisMapping;
import io.ratiskv.statemachine.core.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Lists, adds and removes the members of the cluster, one at a time, at the leader. Raft's
 * configuration has the members; the replicated parameters have the ids of former members. Failures
 * are as {@link AdminFailures} describes them.
 */
public record Membership(RatisRaft raft, ReplicatedParameters parameters) {
  /** How long a majority has to answer the leader; members answer a few times a second. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private static final Executor LATER =
      CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);

  /** The members as they were after the call. */
  CompletableFuture<MemberList> list() {
    return parameters.current().thenApply(this::list);
  }

  private MemberList list(Reply.Configured configured) {
    MemberList.Builder list =
        MemberList.newBuilder()
            .addAllRetired(configured.parameters().retiredServers())
            .setEpoch(parameters.committer().raft().state().clusterEpoch());
    for (Peer member : raft.members()) {
      list.addMembers(
          ClusterMember.newBuilder()
              .setServer(member.id())
              .setEndpoint(member.client())
              .setRaftEndpoint(member.raft()));
    }
    return list.build();
  }

  /**
   * Adds a member; completes when it has caught up and votes.
   *
   * @param replaced the id of a member that is gone, whose place it takes in the same change;
   *     empty: none. Also done if that one has left before
   */
  CompletableFuture<MemberList> add(ClusterMember member, String replaced) {
    Peer added = checked(member);
    return parameters
        .current()
        .thenCompose(
            configured -> {
              List<Peer> members = raft.members();
              if (members.contains(added)) {
                return CompletableFuture.completedFuture(list(configured));
              }
              List<Peer> changed = without(replaced, members);
              refuseKnown(added, members, changed);
              if (configured.parameters().retiredServers().contains(added.id())) {
                throw refused(
                    added.id() + " is a retired id and cannot be reused. Choose another id");
              }
              changed.add(added);
              if (changed.size() > members.size()) {
                return raft.change(members, changed).thenApply(done -> list(configured));
              }
              return awaitSilence(replaced)
                  .thenCompose(gone -> retire(replaced, members, changed, configured));
            });
  }

  private static Peer checked(ClusterMember member) {
    try {
      return RatisMapping.peer(
          Member.of(member.getServer(), member.getEndpoint(), member.getRaftEndpoint()));
    } catch (IllegalArgumentException e) {
      throw Status.INVALID_ARGUMENT.withDescription(e.getMessage()).asRuntimeException();
    }
  }

  /** Refuses an id that a member has, and an endpoint that one has that stays. */
  private static void refuseKnown(Peer added, List<Peer> members, List<Peer> staying) {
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

  /** Removes a member; completes when the others are the cluster. */
  CompletableFuture<MemberList> remove(String id) {
    return parameters
        .current()
        .thenCompose(
            configured -> {
              List<Peer> members = raft.members();
              List<Peer> rest = without(id, members);
              if (rest.size() < members.size()) {
                return awaitQuorum(id, rest, System.nanoTime())
                    .thenCompose(there -> retire(id, members, rest, configured));
              }
              if (retired(id, configured).isPresent()) {
                return CompletableFuture.completedFuture(list(configured));
              }
              throw refused("there is no member " + id + ". 'kv member list' shows the members");
            });
  }

  private static List<Peer> without(String id, List<Peer> members) {
    return members.stream()
        .filter(member -> !member.id().equals(id))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  /**
   * Changes the members to some without the given one. Retires its id first, so that it isn't used
   * again, whatever happens afterwards.
   */
  private CompletableFuture<MemberList> retire(
      String id, List<Peer> members, List<Peer> changed, Reply.Configured configured) {
    if (raft.isChanging()) {
      throw notNow("another membership change is in progress");
    }
    String retired = retired(id, configured).orElse(id);
    return parameters
        .change(SetParameters.newBuilder().setRetiredServer(retired).build())
        .thenCompose(
            now ->
                raft.change(members, changed)
                    .thenApply(done -> list(now))
                    .exceptionally(
                        failure -> {
                          // A part of the removal is done.
                          throw unknown(
                              String.format(
                                  "%s is retired, but may still be a member. Repeat the command"
                                      + " (%s)",
                                  id, AdminFailures.why(failure)));
                        }));
  }

  /**
   * The retired id that stands for this one. Of a server that loses its data again and again only
   * the first is remembered: the later ones are random, so nobody takes one again.
   */
  private static Optional<String> retired(String id, Reply.Configured configured) {
    return configured.parameters().retiredServers().stream()
        .filter(retired -> Incarnation.isOf(id, retired))
        .findAny();
  }

  /** Completes when a member has not answered this leader since the call, for long enough. */
  private CompletableFuture<Void> awaitSilence(String id) {
    return CompletableFuture.runAsync(
        () -> {
          if (raft.present(TIMEOUT).contains(id)) {
            throw refused(id + " is still running and cannot be replaced. Stop it first");
          }
        },
        CompletableFuture.delayedExecutor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
  }

  /** Completes when a majority of {@code rest} has answered this leader after {@code start}. */
  private CompletableFuture<Void> awaitQuorum(String id, List<Peer> rest, long start) {
    if (rest.isEmpty()) {
      throw refused(id + " is the only member");
    }
    Duration waited = Duration.ofNanos(System.nanoTime() - start);
    Set<String> present = raft.present(waited);
    long there = rest.stream().filter(member -> present.contains(member.id())).count();
    if (2 * there > rest.size()) {
      return CompletableFuture.completedFuture(null);
    }
    if (waited.compareTo(TIMEOUT) > 0) {
      throw refused(
          String.format(
              "removing %s would leave %d members, of which only %d respond: no majority. Start"
                  + " the others first",
              id, rest.size(), there));
    }
    return CompletableFuture.supplyAsync(() -> null, LATER)
        .thenCompose(later -> awaitQuorum(id, rest, start));
  }
}
