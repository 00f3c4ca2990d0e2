package io.ratiskv.service.commit;

import io.ratiskv.protocol.Pacing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * The leadership checks in flight, each with the reads that arrived before it began.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class ReadChecks {
  /** Added to two round trips for the timeout of a check. Longer than most pauses of a follower. */
  private static final long TIMEOUT_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** How long checks are suspended after a timeout, so that not every read waits for one. */
  private static final long SUSPENSION_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Pacing pacing;

  /** The checks in flight, oldest first. */
  private final ArrayDeque<Check> inFlight = new ArrayDeque<>();

  private long suspendedUntilNanos;
  private int reads;

  /** One leadership check. Compared by identity; it has no effect once it is cancelled. */
  static final class Check implements CommitQueue.Step {
    private final List<Request.ReadOnly> reads;
    private final long startNanos;
    private final long deadlineNanos;

    private Check(List<Request.ReadOnly> reads, long startNanos, long deadlineNanos) {
      this.reads = reads;
      this.startNanos = startNanos;
      this.deadlineNanos = deadlineNanos;
    }
  }

  ReadChecks(Pacing pacing, long now) {
    this.pacing = pacing;
    this.suspendedUntilNanos = now;
  }

  /** Returns how long the next check must wait; 0 if it is due. */
  long waitNanos(long roundTripNanos, long now) {
    return inFlight.isEmpty()
        ? 0
        : pacing.waitNanos(
            inFlight.size(),
            false,
            now - inFlight.getFirst().startNanos,
            now - inFlight.getLast().startNanos,
            roundTripNanos);
  }

  /** Returns the time until the oldest check times out; zero or less if it has. */
  long timeoutNanos(long now) {
    return inFlight.isEmpty() ? Pacing.UNTIL_ACKNOWLEDGED : inFlight.getFirst().deadlineNanos - now;
  }

  void suspend(long now) {
    suspendedUntilNanos = now + SUSPENSION_NANOS;
  }

  boolean isSuspended(long now) {
    return now - suspendedUntilNanos < 0;
  }

  Check begin(List<Request.ReadOnly> covered, long roundTripNanos, long now) {
    Check check = new Check(covered, now, now + TIMEOUT_MARGIN_NANOS + 2 * roundTripNanos);
    inFlight.add(check);
    reads += covered.size();
    return check;
  }

  boolean contains(Check check) {
    return inFlight.contains(check);
  }

  /** Returns whether a read of one of these clients waits for a check. */
  boolean hasReadOf(Set<Object> clients) {
    return inFlight.stream()
        .flatMap(check -> check.reads.stream())
        .anyMatch(read -> clients.contains(read.client()));
  }

  /** Removes a check and all earlier ones, and returns their reads; none if it was cancelled. */
  List<Request.ReadOnly> removeUpTo(Check check) {
    List<Request.ReadOnly> removed = new ArrayList<>();
    while (inFlight.contains(check)) {
      removed.addAll(inFlight.remove().reads);
    }
    reads -= removed.size();
    return removed;
  }

  /** Cancels all checks, and returns their reads in order of arrival. */
  List<Request.ReadOnly> cancelAll() {
    return inFlight.isEmpty() ? List.of() : removeUpTo(inFlight.getLast());
  }

  /** Returns the number of reads that wait for a check. */
  int reads() {
    return reads;
  }
}
