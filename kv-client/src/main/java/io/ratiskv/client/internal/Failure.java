package io.ratiskv.client.internal;

import io.ratiskv.protocol.DirectMemory;
import org.jspecify.annotations.Nullable;

/**
 * An internal error, which the API converts to an exception that names the call.
 *
 * @param text the description; for a violated limit, only the name of the limited quantity
 * @param actual the value of that quantity; 0 if no limit was violated
 * @param limit the violated limit; 0 if there is none
 * @param isUnknown whether the request may have been applied, or may be applied later
 * @param cause null for none
 */
public record Failure(
    Kind kind, String text, long actual, long limit, boolean isUnknown, @Nullable Throwable cause) {
  /** Determines the type of the exception and, for a rejection, its code. */
  public enum Kind {
    /** The caller cancelled the call, and completes its future itself. */
    CANCELLED,
    CLOSED,
    DENIED,
    FENCED,
    INTERRUPTED,
    TIMED_OUT,
    LEASE_ENDED,
    LIMIT,
    NOT_A_NUMBER,
    OVERFLOW,
    OVERLOADED,
    POSITION_LOST,
    PROTOCOL,
    REFUSED,
    SESSION_EXPIRED,
    UNAVAILABLE,
    UNSUPPORTED,
    WRONG_CLUSTER,
    /** The server is unavailable because one side rejected the other's TLS certificate. */
    UNTRUSTED
  }

  public Failure(Kind kind, String text) {
    this(kind, text, null);
  }

  public Failure(Kind kind, String text, @Nullable Throwable cause) {
    this(kind, text, 0, 0, false, cause);
  }

  /**
   * Returns the failure for a call that timed out.
   *
   * @param last the last error before the timeout
   */
  public static Failure timedOut(long timeoutNanos, Failure last) {
    String text = "timed out after " + timeoutNanos / 1_000_000 + " ms; last error: " + last.text;
    return new Failure(Kind.TIMED_OUT, text, last.cause);
  }

  /**
   * Returns the text, with advice if direct memory may have run out. A low limit is reason enough,
   * because a client cannot see that an embedded server has hit it.
   */
  public String textWithAdvice() {
    boolean isOutage = kind == Kind.TIMED_OUT || kind == Kind.UNAVAILABLE;
    return DirectMemory.isExhausted(cause) || (isOutage && DirectMemory.isLow())
        ? text + " (" + DirectMemory.advice() + ")"
        : text;
  }

  /** Returns this failure with an unknown outcome. */
  public Failure asUnknown() {
    return isUnknown ? this : new Failure(kind, text, actual, limit, true, cause);
  }

  /** Returns this failure with a prefix added to its text. */
  public Failure withPrefix(String words) {
    return new Failure(kind, words + text, actual, limit, isUnknown, cause);
  }
}
