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
 * Stores objects as JSON in UTF-8, with Jackson 2. A value is read back as the mapper itself would
 * read it, including the properties of subclasses. An {@linkplain #encodeUpdate update} keeps the
 * stored properties that the mapper does not know. Thread-safe.
 *
 * @param <T> the type of the objects
 */
public final class Jackson2Codec<T> implements Codec<T> {
  private final JavaType type;
  private final ObjectReader reader;
  private final ObjectWriter declaredWriter;
  private final ObjectWriter writer;
  private final JsonUpdates<T> updates;
  private final JsonForms<T> forms =
      new JsonForms<>(this::asDeclared, this::asActual, this::decode, this::decodeLeniently);

  private Jackson2Codec(ObjectMapper mapper, JavaType type) {
    this.type = type;
    this.reader = mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
    this.declaredWriter = hasElements() ? isolatedWriter(mapper, type) : mapper.writerFor(type);
    this.writer = mapper.writer();
    this.updates = new JsonUpdates<>(this, () -> new Jackson2Trees(mapper, type));
  }

  /**
   * Returns a writer that bypasses the mapper's serializer cache. A cached serializer would drop
   * the properties of subclasses wherever the mapper later writes this container type.
   */
  private static ObjectWriter isolatedWriter(ObjectMapper mapper, JavaType type) {
    try {
      return mapper.copy().writerFor(type);
    } catch (IllegalStateException e) {
      // The mapper is a subclass that does not support copy().
      return mapper.writer().forType(type);
    }
  }

  private boolean hasElements() {
    return type.isContainerType() || type.isReferenceType();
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
    boolean isExact = type.hasRawClass(requireNonNull(value, "value").getClass()) && !hasElements();
    return isExact ? asDeclared(value) : forms.write(value);
  }

  @Override
  public byte[] encodeUpdate(T value, byte[] stored) {
    return updates.encode(value, stored);
  }

  private byte[] asDeclared(T value) {
    return write(declaredWriter, value);
  }

  /** Writes a value as its runtime class, keeping the type arguments, which determine type IDs. */
  private byte[] asActual(T value) {
    if (hasElements()) {
      return write(writer.forType(type), value);
    }
    return type.hasGenericTypes()
        ? write(
            writer.forType(
                writer.getTypeFactory().constructSpecializedType(type, value.getClass())),
            value)
        : write(writer, value);
  }

  private byte[] write(ObjectWriter with, T value) {
    try {
      return with.writeValueAsBytes(value);
    } catch (IOException e) {
      throw new IllegalArgumentException("Cannot write " + typeName() + " as JSON", e);
    }
  }

  @Override
  public T decode(byte[] bytes) {
    return read(reader, bytes);
  }

  private T decodeLeniently(byte[] bytes) {
    return read(reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES), bytes);
  }

  private T read(ObjectReader with, byte[] bytes) {
    try {
      return requireNonNull(with.readValue(bytes), "the JSON value is null");
    } catch (IOException e) {
      throw new IllegalArgumentException("Cannot read JSON as " + typeName(), e);
    }
  }

  @Override
  public String typeName() {
    return type.toCanonical();
  }
}
