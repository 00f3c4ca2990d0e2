package io.ratiskv.server.monitor;

import io.ratiskv.service.client.RequestMetrics;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The write load of the last five minutes, for the status page's charts. Thread-safe. */
public final class RecentLoad {
  private static final long PERIOD_NANOS = Duration.ofSeconds(2).toNanos();
  private static final int PERIODS = 150;

  private final LongSupplier operations;
  private final Supplier<RequestMetrics.Times> writes;
  private final BooleanSupplier hasCaughtUp;
  private final LongSupplier nanoTime;

  /** The completed periods, oldest first. This field and the following are guarded by this. */
  private final ArrayDeque<Period> periods = new ArrayDeque<>();

  private long beganNanos;
  private boolean hadCaughtUp;
  private long operationsBefore;
  private RequestMetrics.Times writesBefore;

  /**
   * The load during one sampling period of two seconds.
   *
   * @param writes write operations per second
   * @param micros the mean latency of write batches; 0 if none completed
   */
  record Period(long writes, long micros) {}

  /**
   * Creates an empty history.
   *
   * @param operations returns the total number of write operations executed
   * @param writes returns the count and total latency of all write batches
   * @param hasCaughtUp returns whether the server has replayed the log since it started. A period
   *     that begins before then has no writes, because its operations may be old ones
   */
  public RecentLoad(
      LongSupplier operations,
      Supplier<RequestMetrics.Times> writes,
      BooleanSupplier hasCaughtUp,
      LongSupplier nanoTime) {
    this.operations = operations;
    this.writes = writes;
    this.hasCaughtUp = hasCaughtUp;
    this.nanoTime = nanoTime;
    this.beganNanos = nanoTime.getAsLong();
    this.hadCaughtUp = hasCaughtUp.getAsBoolean();
    this.operationsBefore = operations.getAsLong();
    this.writesBefore = writes.get();
  }

  /** Records the current period if it has elapsed. Must be called more than once per period. */
  public synchronized void measure() {
    long now = nanoTime.getAsLong();
    long nanos = now - beganNanos;
    if (nanos < PERIOD_NANOS) {
      return;
    }
    boolean isCaughtUp = hasCaughtUp.getAsBoolean();
    long executed = operations.getAsLong();
    RequestMetrics.Times times = writes.get();
    long answered = times.count() - writesBefore.count();
    double seconds = times.seconds() - writesBefore.seconds();
    periods.add(
        new Period(
            // Installing a snapshot resets the counter, so the difference can be negative.
            hadCaughtUp ? Math.round(Math.max(0, executed - operationsBefore) * 1e9 / nanos) : 0,
            answered == 0 ? 0 : Math.round(seconds * 1e6 / answered)));
    if (periods.size() > PERIODS) {
      periods.remove();
    }
    beganNanos = now;
    hadCaughtUp = isCaughtUp;
    operationsBefore = executed;
    writesBefore = times;
  }

  synchronized List<Period> periods() {
    return List.copyOf(periods);
  }
}
