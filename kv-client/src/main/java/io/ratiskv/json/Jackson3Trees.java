package io.ratiskv.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.RawValue;

/** Inspects JSON with Jackson 3. Expensive to create, because it copies the mapper. */
final class Jackson3Trees implements JsonTrees {
  /** Has none of the application's settings, which could change a tree. */
  private static final ObjectMapper PLAIN =
      JsonMapper.builder().addModule(numbersAsWritten()).build();

  private final ObjectReader reader;
  private final ObjectWriter writer;

  Jackson3Trees(ObjectMapper mapper, JavaType type) {
    this.reader = reportingAllUnknown(mapper).readerFor(type);
    this.writer = mapper.writer();
  }

  @SuppressWarnings("unchecked") // Only untyped trees are read, and they accept any object.
  private static SimpleModule numbersAsWritten() {
    return new SimpleModule()
        .addDeserializer((Class<Object>) (Class<?>) Number.class, new NumberAsWritten());
  }

  /** Returns a mapper without {@code ignoreUnknown}, which would bypass a problem handler. */
  private static ObjectMapper reportingAllUnknown(ObjectMapper mapper) {
    var module =
        new SimpleModule(Jackson3Trees.class.getName())
            .setDeserializerModifier(new ReportInClasses());
    var builder = mapper.rebuild().addModule(module);
    return builder
        .annotationIntrospector(new ReportInProperties(builder.annotationIntrospector()))
        .build();
  }

  @Override
  public @Nullable Object parse(byte[] json) {
    try (JsonParser parser = reader.createParser(json)) {
      return PLAIN.readValue(parser, Object.class);
    }
  }

  @Override
  public byte[] print(@Nullable Object tree) {
    var bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator = writer.createGenerator(bytes)) {
      PLAIN.writeValue(generator, tree);
    }
    return bytes.toByteArray();
  }

  @Override
  public List<Property> unknownIn(byte[] json) {
    List<Property> unknown = new ArrayList<>();
    var handler =
        new DeserializationProblemHandler() {
          @Override
          public boolean handleUnknownProperty(
              DeserializationContext context,
              JsonParser parser,
              ValueDeserializer<?> deserializer,
              Object beanOrClass,
              String name) {
            unknown.add(Property.of(beanOrClass, name));
            parser.skipChildren();
            return true;
          }
        };
    var _ = reader.withHandler(handler).readValue(json);
    return unknown;
  }

  private static final class NumberAsWritten extends ValueDeserializer<Object> {
    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      return new RawValue(parser.getString());
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class ReportInClasses extends ValueDeserializerModifier {
    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        BeanDeserializerBuilder builder) {
      builder.setIgnoreUnknownProperties(false);
      return builder;
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class ReportInProperties extends AnnotationIntrospectorPair {
    ReportInProperties(AnnotationIntrospector original) {
      super(original, AnnotationIntrospector.nopInstance());
    }

    @Override
    public JsonIgnoreProperties.Value findPropertyIgnoralByName(
        MapperConfig<?> config, Annotated member) {
      JsonIgnoreProperties.Value ignored = super.findPropertyIgnoralByName(config, member);
      return ignored == null ? JsonIgnoreProperties.Value.empty() : ignored.withoutIgnoreUnknown();
    }
  }
}
