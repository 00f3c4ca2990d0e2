package io.ratiskv.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ratiskv.client.internal.Failure;

/** The one deadline of all attempts of a transaction. Immutable. */
final class TxDeadline {
  /**
   * No retry starts in the last tenth of the timeout. A write that is in flight at the deadline has
   * an unknown outcome, whereas a call that gives up earlier is known not to be applied.
   */
  private static final int RESERVE_DIVISOR = 10;

  private final long startNanos = System.nanoTime();
  private final Calls calls;
  private final String call;
  private final String problem;

  /**
   * Starts the timeout.
   *
   * @param call the name of the call, for messages
   * @param problem what a timeout means, for its message
   */
  TxDeadline(Calls calls, String call, String problem) {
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
    return leftNanos() - calls.timeoutNanos() / RESERVE_DIVISOR;
  }

  /** Returns calls whose timeout is the remaining time, or throws if there is none. */
  Calls calls() {
    long left = leftNanos();
    if (left <= 0) {
      throw timedOut("no time was left for the next request");
    }
    return calls.withTimeout(left);
  }

  KvException timedOut(String reason) {
    String text =
        "%s within %d ms: %s. Retry, or raise the client's timeout"
            .formatted(problem, NANOSECONDS.toMillis(calls.timeoutNanos()), reason);
    return KvException.of(call, new Failure(Failure.Kind.TIMED_OUT, text), null);
  }

  KvException interrupted(InterruptedException cause) {
    return KvException.interrupted(call, cause);
  }
}
