package io.ratiskv.embedded;

import static java.util.Objects.requireNonNull;

import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.statemachine.runtime.Fatal;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the first failure of one run of a server, which is the cause of all later ones. Recording
 * and awaiting it allocate nothing, because the heap may be full. Thread-safe.
 */
final class FirstFailure implements Fatal {
  private @Nullable Reason reason;
  private String message = "";
  private @Nullable Throwable cause;

  @Override
  public synchronized void halt(Reason reason, String message, Throwable cause) {
    if (this.reason == null) {
      this.reason = reason;
      this.message = message;
      this.cause = cause;
      notifyAll();
    }
  }

  /** Waits for the failure, at most for this time, and returns whether it has happened. */
  @SuppressWarnings("WaitNotInLoop") // The caller loops.
  synchronized boolean await(long millis) throws InterruptedException {
    if (reason == null) {
      wait(millis);
    }
    return reason != null;
  }

  /** Returns whether the server failed to load a snapshot that the leader had sent. */
  synchronized boolean isInSnapshot() {
    return reason == Reason.SNAPSHOT_INSTALL_FAILED;
  }

  /** Describes the failure, which must have happened. */
  synchronized MemberFailure of(String member) {
    Throwable thrown = requireNonNull(cause);
    return new MemberFailure(member, message, thrown, reason == Reason.REMOVED || isFinal(thrown));
  }

  /**
   * Returns whether a restart would fail too. A full heap is often the application's, which catches
   * the error and frees the memory.
   */
  private static boolean isFinal(Throwable cause) {
    return (cause instanceof Error && !isOutOfMemory(cause))
        || cause instanceof IllegalArgumentException
        || Rejoin.isDataLost(cause);
  }

  static boolean isOutOfMemory(@Nullable Throwable failure) {
    return failure instanceof OutOfMemoryError
        || (failure != null && isOutOfMemory(failure.getCause()));
  }
}
