package io.ratiskv.service.http;

import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.service.monitor.Json;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Collects the status of all members for the status page. The server polls the members because the
 * browser may not be able to reach them. The result is cached for a second, so the load on them
 * does not grow with the number of viewers. Thread-safe.
 */
final class ClusterStatus {
  private static final Duration CACHE_TTL = Duration.ofSeconds(1);

  /** A server that does not respond within this time is reported as unresponsive. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final Function<String, ServerStatus> others;
  private final Executor threads;

  /** Whether a caller is polling the members. Other callers do not wait for it. */
  private final AtomicBoolean polling = new AtomicBoolean();

  /** The latest result as JSON; empty until the first poll completes. */
  private volatile String last = "";

  private volatile long freshUntilNanos = System.nanoTime();

  /**
   * Creates an instance with an empty cache.
   *
   * @param others returns the status of the server at an endpoint, or throws an exception with the
   *     reason for the failure
   * @param threads runs a call of {@code others} for each server
   */
  ClusterStatus(Function<String, ServerStatus> others, Executor threads) {
    this.others = others;
    this.threads = threads;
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
        members.entrySet().stream()
            .map(
                member ->
                    TaskMonitor.supplyAsync(() -> ask(own, member), threads)
                        .completeOnTimeout(
                            unresponsive(member, ""), TIMEOUT.toMillis(), TimeUnit.MILLISECONDS))
            .toList();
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

  private Json ask(ServerStatus own, Map.Entry<String, String> member) {
    try {
      ServerStatus status =
          member.getKey().equals(own.getServer()) ? own : others.apply(member.getValue());
      return named(member).put("status", StatusJson.of(status));
    } catch (RuntimeException e) {
      return unresponsive(member, ": " + ConnectionFailures.reason(e));
    }
  }

  private static Json unresponsive(Map.Entry<String, String> member, String reason) {
    return named(member).put("error", "does not respond" + reason);
  }

  private static Json named(Map.Entry<String, String> member) {
    return new Json().put("server", member.getKey()).put("endpoint", member.getValue());
  }
}
