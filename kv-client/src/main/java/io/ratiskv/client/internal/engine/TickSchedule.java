package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.Tuning;
import java.util.concurrent.TimeUnit;

/** Decides when the engine needs its next tick. Guarded by the engine's lock. */
final class TickSchedule {
  private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long SLEEP_NANOS = TimeUnit.HOURS.toNanos(1);

  /**
   * The tick interval, in sweep intervals, while ticks only check for an unresponsive server, a
   * probe's result or a blocked callback pool.
   */
  private static final int QUIET_SWEEPS = 5;

  private final Completions completions;
  private final PendingCalls calls;
  private final StaleGets stale;
  private final LeaderConnection leader;
  private final Tuning tuning;

  /** When the client last had work other than keeping its leases, watches and connection. */
  private long activeNanos = System.nanoTime();

  TickSchedule(
      Completions completions, PendingCalls calls, StaleGets stale, LeaderConnection leader) {
    this.completions = completions;
    this.calls = calls;
    this.stale = stale;
    this.leader = leader;
    this.tuning = leader.tuning();
  }

  /** Records work that needs frequent ticks for a while. */
  void active(long now) {
    activeNanos = now;
  }

  /**
   * Returns when the next tick is needed. Each tick wakes a thread, which costs about as much as a
   * call, so ticks are frequent only near a deadline and while callbacks could block each other. An
   * idle client has none, and one that only keeps leases and watches has one per second. That holds
   * during a failover too: all clients of a machine search at once, and their ticks would starve
   * the threads that connect them.
   *
   * @param hasSeveralResults whether this step has settled more than one call
   */
  long next(boolean hasSeveralResults, boolean hasStreams, boolean needsLeader, long now) {
    Connection connection = leader.connection();
    boolean isResponsePending = connection != null && connection.isResponsePending();
    if (completions.hasUndelivered()) {
      activeNanos = now;
    }
    boolean isActive = now - activeNanos < IDLE_NANOS;
    long sweep = tuning.sweepNanos();
    long wait = SLEEP_NANOS;
    if (hasSeveralResults) {
      wait = sweep;
    } else if (isActive || isResponsePending || !calls.isEmpty() || hasStreams) {
      // Pings and timeouts are due at multiples of this.
      long step = tuning.silenceNanos() / 2;
      long due = isActive ? 0 : connection == null ? step : connection.untilCheckNanos(step, now);
      long check = Math.max(QUIET_SWEEPS * sweep, due);
      wait = Math.max(sweep, Math.min(check, calls.deadlineNanos() - now));
    }
    long next = stale.backoffEndOr(now + wait, now);
    if (connection != null && connection.isReady()) {
      next = calls.backoffEndOr(next, now);
    }
    return needsLeader ? leader.dueOr(next) : next;
  }
}
