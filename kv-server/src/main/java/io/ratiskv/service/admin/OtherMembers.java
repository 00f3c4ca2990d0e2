package io.ratiskv.service.admin;

import io.ratiskv.protocol.v1.MemberStatuses;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Asks the other members for their status, for a client that may be unable to reach them. At most
 * one request to each member is in flight; concurrent callers share it. Thread-safe.
 */
final class OtherMembers {
  private final RatisRaft raft;
  private final Function<String, ServerStatus> ask;
  private final Map<String, CompletableFuture<MemberStatuses.Member>> inFlight =
      new ConcurrentHashMap<>();

  /**
   * Creates an instance for one server.
   *
   * @param ask returns the status of the server at an endpoint, or throws within a few seconds
   */
  OtherMembers(RatisRaft raft, Function<String, ServerStatus> ask) {
    this.raft = raft;
    this.ask = ask;
  }

  /** Returns the statuses of all other members whose id and endpoint are not in {@code except}. */
  CompletableFuture<MemberStatuses> statuses(List<String> except) {
    List<CompletableFuture<MemberStatuses.Member>> replies =
        raft.members().stream()
            .filter(member -> !member.id().equals(raft.id()) && !except.contains(member.id()))
            .filter(member -> !except.contains(member.client()))
            .map(this::status)
            .toList();
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenApply(
            all ->
                MemberStatuses.newBuilder()
                    .addAllMembers(replies.stream().map(CompletableFuture::join).toList())
                    .build());
  }

  private CompletableFuture<MemberStatuses.Member> status(Peer member) {
    return inFlight.computeIfAbsent(
        member.id(),
        id ->
            TaskMonitor.supplyAsync(
                () -> request(member),
                task -> DaemonThreads.named("kv-member-status").newThread(task).start()));
  }

  private MemberStatuses.Member request(Peer member) {
    String endpoint = member.client();
    MemberStatuses.Member.Builder reply =
        MemberStatuses.Member.newBuilder().setServer(member.id()).setEndpoint(endpoint);
    try {
      return reply.setStatus(ask.apply(endpoint)).build();
    } catch (RuntimeException e) {
      return reply.setError(ConnectionFailures.reason(e)).build();
    } finally {
      inFlight.remove(member.id());
    }
  }
}
