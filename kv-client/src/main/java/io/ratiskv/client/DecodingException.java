package io.ratiskv.client;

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
    super(
        ("Cannot decode the %d bytes at key \"%s\" as %s (%s). Use the codec that wrote them, or"
                + " delete the key.")
            .formatted(bytes, key, typeName, failure.getClass().getSimpleName()));
    this.key = key;
    this.typeName = typeName;
    this.failure = failure;
  }

  /** Returns the key in the store, as UTF-8 text. */
  public String key() {
    return key;
  }

  /** Returns the name of the expected type. */
  public String typeName() {
    return typeName;
  }

  /** Returns the exception that the codec threw. Its message may contain the stored value. */
  public RuntimeException failure() {
    return failure;
  }
}
