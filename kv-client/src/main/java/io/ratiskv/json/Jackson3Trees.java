package io.ratiskv.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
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
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.RawValue;

/** Inspects JSON with Jackson 3. Expensive to create, because it copies the mapper. */
final class Jackson3Trees implements JsonTrees {
  /** Has none of the application's settings, which could change a tree. */
  private static final ObjectMapper PLAIN =
      JsonMapper.builder().addModule(numbersAsWritten()).build();

  private final Set<String> ignoredNames = ConcurrentHashMap.newKeySet();
  private final ObjectReader reader;
  private final ObjectWriter writer;

  Jackson3Trees(ObjectMapper mapper, JavaType type) {
    this.reader = reportingAllUnknown(mapper, ignoredNames).readerFor(type);
    this.writer = mapper.writer();
  }

  @SuppressWarnings("unchecked") // Only untyped trees are read, and they accept any object.
  private static SimpleModule numbersAsWritten() {
    return new SimpleModule()
        .addDeserializer((Class<Object>) (Class<?>) Number.class, new NumberAsWritten());
  }

  /** Returns a mapper without {@code ignoreUnknown}, which would bypass a problem handler. */
  private static ObjectMapper reportingAllUnknown(ObjectMapper mapper, Set<String> ignoredNames) {
    var module =
        new SimpleModule(Jackson3Trees.class.getName())
            .setDeserializerModifier(new ReportInClasses(ignoredNames));
    var builder = mapper.rebuild().addModule(module);
    return builder
        .annotationIntrospector(
            new ReportInProperties(builder.annotationIntrospector(), ignoredNames))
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
    return read(reader, json);
  }

  @Override
  public List<String> mapKeysIn(byte[] json) {
    List<String> keys = new ArrayList<>();
    var _ = read(reader.withAttribute(Jackson3MapKeys.ATTRIBUTE, keys), json);
    return keys;
  }

  private static List<Property> read(ObjectReader reader, byte[] json) {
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

  @Override
  public boolean ignores(String name) {
    return ignoredNames.contains(name);
  }

  private static final class NumberAsWritten extends ValueDeserializer<Object> {
    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context) {
      return new RawValue(parser.getString());
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class ReportInClasses extends ValueDeserializerModifier {
    private final Set<String> ignoredNames;

    ReportInClasses(Set<String> ignoredNames) {
      this.ignoredNames = ignoredNames;
    }

    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config,
        BeanDescription.Supplier bean,
        BeanDeserializerBuilder builder) {
      ignoredNames.addAll(bean.get().getIgnoredPropertyNames());
      bean.get().findProperties().stream()
          .map(BeanPropertyDefinition::getName)
          .filter(builder::hasIgnorable)
          .forEach(ignoredNames::add);
      builder.setIgnoreUnknownProperties(false);
      return builder;
    }

    @Override
    public KeyDeserializer modifyKeyDeserializer(
        DeserializationConfig config, JavaType type, KeyDeserializer original) {
      return new Jackson3MapKeys(original);
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class ReportInProperties extends AnnotationIntrospectorPair {
    private final Set<String> ignoredNames;

    ReportInProperties(AnnotationIntrospector original, Set<String> ignoredNames) {
      super(original, AnnotationIntrospector.nopInstance());
      this.ignoredNames = ignoredNames;
    }

    /** Jackson asks this of every class and property, even if it has a custom deserializer. */
    @Override
    public @Nullable Object findDeserializer(MapperConfig<?> config, Annotated member) {
      ignoredNames.addAll(
          findPropertyIgnoralByName(config, member).findIgnoredForDeserialization());
      return super.findDeserializer(config, member);
    }

    @Override
    public JsonIgnoreProperties.Value findPropertyIgnoralByName(
        MapperConfig<?> config, Annotated member) {
      JsonIgnoreProperties.Value ignored = super.findPropertyIgnoralByName(config, member);
      return ignored == null ? JsonIgnoreProperties.Value.empty() : ignored.withoutIgnoreUnknown();
    }
  }
}
