package io.ratiskv.it.check;

import java.util.Locale;
import java.util.Objects;

/**
 * One client call and its outcome.
 *
 * @param number the operation's position in the order in which calls were recorded
 * @param client the caller; operations of one client may overlap
 * @param input the value of a put or an append; empty for a get or a delete
 * @param callNanos a time at or before the request was sent
 * @param returnNanos a time at or after the response was received; {@link #NEVER} without one
 * @param output {@link Output#NONE} unless the status is OK
 */
public record Operation(
    int number,
    int client,
    Kind kind,
    String key,
    String input,
    long callNanos,
    long returnNanos,
    Status status,
    Output output) {

  /** A time later than all others. */
  public static final long NEVER = Long.MAX_VALUE;

  static final long NO_RANK = -1;

  private static final int SHOWN_CHARS = 60;

  /** The type of an operation. */
  public enum Kind {
    GET,
    PUT,
    PUT_IF_ABSENT,
    APPEND,
    DELETE;

    String lowerCase() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The known outcome of an operation. */
  public enum Status {
    /** The call succeeded. */
    OK,
    /** The outcome is unknown: the call may have taken effect, may do so later, or never. */
    INFO,
    /** The call did not take effect and never will. */
    FAIL;

    String lowerCase() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public Operation {
    Objects.requireNonNull(kind, "kind");
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(input, "input");
    Objects.requireNonNull(status, "status");
    Objects.requireNonNull(output, "output");
    if (returnNanos < callNanos) {
      throw new IllegalArgumentException("returned at " + returnNanos + ", called at " + callNanos);
    }
  }

  boolean isOk() {
    return status == Status.OK;
  }

  boolean isOkGet() {
    return isOk() && kind == Kind.GET;
  }

  /** Returns whether the result's version is this operation's own, not that of an earlier write. */
  boolean hasOwnVersion() {
    return switch (kind) {
      case GET -> false;
      case PUT, APPEND -> true;
      case PUT_IF_ABSENT -> !output.found();
      case DELETE -> output.found();
    };
  }

  /**
   * Returns a number that orders the writes of a key by version, each followed by the operations
   * that saw it; {@link #NO_RANK} if the result names no write.
   */
  long rank() {
    if (!isOk() || output.version() == Output.UNSAID) {
      return NO_RANK;
    }
    if (hasOwnVersion()) {
      return 2 * output.version();
    }
    return output.found() ? 2 * output.version() + 1 : NO_RANK;
  }

  /** Returns the latest time at which it can take effect; {@link #NEVER} unless it succeeded. */
  long endNanos() {
    return isOk() ? returnNanos : NEVER;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append('#').append(number).append(" client ").append(client).append(' ');
    text.append(kind.lowerCase()).append(' ').append(key);
    if (kind != Kind.GET && kind != Kind.DELETE) {
      text.append(" \"").append(shorten(input)).append('"');
    }
    text.append(" -> ").append(isOk() ? output.describe(kind) : status.lowerCase());
    text.append(" [").append(callNanos).append("..");
    return text.append(returnNanos == NEVER ? "" : returnNanos).append(" ns]").toString();
  }

  /** Shortens a text to its tail, which is where appended values differ. */
  static String shorten(String text) {
    return text.length() <= SHOWN_CHARS
        ? text
        : "..." + text.substring(text.length() - SHOWN_CHARS);
  }
}
