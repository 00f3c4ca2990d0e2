package io.ratiskv.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import java.io.IOException;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import org.jspecify.annotations.Nullable;

/** Makes Jackson 2 write and read {@link ZonedTimes}. */
@SuppressWarnings("serial") // Serializable only by inheritance.
final class Jackson2Times extends BeanSerializerModifier {
  private final ObjectMapper reader;

  private Jackson2Times(ObjectMapper reader) {
    this.reader = reader;
  }

  /** Returns a copy of a mapper with which a time keeps its offset and region. */
  static ObjectMapper keepingZones(ObjectMapper mapper) {
    ObjectMapper copy =
        Jackson2Copy.of(mapper).disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
    return copy.registerModule(
        new SimpleModule(Jackson2Times.class.getName())
            .setSerializerModifier(new Jackson2Times(copy)));
  }

  @Override
  public JsonSerializer<?> modifySerializer(
      SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
    Class<?> type = bean.getBeanClass();
    return replaces(serializer, type) ? new AsText(type, serializer) : serializer;
  }

  @Override
  public JsonSerializer<?> modifyKeySerializer(
      SerializationConfig config,
      JavaType type,
      BeanDescription bean,
      JsonSerializer<?> serializer) {
    return type.hasRawClass(ZonedDateTime.class) && replaces(serializer, ZonedDateTime.class)
        ? new AsName()
        : serializer;
  }

  /** With default typing, the mapper would reject a text that has no type ID. */
  private boolean replaces(JsonSerializer<?> serializer, Class<?> type) {
    return ZonedTimes.replaces(
        serializer,
        type,
        text -> Jackson2Copy.of(reader).deactivateDefaultTyping().convertValue(text, type));
  }

  private static final class AsText extends StdScalarSerializer<TemporalAccessor>
      implements ContextualSerializer {
    private final JsonSerializer<?> original;

    AsText(Class<?> type, JsonSerializer<?> original) {
      super(type, false);
      this.original = original;
    }

    @Override
    public JsonSerializer<?> createContextual(
        SerializerProvider provider, @Nullable BeanProperty property) throws JsonMappingException {
      return ZonedTimes.isOverriddenBy(findFormatOverrides(provider, property, handledType()))
              || (property != null && property.getAnnotation(JsonDeserialize.class) != null)
          ? provider.handlePrimaryContextualization(original, property)
          : this;
    }

    @Override
    public void serialize(TemporalAccessor time, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      json.writeString(ZonedTimes.text(time));
    }
  }

  private static final class AsName extends JsonSerializer<TemporalAccessor> {
    @Override
    public void serialize(TemporalAccessor time, JsonGenerator json, SerializerProvider provider)
        throws IOException {
      json.writeFieldName(ZonedTimes.text(time));
    }
  }
}
