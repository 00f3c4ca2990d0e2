package io.ratiskv.json;

import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Chooses between the two ways in which Jackson writes a value whose class is not the declared
 * type. Neither always survives a round trip: the declared type drops the properties of subclasses,
 * and the actual class can lack a type ID or have properties that the reader rejects.
 *
 * <p>The functions throw {@link IllegalArgumentException} if they fail.
 */
record JsonForms<T>(
    Function<T, byte[]> asDeclared, Function<T, byte[]> asActual, Function<byte[], T> reader) {
  /** Returns the declared form, unless it loses something and the actual form is readable. */
  byte[] write(T value) {
    byte[] declared = attempt(asDeclared, value);
    if (declared == null) {
      return asActual.apply(value);
    }
    byte[] actual = attempt(asActual, value);
    if (actual == null || Arrays.equals(actual, declared)) {
      return declared;
    }
    boolean isLossless = Arrays.equals(actual, attempt(reader.andThen(asActual), declared));
    return isLossless || attempt(reader, actual) == null ? declared : actual;
  }

  private static <A, R> @Nullable R attempt(Function<A, R> function, A argument) {
    try {
      return function.apply(argument);
    } catch (RuntimeException e) {
      return null;
    }
  }
}
