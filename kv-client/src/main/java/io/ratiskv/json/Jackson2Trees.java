package io.ratiskv.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.DeserializationProblemHandler;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotationIntrospectorPair;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.RawValue;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Inspects JSON with Jackson 2. Expensive to create, because it copies the mapper. */
final class Jackson2Trees implements JsonTrees {
  /** Has none of the application's settings, which could change a tree. */
  private static final ObjectMapper PLAIN = new ObjectMapper().registerModule(numbersAsWritten());

  private final Set<String> ignoredNames = ConcurrentHashMap.newKeySet();
  private final ObjectReader reader;
  private final ObjectWriter writer;

  Jackson2Trees(ObjectMapper mapper, JavaType type) {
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
        new SimpleModule(Jackson2Trees.class.getName())
            .setDeserializerModifier(new ReportInClasses(ignoredNames));
    return Jackson2Copy.of(mapper)
        .registerModule(module)
        .setAnnotationIntrospector(
            new ReportInProperties(mapper.getDeserializationConfig(), ignoredNames));
  }

  @Override
  public @Nullable Object parse(byte[] json) {
    try (JsonParser parser = reader.createParser(json)) {
      return PLAIN.readValue(parser, Object.class);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public byte[] print(@Nullable Object tree) {
    var bytes = new ByteArrayOutputStream();
    try (JsonGenerator generator = writer.createGenerator(bytes)) {
      PLAIN.writeValue(generator, tree);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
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
    var _ = read(reader.withAttribute(Jackson2MapKeys.ATTRIBUTE, keys), json);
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
              JsonDeserializer<?> deserializer,
              Object beanOrClass,
              String name)
              throws IOException {
            unknown.add(Property.of(beanOrClass, name));
            parser.skipChildren();
            return true;
          }
        };
    try {
      var _ = reader.withHandler(handler).readValue(json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return unknown;
  }

  @Override
  public boolean ignores(String name) {
    return ignoredNames.contains(name);
  }

  private static final class NumberAsWritten extends JsonDeserializer<Object> {
    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return new RawValue(parser.getText());
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class ReportInClasses extends BeanDeserializerModifier {
    private final Set<String> ignoredNames;

    ReportInClasses(Set<String> ignoredNames) {
      this.ignoredNames = ignoredNames;
    }

    @Override
    public BeanDeserializerBuilder updateBuilder(
        DeserializationConfig config, BeanDescription bean, BeanDeserializerBuilder builder) {
      ignoredNames.addAll(bean.getIgnoredPropertyNames());
      bean.findProperties().stream()
          .map(BeanPropertyDefinition::getName)
          .filter(builder::hasIgnorable)
          .forEach(ignoredNames::add);
      builder.setIgnoreUnknownProperties(false);
      return builder;
    }

    @Override
    public KeyDeserializer modifyKeyDeserializer(
        DeserializationConfig config, JavaType type, KeyDeserializer original) {
      return new Jackson2MapKeys(original);
    }
  }

  @SuppressWarnings("serial") // Serializable only by inheritance.
  private static final class ReportInProperties extends AnnotationIntrospectorPair {
    private final Set<String> ignoredNames;
    private final MapperConfig<?> config;

    ReportInProperties(MapperConfig<?> config, Set<String> ignoredNames) {
      super(config.getAnnotationIntrospector(), AnnotationIntrospector.nopInstance());
      this.ignoredNames = ignoredNames;
      this.config = config;
    }

    /** Jackson asks this of every class and property, even if it has a custom deserializer. */
    @Override
    public @Nullable Object findDeserializer(Annotated member) {
      ignoredNames.addAll(
          findPropertyIgnoralByName(config, member).findIgnoredForDeserialization());
      return super.findDeserializer(member);
    }

    @Override
    public JsonIgnoreProperties.Value findPropertyIgnoralByName(
        MapperConfig<?> config, Annotated member) {
      JsonIgnoreProperties.Value ignored = super.findPropertyIgnoralByName(config, member);
      return ignored == null ? JsonIgnoreProperties.Value.empty() : ignored.withoutIgnoreUnknown();
    }
  }
}
