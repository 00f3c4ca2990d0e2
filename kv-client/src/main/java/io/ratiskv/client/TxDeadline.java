package io.ratiskv.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.engine.ReadOrder;
import io.ratiskv.protocol.v1.Transaction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The one deadline of all attempts of a transaction. Not thread-safe.
 *
 * <p>A write that is in flight at the deadline has an unknown outcome, whereas a call that gives up
 * earlier is known not to be applied. So no retry starts in the last tenth of the timeout, and none
 * commits unless the reply is likely to arrive in time.
 */
final class TxDeadline {
  private static final int RESERVE_DIVISOR = 10;

  /** A retry's commit gets half of the reserve, or more of it to reach this time. */
  private static final long MIN_COMMIT_NANOS = MILLISECONDS.toNanos(100);

  private final LongSupplier clock;
  private final long startNanos;
  private final String call;
  private final Supplier<String> problem;
  private Calls calls;
  private int conflicts;
  private String lastConflict = "";
  private long commitNanos;
  private long lastCommitNanos;
  private boolean isOutcomeUnknown;

  /**
   * Starts the timeout.
   *
   * @param call the name of the call, for messages
   * @param problem what a timeout means, for its message
   */
  TxDeadline(Calls calls, String call, Supplier<String> problem) {
    this(calls, call, problem, System::nanoTime);
  }

  TxDeadline(Calls calls, String call, Supplier<String> problem, LongSupplier clock) {
    this.clock = clock;
    this.startNanos = clock.getAsLong();
    this.calls = calls;
    this.call = call;
    this.problem = problem;
  }

  static TxDeadline ofUpdate(Calls calls, ByteString key) {
    return new TxDeadline(calls, "update", () -> TxConflict.describe(key) + " was not updated");
  }

  /** Returns the time by the clock that measures this call and its attempts. */
  long nanoTime() {
    return clock.getAsLong();
  }

  long startNanos() {
    return startNanos;
  }

  long leftNanos() {
    return calls.timeoutNanos() - (nanoTime() - startNanos);
  }

  long leftForRetriesNanos() {
    return leftNanos() - reserveNanos();
  }

  private long reserveNanos() {
    return calls.timeoutNanos() / RESERVE_DIVISOR;
  }

  void recordConflict(TxConflict conflict) {
    conflicts++;
    lastConflict = conflict.subject();
    calls.reportConflict();
  }

  /**
   * Calls {@link WriteCalls#commitInEpoch} in the remaining time. Returns false after a conflict.
   */
  boolean commit(Kind kind, Transaction parts, long epoch, Runnable onQueued) {
    checkCommit();
    long start = nanoTime();
    TxConflict conflict;
    try {
      conflict = calls().writes().commitInEpoch(kind, parts, epoch, onQueued);
    } catch (KvException e) {
      isOutcomeUnknown = e.outcome() == Outcome.UNKNOWN;
      throw e;
    }
    if (conflict != null) {
      recordCommit(nanoTime() - start);
      recordConflict(conflict);
    }
    return conflict == null;
  }

  /** Returns the subject of the last conflict. */
  String lastConflict() {
    return lastConflict;
  }

  boolean isOutcomeUnknown() {
    return isOutcomeUnknown;
  }

  /**
   * Records the duration of a commit. The next commit is expected to take as long as the faster of
   * the last two, so that one commit that was delayed by a failover does not end the retries early.
   */
  void recordCommit(long nanos) {
    commitNanos = Math.min(lastCommitNanos, nanos);
    lastCommitNanos = nanos;
  }

  /** Throws unless another attempt may start. */
  void checkRetry() {
    checkInterrupt();
    if (leftForRetriesNanos() <= 0) {
      throw timedOut("other writers kept changing the data");
    }
  }

  /** Throws if the outcome of a commit would probably remain unknown. */
  void checkCommit() {
    checkInterrupt();
    long least = Math.max(reserveNanos() / 2, Math.min(reserveNanos(), MIN_COMMIT_NANOS));
    if (conflicts > 0 && leftNanos() < Math.max(least, commitNanos + commitNanos / 4)) {
      throw timedOut("other writers kept changing the data");
    }
  }

  private void checkInterrupt() {
    if (Thread.currentThread().isInterrupted()) {
      throw interrupted(new InterruptedException());
    }
  }

  /** Returns calls whose timeout is the remaining time, or throws if there is none. */
  Calls calls() {
    long left = leftNanos();
    if (left <= 0) {
      throw timedOut("no time was left for the next request");
    }
    return calls.withTimeout(left);
  }

  /** Makes the later reads of {@link #calls} wait for the writes of all other callers. */
  void followAllWrites() {
    calls = calls.withReadOrder(ReadOrder.AFTER_ALL_WRITES);
  }

  /** Adds the earlier conflicts, if any, to the timeout of a read. */
  KvException explain(DeadlineExceededException timeout) {
    return conflicts == 0 ? timeout : timedOut("a read did not complete", timeout);
  }

  KvException timedOut(String reason) {
    return timedOut(reason, null);
  }

  private KvException timedOut(String reason, @Nullable Throwable cause) {
    String attempts = conflicts + (conflicts == 1 ? " attempt" : " attempts");
    String text =
        "%s within %d ms: %s%s. Retry, or raise the client's timeout"
            .formatted(
                problem.get(),
                NANOSECONDS.toMillis(calls.timeoutNanos()),
                reason,
                conflicts == 0 ? "" : "; " + attempts + " conflicted, last at " + lastConflict);
    return KvException.of(call, new Failure(Failure.Kind.TIMED_OUT, text, cause), null);
  }

  KvException interrupted(InterruptedException cause) {
    return KvException.interrupted(call, cause);
  }
}
