package io.ratiskv.client;

import static java.util.Objects.requireNonNull;

import io.ratiskv.internal.ApplicationCode;
import java.lang.invoke.MethodType;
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
   * Returns the bytes with which an object replaces a stored value that the writer has read. The
   * JSON codecs keep the stored properties that the object's class does not know, and a codec that
   * wraps one should delegate this method too. By default, it returns {@link #encode}.
   *
   * @param stored the bytes that are replaced, which this codec may be unable to decode
   * @throws IllegalArgumentException if the object cannot be encoded, or if a part of the stored
   *     value that it does not represent would be lost
   */
  default byte[] encodeUpdate(T value, byte[] stored) {
    return encode(value);
  }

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
      return requireNonNull(ApplicationCode.call(() -> decode(bytes)));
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

  /**
   * Creates a codec for keys that sort by value, and that {@link KvMap#select} can scan by their
   * leading components. The keys are stored as text, such as {@code anna#b42}.
   *
   * <pre>{@code
   * record OrderKey(String customer, long number) {}
   *
   * KvMap<OrderKey, Order> orders = KvMap.of(kv, "orders/", Codec.ordered(OrderKey.class), json);
   * }</pre>
   *
   * <p>Records sort by their components, in the order of declaration; no component may be null.
   * Strings sort by code point, and UUIDs as their text. A {@code BigDecimal} loses the trailing
   * zeros of its fraction, so 1.50 and 1.5 are one key.
   *
   * @param type {@code byte}, {@code short}, {@code int}, {@code long}, {@code float}, {@code
   *     double}, {@code boolean} or a wrapper of one; {@code BigInteger}, {@code BigDecimal},
   *     {@code String}, {@code Instant}, {@code LocalDate} or {@code UUID}; or a record of those
   *     and of such records
   * @throws IllegalArgumentException for any other type, or a record that its module hides
   */
  static <T> Codec<T> ordered(Class<T> type) {
    return new OrderedCodec<>(type);
  }

  /** Returns the codec for UTF-8 text. It rejects malformed bytes and unpaired surrogates. */
  static Codec<String> strings() {
    return of(String.class, text -> Calls.utf8(text, "string"), Codec::text);
  }

  /** Returns the codec that stores bytes unchanged. */
  static Codec<byte[]> bytes() {
    return of(byte[].class, Function.identity(), Function.identity());
  }

  /**
   * Returns the codec for 64-bit integers as decimal text, the format of {@code increment}. As
   * keys, 10 precedes 9; see {@link #ordered}.
   */
  static Codec<Long> longs() {
    return asText(Long.class, Long::valueOf);
  }

  /**
   * Returns the codec for 32-bit integers as decimal text, the format of {@code increment}. As
   * keys, 10 precedes 9; see {@link #ordered}.
   */
  static Codec<Integer> integers() {
    return asText(Integer.class, Integer::valueOf);
  }

  /**
   * Returns the codec for floating-point numbers as the text of {@link Double#toString}. For keys,
   * prefer {@link #ordered}, whose encoding does not depend on the version of Java.
   */
  static Codec<Double> doubles() {
    return asText(Double.class, Double::valueOf);
  }

  /**
   * Creates a codec that stores the result of {@code toString()} as UTF-8, for example {@code
   * Codec.asText(UUID.class, UUID::fromString)}. A primitive class stands for its wrapper.
   */
  static <T> Codec<T> asText(Class<T> type, Function<String, ? extends T> parser) {
    requireNonNull(parser, "parser");
    Class<?> wrapper = MethodType.methodType(type).wrap().returnType();
    return new FunctionCodec<>(
        wrapper.getTypeName(),
        value -> Calls.utf8(wrapper.cast(value).toString(), "string"),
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
