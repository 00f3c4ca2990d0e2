package io.ratiskv.server.http;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.server.monitor.OtherMembers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Collects the status of all members for the status page. The server polls the members because the
 * browser may not be able to reach them. The result is cached for a second, so the load on them
 * does not grow with the number of viewers. Thread-safe.
 */
final class ClusterStatus {
  private static final Duration CACHE_TTL = Duration.ofSeconds(1);

  /** A server that does not respond within this time is reported as unresponsive. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final OtherMembers others;

  /** Whether a caller is polling the members. Other callers do not wait for it. */
  private final AtomicBoolean polling = new AtomicBoolean();

  /** The latest result as JSON; empty until the first poll completes. */
  private volatile String last = "";

  private volatile long freshUntilNanos = System.nanoTime();

  ClusterStatus(OtherMembers others) {
    this.others = others;
  }

  /**
   * Returns the status of all members as JSON. One caller waits until all servers have responded or
   * timed out. Meanwhile other callers get the previous result, or an empty list if there is none.
   */
  String ask(ServerStatus own, Map<String, String> members) {
    if (System.nanoTime() - freshUntilNanos > 0 && polling.compareAndSet(false, true)) {
      try {
        last = json(own, pollAll(own, members));
        freshUntilNanos = System.nanoTime() + CACHE_TTL.toNanos();
      } finally {
        polling.set(false);
      }
    }
    return last.isEmpty() ? json(own, List.of()) : last;
  }

  private List<Json> pollAll(ServerStatus own, Map<String, String> members) {
    List<CompletableFuture<Json>> asked =
        members.entrySet().stream().map(member -> poll(own, member)).toList();
    return asked.stream().map(CompletableFuture::join).toList();
  }

  private static String json(ServerStatus own, List<Json> servers) {
    return new Json()
        .put("cluster", own.getCluster())
        .put("server", own.getServer())
        .put("servers", servers)
        .put("release", own.getRelease())
        .toString();
  }

  private CompletableFuture<Json> poll(ServerStatus own, Map.Entry<String, String> member) {
    if (member.getKey().equals(own.getServer())) {
      return CompletableFuture.completedFuture(responsive(member, own));
    }
    return others
        .status(member.getKey(), member.getValue())
        .thenApply(reply ->
            reply.hasStatus()
                ? responsive(member, reply.getStatus())
                : unresponsive(member, ": " + reply.getError()))
        .completeOnTimeout(unresponsive(member, ""), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static Json responsive(Map.Entry<String, String> member, ServerStatus status) {
    return named(member).put("status", StatusJson.of(status));
  }

  private static Json unresponsive(Map.Entry<String, String> member, String reason) {
    return named(member).put("error", "does not respond" + reason);
  }

  private static Json named(Map.Entry<String, String> member) {
    return new Json().put("server", member.getKey()).put("endpoint", member.getValue());
  }
}
