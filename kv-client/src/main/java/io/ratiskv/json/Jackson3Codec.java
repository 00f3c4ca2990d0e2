package io.ratiskv.json;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.internal.KeyEncoding;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.EnumFeature;

/**
 * Stores objects as JSON in UTF-8, with Jackson 3. A value is read back as the mapper itself would
 * read it, including the properties of subclasses, except that a time keeps its offset and region.
 * An {@linkplain #encodeUpdate update} keeps the stored properties that the mapper does not know.
 *
 * <p>Thread-safe.
 *
 * @param <T> the type of the objects
 */
public final class Jackson3Codec<T> implements Codec<T> {
  private static final EnumFeature[] LENIENT_ENUMS = {
    EnumFeature.READ_UNKNOWN_ENUM_VALUES_AS_NULL,
    EnumFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE
  };

  @SuppressWarnings("UnusedVariable") // Keeps this codec's entry in RecentCodecs.
  private final Object cacheKey;

  private final JavaType type;

  /** Writes as the application's mapper does, so that a key finds the entry stored under it. */
  private final JsonForms<T> keys;

  private final JsonForms<T> values;
  private final JsonUpdates<T> updates;

  private Jackson3Codec(ObjectMapper original, JavaType type, Object cacheKey) {
    ObjectMapper mapper = Jackson3Times.keepingZones(original);
    this.cacheKey = cacheKey;
    this.type = type;
    this.keys = formsOf(original);
    this.values = formsOf(mapper);
    ObjectReader strictEnums = readerOf(mapper).withoutFeatures(LENIENT_ENUMS);
    this.updates =
        new JsonUpdates<>(
            this,
            Stream.of(LENIENT_ENUMS).anyMatch(mapper::isEnabled)
                ? bytes -> read(strictEnums, bytes)
                : null,
            () -> new Jackson3Trees(mapper, type));
  }

  private JsonForms<T> formsOf(ObjectMapper mapper) {
    ObjectReader reader = readerOf(mapper);
    ObjectReader lenientReader = reader.without(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    // The mapper would cache this writer's serializer for a container type, and then drop the
    // properties of subclasses wherever it writes that type.
    ObjectWriter declaredWriter =
        (hasElements() ? mapper.rebuild().build() : mapper).writerFor(type);
    ObjectWriter writer = mapper.writer();
    return new JsonForms<>(
        value -> type.hasRawClass(value.getClass()) && !hasElements(),
        value -> write(declaredWriter, value),
        value -> asActual(writer, value),
        bytes -> read(reader, bytes),
        bytes -> read(lenientReader, bytes));
  }

  private ObjectReader readerOf(ObjectMapper mapper) {
    return mapper.readerFor(type).with(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);
  }

  private boolean hasElements() {
    return type.isContainerType() || type.isReferenceType();
  }

  /** Creates a codec for a class, with the configuration of the mapper. */
  public static <T> Codec<T> of(ObjectMapper mapper, Class<T> type) {
    return shared(mapper, mapper.constructType(type));
  }

  /** Creates a codec for a generic type such as {@code List<Order>}. */
  public static <T> Codec<T> of(ObjectMapper mapper, TypeReference<T> type) {
    return shared(mapper, mapper.constructType(type.getType()));
  }

  private static <T> Codec<T> shared(ObjectMapper mapper, JavaType type) {
    return RecentCodecs.get(key -> new Jackson3Codec<T>(mapper, type, key), type, mapper);
  }

  @Override
  public byte[] encode(T value) {
    boolean isKey = KeyEncoding.isActive();
    return (isKey ? keys : values).write(requireNonNull(value, "value"), isKey);
  }

  @Override
  public byte[] encodeUpdate(T value, byte[] stored) {
    return updates.encode(value, stored);
  }

  /** Writes a value as its runtime class, keeping the type arguments, which determine type IDs. */
  private byte[] asActual(ObjectWriter writer, T value) {
    if (hasElements()) {
      return write(writer.forType(type), value);
    }
    return type.hasGenericTypes()
        ? write(
            writer.forType(
                writer
                    .getConfig()
                    .getTypeFactory()
                    .constructSpecializedType(type, value.getClass())),
            value)
        : write(writer, value);
  }

  private byte[] write(ObjectWriter with, T value) {
    try {
      return with.writeValueAsBytes(value);
    } catch (JacksonException e) {
      throw new IllegalArgumentException("Cannot write " + typeName() + " as JSON", e);
    }
  }

  @Override
  public T decode(byte[] bytes) {
    return values.reader().apply(bytes);
  }

  private T read(ObjectReader with, byte[] bytes) {
    try {
      return requireNonNull(with.readValue(bytes), "the JSON value is null");
    } catch (JacksonException e) {
      throw new IllegalArgumentException("Cannot read JSON as " + typeName(), e);
    }
  }

  @Override
  public String typeName() {
    return type.toCanonical();
  }
}
