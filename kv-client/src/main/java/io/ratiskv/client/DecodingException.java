package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.ratiskv.internal.KeyText;

/**
 * Stored bytes do not represent an object of the type that a {@link Codec} expects.
 *
 * <p>Parsers quote their input in exceptions. To keep stored values out of logs, the codec's own
 * exception is not the cause of this one; {@link #failure} returns it.
 */
public final class DecodingException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String key;
  private final String typeName;
  private final RuntimeException failure;

  DecodingException(String key, String typeName, int bytes, RuntimeException failure) {
    this(key, KeyText.quote(key), typeName, bytes, failure);
  }

  DecodingException(byte[] key, String typeName, int bytes, RuntimeException failure) {
    this(new String(key, UTF_8), KeyText.quote(key), typeName, bytes, failure);
  }

  private DecodingException(
      String key, String quotedKey, String typeName, int bytes, RuntimeException failure) {
    super(
        ("Cannot decode the %d bytes at key %s as %s (%s). Another codec or another version of"
                + " the class may have written them; use a codec that reads that format."
                + " DecodingException.failure() has the details, which may quote the value.")
            .formatted(bytes, quotedKey, typeName, parserException(failure)));
    this.key = key;
    this.typeName = typeName;
    this.failure = failure;
  }

  /** Names the parser's own exception. That one is wrapped if it is checked. */
  private static String parserException(RuntimeException failure) {
    return requireNonNullElse(failure.getCause(), failure).getClass().getSimpleName();
  }

  /** Returns the key in the store, as UTF-8 text. */
  public String key() {
    return key;
  }

  /** Returns the name of the expected type. */
  public String typeName() {
    return typeName;
  }

  /**
   * Returns the exception that the codec threw. Its message may contain the stored value. If the
   * codec threw a checked exception, as Kotlin code can, that is the cause of the returned one.
   */
  public RuntimeException failure() {
    return failure;
  }
}
