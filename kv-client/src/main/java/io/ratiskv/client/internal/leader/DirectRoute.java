package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.Welcome;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * While a connection is relayed, probes the leader's own address with exponential backoff. Guarded
 * by the engine's lock.
 */
final class DirectRoute {
  private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

  enum State {
    UNKNOWN,
    OPEN,
    BLOCKED
  }

  final Endpoint leader;
  private final long epoch;
  private final Function<Endpoint, Probe> probes;
  private @Nullable Probe probe;
  private long pauseNanos;
  private long dueNanos;

  DirectRoute(
      Endpoint leader, long epoch, Function<Endpoint, Probe> probes, long pauseNanos, long now) {
    this.leader = leader;
    this.epoch = epoch;
    this.probes = probes;
    this.pauseNanos = pauseNanos;
    this.dueNanos = now + pauseNanos;
  }

  /** Starts a probe if one is due. Returns a finished probe's result once, otherwise UNKNOWN. */
  State check(long now) {
    if (probe == null && now - dueNanos >= 0) {
      probe = probes.apply(leader);
    }
    if (probe == null || !probe.isDone(now)) {
      return State.UNKNOWN;
    }
    Welcome welcome = probe.finish();
    probe = null;
    pauseNanos = Math.min(2 * pauseNanos, MAX_PAUSE_NANOS);
    dueNanos = now + pauseNanos;
    return welcome != null && LeaderConnection.isLeader(welcome) && welcome.getEpoch() == epoch
        ? State.OPEN
        : State.BLOCKED;
  }

  void close() {
    if (probe != null) {
      var unused = probe.finish();
    }
  }
}
