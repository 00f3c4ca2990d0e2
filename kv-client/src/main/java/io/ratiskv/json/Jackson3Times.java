package io.ratiskv.json;

import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.StringNode;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdScalarSerializer;

/** Makes Jackson 3 write and read {@link ZonedTimes}. */
@SuppressWarnings("serial") // Serializable only by inheritance.
final class Jackson3Times extends ValueSerializerModifier {
  private final ObjectReader reader;

  private Jackson3Times(ObjectMapper mapper) {
    this.reader =
        mapper
            .reader()
            .without(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .without(DeserializationFeature.UNWRAP_ROOT_VALUE);
  }

  /** Returns a copy of a mapper with which a time keeps its offset and region. */
  static ObjectMapper keepingZones(ObjectMapper mapper) {
    return mapper
        .rebuild()
        .disable(DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
        .addModule(
            new SimpleModule(Jackson3Times.class.getName())
                .setSerializerModifier(new Jackson3Times(mapper)))
        .build();
  }

  @Override
  public ValueSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> serializer) {
    Class<?> type = bean.getBeanClass();
    return replaces(serializer, type) ? new AsText(type, serializer) : serializer;
  }

  @Override
  public ValueSerializer<?> modifyKeySerializer(
      SerializationConfig config,
      JavaType type,
      BeanDescription.Supplier bean,
      ValueSerializer<?> serializer) {
    return type.hasRawClass(ZonedDateTime.class) && replaces(serializer, ZonedDateTime.class)
        ? new AsName()
        : serializer;
  }

  private boolean replaces(ValueSerializer<?> serializer, Class<?> type) {
    return ZonedTimes.replaces(
        serializer, type, text -> reader.forType(type).readValue(StringNode.valueOf(text)));
  }

  private static final class AsText extends StdScalarSerializer<TemporalAccessor> {
    private final ValueSerializer<?> original;

    AsText(Class<?> type, ValueSerializer<?> original) {
      super(type, false);
      this.original = original;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, @Nullable BeanProperty property) {
      return ZonedTimes.isOverriddenBy(findFormatOverrides(context, property, handledType()))
              || (property != null && property.getAnnotation(JsonDeserialize.class) != null)
          ? context.handlePrimaryContextualization(original, property)
          : this;
    }

    @Override
    public void serialize(TemporalAccessor time, JsonGenerator json, SerializationContext context) {
      json.writeString(ZonedTimes.text(time));
    }
  }

  private static final class AsName extends ValueSerializer<TemporalAccessor> {
    @Override
    public void serialize(TemporalAccessor time, JsonGenerator json, SerializationContext context) {
      json.writeName(ZonedTimes.text(time));
    }
  }
}
