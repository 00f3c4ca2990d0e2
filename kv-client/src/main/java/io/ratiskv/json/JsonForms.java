package io.ratiskv.json;

import io.ratiskv.internal.ApplicationCode;
import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between the two ways in which Jackson writes a value whose class is not the declared
 * type. Neither always survives a round trip: the declared type drops the properties of subclasses,
 * and the actual class can lack a type ID or have properties that the reader rejects. The declared
 * type is preferred, so that values that were stored correctly keep their bytes.
 *
 * <p>The functions throw {@link IllegalArgumentException} if they fail.
 *
 * @param lenientReader ignores unknown properties
 */
record JsonForms<T>(
    Function<T, byte[]> asDeclared,
    Function<T, byte[]> asActual,
    Function<byte[], T> reader,
    Function<byte[], T> lenientReader) {
  /**
   * Serializes a value as its declared type, unless that loses data and the JSON for its actual
   * class is readable.
   *
   * @throws IllegalArgumentException if only the declared form is readable, and it loses a property
   *     of the class that it is read as
   */
  byte[] write(T value) {
    byte[] declared = attempt(asDeclared, value);
    if (declared == null) {
      return asActual.apply(value);
    }
    byte[] actual = attempt(asActual, value);
    if (actual == null || Arrays.equals(actual, declared)) {
      return declared;
    }
    byte[] restored = attempt(reader.andThen(asActual), declared);
    if (Arrays.equals(actual, restored)) {
      return declared;
    }
    if (attempt(reader, actual) != null) {
      return actual;
    }
    byte[] known = attempt(lenientReader.andThen(asActual), actual);
    if (known != null && restored != null && !Arrays.equals(known, restored)) {
      throw new IllegalArgumentException(
          "Cannot write this "
              + value.getClass().getName()
              + " as JSON without loss: the mapper rejects some of its properties when it reads"
              + " them. Mark those with @JsonIgnore, or disable FAIL_ON_UNKNOWN_PROPERTIES");
    }
    return declared;
  }

  /** Returns the result of a function; null if it throws. */
  static <A, R> @Nullable R attempt(Function<A, R> function, A argument) {
    try {
      return ApplicationCode.call(() -> function.apply(argument));
    } catch (RuntimeException e) {
      return null;
    }
  }
}
