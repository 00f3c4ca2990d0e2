package io.ratiskv.json;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.ratiskv.client.Codec;
import java.io.IOException;

/**
 * Stores objects as JSON in UTF-8, with Jackson 2. Thread-safe.
 *
 * @param <T> the type of the objects
 */
public final class Jackson2Codec<T> implements Codec<T> {
  private final JavaType type;
  private final ObjectReader reader;
  private final ObjectWriter writer;

  private Jackson2Codec(ObjectMapper mapper, JavaType type) {
    this.type = type;
    this.reader = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    this.writer = mapper.writerFor(type);
  }

  /** Creates a codec for a class, with the configuration of the mapper. */
  public static <T> Codec<T> of(ObjectMapper mapper, Class<T> type) {
    return new Jackson2Codec<>(mapper, mapper.constructType(type));
  }

  /** Creates a codec for a generic type such as {@code List<Order>}. */
  public static <T> Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
    return new Jackson2Codec<>(mapper, mapper.constructType(type.getType()));
  }

  @Override
  public byte[] encode(T value) {
    try {
      return writer.writeValueAsBytes(requireNonNull(value, "value"));
    } catch (IOException e) {
      throw new IllegalArgumentException("Cannot write " + typeName() + " as JSON", e);
    }
  }

  @Override
  public T decode(byte[] bytes) {
    try {
      return requireNonNull(reader.readValue(bytes), "the JSON value is null");
    } catch (IOException e) {
      throw new IllegalArgumentException("Cannot read JSON as " + typeName(), e);
    }
  }

  @Override
  public String typeName() {
    return type.toCanonical();
  }
}
