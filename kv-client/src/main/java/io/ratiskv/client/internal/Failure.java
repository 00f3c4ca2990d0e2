package io.ratiskv.client.internal;

import org.jspecify.annotations.Nullable;

/**
 * Why something failed. Its user hears of it by an exception that names the call.
 *
 * @param text in words. If a limit was broken, only the quantity that it is about
 * @param actual that quantity; 0 if it is about no limit
 * @param limit the limit; 0 if there is none
 * @param isUnknown whether what was asked for may have happened, or may still happen
 * @param cause null for none
 */
public record Failure(
    Kind kind, String text, long actual, long limit, boolean isUnknown, @Nullable Throwable cause) {
  /** Determines the type of the exception and, for a rejection, its code. */
  public enum Kind {
    /** The caller completes his future himself. */
    CANCELLED,
    CLOSED,
    DENIED,
    FENCED,
    INTERRUPTED,
    LATE,
    LEASE_ENDED,
    LIMIT,
    NOT_A_NUMBER,
    OVERFLOW,
    OVERLOADED,
    PROTOCOL,
    REFUSED,
    SESSION_EXPIRED,
    UNAVAILABLE,
    UNSUPPORTED,
    WRONG_CLUSTER,
    /** Unavailable, because the certificates of either side don't allow a connection. */
    UNTRUSTED
  }

  public Failure(Kind kind, String text) {
    this(kind, text, null);
  }

  public Failure(Kind kind, String text, @Nullable Throwable cause) {
    this(kind, text, 0, 0, false, cause);
  }

  /**
   * There was no answer in time.
   *
   * @param last what went wrong before
   */
  public static Failure late(long timeoutNanos, Failure last) {
    String text = "timed out after " + timeoutNanos / 1_000_000 + " ms; last error: " + last.text;
    return new Failure(Kind.LATE, text, last.cause);
  }

  /** The same, of a request whose outcome is unknown. */
  public Failure asUnknown() {
    return isUnknown ? this : new Failure(kind, text, actual, limit, true, cause);
  }

  /** The same with words before its text. */
  public Failure behind(String words) {
    return new Failure(kind, words + text, actual, limit, isUnknown, cause);
  }
}
