package io.ratiskv.it.check;

import io.ratiskv.it.check.Operation.Kind;
import java.util.Objects;

/**
 * The result of an operation.
 *
 * @param found for a get, delete or put-if-absent: whether the key existed
 * @param value for a get: the value, or empty if there was none
 * @param version the key's version after the operation, or {@link #UNSAID}
 * @param length for an append: the value's new length in bytes, or {@link #UNSAID}
 */
public record Output(boolean found, String value, long version, int length) {

  /** Marks a version or length that the result did not include. */
  public static final int UNSAID = -1;

  /** The output of an operation without a result. */
  public static final Output NONE = new Output(false, "", UNSAID, UNSAID);

  public Output {
    Objects.requireNonNull(value, "value");
    if (!found && !value.isEmpty()) {
      throw new IllegalArgumentException("not found, and yet the value is " + value);
    }
  }

  /** Returns the result of a get. */
  public static Output read(boolean found, String value, long version) {
    return new Output(found, value, version, UNSAID);
  }

  /** Returns the result of a put. */
  public static Output put(long version) {
    return new Output(false, "", version, UNSAID);
  }

  /** Returns the result of a delete or put-if-absent, which reports whether the key existed. */
  public static Output met(boolean found, long version) {
    return new Output(found, "", version, UNSAID);
  }

  /** Returns the result of an append. */
  public static Output appended(long version, int length) {
    return new Output(false, "", version, length);
  }

  String describe(Kind kind) {
    StringBuilder text = new StringBuilder();
    switch (kind) {
      case GET -> text.append(found ? '"' + Operation.shorten(value) + '"' : "not found");
      case PUT_IF_ABSENT, DELETE -> text.append(found ? "met a value" : "met none");
      case PUT, APPEND -> text.append("ok");
    }
    if (length != UNSAID) {
      text.append(", length ").append(length);
    }
    if (version != UNSAID) {
      text.append(", version ").append(version);
    }
    return text.toString();
  }
}
