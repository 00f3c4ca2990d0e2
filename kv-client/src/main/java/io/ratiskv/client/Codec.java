package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/**
 * Converts between objects and the bytes of a key or value. Implementations must be thread-safe.
 *
 * <p>A codec for keys must encode equal objects to equal bytes.
 *
 * @param <T> the type of the objects; they are never null
 */
public interface Codec<T> {
  /**
   * Returns the bytes to store for an object.
   *
   * @throws IllegalArgumentException if the object cannot be encoded
   */
  byte[] encode(T value);

  /**
   * Returns the object that the bytes represent. To decode stored data, call {@link #decode(byte[],
   * String)}, whose exception names the key.
   *
   * @throws RuntimeException if the bytes do not represent an object of this type
   */
  T decode(byte[] bytes);

  /**
   * Returns the object that was stored under a key.
   *
   * @param key identifies the bytes in the exception
   * @throws DecodingException if the bytes do not represent an object of this type
   */
  default T decode(byte[] bytes, String key) {
    try {
      return requireNonNull(decode(bytes));
    } catch (RuntimeException e) {
      throw new DecodingException(key, typeName(), bytes.length, e);
    }
  }

  /** Returns the name of the decoded type, for error messages. */
  default String typeName() {
    return "the type of " + getClass().getName();
  }

  /**
   * Creates a codec from two functions, which implement {@link #encode} and {@link
   * #decode(byte[])}.
   */
  static <T> Codec<T> of(
      Class<T> type, Function<? super T, byte[]> encoder, Function<byte[], ? extends T> decoder) {
    return new FunctionCodec<>(type.getTypeName(), encoder, decoder);
  }

  /** Returns the codec for UTF-8 text. It rejects malformed bytes and unpaired surrogates. */
  static Codec<String> strings() {
    return of(String.class, text -> Calls.utf8(text, "string"), Codec::text);
  }

  /** Returns the codec that stores bytes unchanged. */
  static Codec<byte[]> bytes() {
    return of(byte[].class, Function.identity(), Function.identity());
  }

  /** Returns the codec for 64-bit integers as decimal text, the format of {@code increment}. */
  static Codec<Long> longs() {
    return asText(Long.class, Long::valueOf);
  }

  /** Returns the codec for 32-bit integers as decimal text, the format of {@code increment}. */
  static Codec<Integer> integers() {
    return asText(Integer.class, Integer::valueOf);
  }

  /** Returns the codec for floating-point numbers as the text of {@link Double#toString}. */
  static Codec<Double> doubles() {
    return asText(Double.class, Double::valueOf);
  }

  /**
   * Creates a codec that stores the result of {@code toString()} as UTF-8, for example {@code
   * Codec.asText(UUID.class, UUID::fromString)}.
   */
  static <T> Codec<T> asText(Class<T> type, Function<String, ? extends T> parser) {
    requireNonNull(parser, "parser");
    return of(
        type,
        value -> Calls.utf8(type.cast(value).toString(), "string"),
        bytes -> parser.apply(text(bytes)));
  }

  private static String text(byte[] bytes) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("the bytes are not valid UTF-8", e);
    }
  }
}
