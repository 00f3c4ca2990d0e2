package io.ratiskv.server.monitor;

import io.ratiskv.protocol.v1.MemberStatuses;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.ratis.Peer;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Asks the other members for their status, for a client or a browser that may be unable to reach
 * them. At most one request to each member is in flight; concurrent callers share it. Thread-safe.
 */
public final class OtherMembers {
  private final Function<String, ServerStatus> ask;
  private final Map<String, CompletableFuture<MemberStatuses.Member>> inFlight =
      new ConcurrentHashMap<>();

  /**
   * Creates an instance with no request in flight.
   *
   * @param ask returns the status of the server at an endpoint, or throws within a few seconds
   */
  public OtherMembers(Function<String, ServerStatus> ask) {
    this.ask = ask;
  }

  /** Asks the given members concurrently, and returns their statuses in the same order. */
  public CompletableFuture<MemberStatuses> statuses(List<Peer> members) {
    List<CompletableFuture<MemberStatuses.Member>> replies =
        members.stream().map(member -> status(member.id(), member.client())).toList();
    return CompletableFuture.allOf(replies.toArray(CompletableFuture<?>[]::new))
        .thenApply(all ->
            MemberStatuses.newBuilder()
                .addAllMembers(replies.stream().map(CompletableFuture::join).toList())
                .build());
  }

  /** Returns one member's status, or the reason why it has none. Callers may share the future. */
  public CompletableFuture<MemberStatuses.Member> status(String id, String endpoint) {
    return inFlight.computeIfAbsent(
        id,
        absent ->
            TaskMonitor.supplyAsync(
                () -> request(id, endpoint),
                task -> DaemonThreads.named("kv-member-status").newThread(task).start()));
  }

  private MemberStatuses.Member request(String id, String endpoint) {
    MemberStatuses.Member.Builder reply =
        MemberStatuses.Member.newBuilder().setServer(id).setEndpoint(endpoint);
    try {
      return reply.setStatus(ask.apply(endpoint)).build();
    } catch (RuntimeException e) {
      return reply.setError(ConnectionFailures.reason(e)).build();
    } finally {
      inFlight.remove(id);
    }
  }
}
