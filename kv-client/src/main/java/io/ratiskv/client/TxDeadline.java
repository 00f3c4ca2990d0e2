package io.ratiskv.client;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ratiskv.client.internal.Failure;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The one deadline of all attempts of a transaction. Not thread-safe.
 *
 * <p>A write that is in flight at the deadline has an unknown outcome, whereas a call that gives up
 * earlier is known not to be applied. So the end of the timeout is a reserve: no retry starts in
 * it, and no retry commits in its second half.
 */
final class TxDeadline {
  /** The reserve is a tenth of the timeout, or up to a half if a commit may need that. */
  private static final int RESERVE_DIVISOR = 10;

  private static final long MIN_RESERVE_NANOS = MILLISECONDS.toNanos(200);
  private static final int MIN_RESERVE_COMMITS = 4;

  private final long startNanos = System.nanoTime();
  private final Calls calls;
  private final String call;
  private final Supplier<String> problem;
  private int conflicts;
  private String lastConflict = "";
  private long commitNanos;
  private long lastCommitNanos;

  /**
   * Starts the timeout.
   *
   * @param call the name of the call, for messages
   * @param problem what a timeout means, for its message
   */
  TxDeadline(Calls calls, String call, Supplier<String> problem) {
    this.calls = calls;
    this.call = call;
    this.problem = problem;
  }

  long startNanos() {
    return startNanos;
  }

  long leftNanos() {
    return calls.timeoutNanos() - (System.nanoTime() - startNanos);
  }

  long leftForRetriesNanos() {
    return leftNanos() - reserveNanos();
  }

  private long reserveNanos() {
    long timeout = calls.timeoutNanos();
    long needed = Math.max(MIN_RESERVE_NANOS, MIN_RESERVE_COMMITS * commitNanos);
    return Math.max(timeout / RESERVE_DIVISOR, Math.min(needed, timeout / 2));
  }

  void recordConflict(TxConflict conflict) {
    conflicts++;
    lastConflict = conflict.subject();
  }

  /** Records the duration of a commit. The faster of two counts: a failover is no measure. */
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
    if (conflicts > 0 && leftNanos() < reserveNanos() / 2) {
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
