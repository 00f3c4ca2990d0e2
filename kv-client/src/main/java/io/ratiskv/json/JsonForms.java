package io.ratiskv.json;

import io.ratiskv.internal.ApplicationCode;
import java.util.Arrays;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between the two ways in which Jackson writes a value whose class is not the declared
 * type. Neither always survives a round trip: the declared type drops the properties of subclasses,
 * and the actual class can lack a type ID or have properties that the reader rejects. The declared
 * type is preferred, so that values that were stored correctly keep their bytes.
 *
 * <p>The functions throw {@link IllegalArgumentException} if they fail.
 *
 * @param isExact whether a value and all its elements certainly have the declared type
 * @param lenientReader ignores unknown properties
 */
record JsonForms<T>(
    Predicate<T> isExact,
    Function<T, byte[]> asDeclared,
    Function<T, byte[]> asActual,
    Function<byte[], T> reader,
    Function<byte[], T> lenientReader) {
  private static final byte[] EMPTY_OBJECT = {'{', '}'};

  /**
   * Serializes a value as its declared type, unless that form is unreadable, or it loses data and
   * the JSON for the actual class is readable.
   *
   * @param isKey whether to accept an unreadable form, because entries may be stored under it
   * @throws IllegalArgumentException if only the declared form is readable, and it loses a property
   *     of the class that it is read as; or if a key's form is empty and unreadable
   */
  byte[] write(T value, boolean isKey) {
    if (isExact.test(value)) {
      return asDeclared.apply(value);
    }
    byte[] declared = attempt(asDeclared, value);
    if (declared == null) {
      return asActual.apply(value);
    }
    if (isKey && Arrays.equals(declared, EMPTY_OBJECT) && attempt(reader, declared) == null) {
      throw new IllegalArgumentException(
          "Cannot use this "
              + value.getClass().getName()
              + " as a key: its declared type is written as {}, so all keys would share one entry."
              + " Add @JsonTypeInfo to that type");
    }
    byte[] actual = attempt(asActual, value);
    if (Arrays.equals(actual, declared)) {
      return declared;
    }
    T read = attempt(reader, declared);
    if (read == null && !isKey) {
      return actual == null ? asActual.apply(value) : actual;
    }
    if (actual == null) {
      return declared;
    }
    byte[] restored = read == null ? null : attempt(asActual, read);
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
