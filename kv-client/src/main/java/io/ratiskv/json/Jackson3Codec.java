package io.ratiskv.json;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;

/**
 * Stores objects as JSON in UTF-8, with Jackson 3. Thread-safe.
 *
 * @param <T> the type of the objects
 */
public final class Jackson3Codec<T> implements Codec<T> {
  private final JavaType type;
  private final ObjectReader reader;
  private final ObjectWriter writer;

  private Jackson3Codec(ObjectMapper mapper, JavaType type) {
    this.type = type;
    this.reader = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    this.writer = mapper.writerFor(type);
  }

  /** Creates a codec for a class, with the configuration of the mapper. */
  public static <T> Codec<T> of(ObjectMapper mapper, Class<T> type) {
    return new Jackson3Codec<>(mapper, mapper.constructType(type));
  }

  /** Creates a codec for a generic type such as {@code List<Order>}. */
  public static <T> Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
    return new Jackson3Codec<>(mapper, mapper.constructType(type.getType()));
  }

  @Override
  public byte[] encode(T value) {
    try {
      return writer.writeValueAsBytes(requireNonNull(value, "value"));
    } catch (JacksonException e) {
      throw new IllegalArgumentException("Cannot write " + typeName() + " as JSON", e);
    }
  }

  @Override
  public T decode(byte[] bytes) {
    try {
      return requireNonNull(reader.readValue(bytes), "the JSON value is null");
    } catch (JacksonException e) {
      throw new IllegalArgumentException("Cannot read JSON as " + typeName(), e);
    }
  }

  @Override
  public String typeName() {
    return type.toCanonical();
  }
}
