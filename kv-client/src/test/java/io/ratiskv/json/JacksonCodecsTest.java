package io.ratiskv.json;

import static io.ratiskv.testing.Undeclared.raise;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.InjectableValues;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.internal.KeyEncoding;
import java.lang.ref.WeakReference;
import java.lang.reflect.Type;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.json.JsonMapper;

class JacksonCodecsTest {
  record Order(String item, int count) {}

  static List<Codec<List<Order>>> codecs() {
    return List.of(
        Jackson2Codec.of(new ObjectMapper(), new TypeReference<List<Order>>() {}),
        Jackson3Codec.of(
            new JsonMapper(), new tools.jackson.core.type.TypeReference<List<Order>>() {}));
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void bothVersionsWriteAndReadTheSameJson(Codec<List<Order>> codec) {
    byte[] json = "[{\"item\":\"pears\",\"count\":3}]".getBytes(UTF_8);
    assertThat(codec.decode(json)).containsExactly(new Order("pears", 3));
    assertThat(codec.encode(codec.decode(json))).isEqualTo(json);
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void anythingButOneValueOfTheTypeIsADecodingError(Codec<List<Order>> codec) {
    for (String json : List.of("", "null", "secret", "[] []", "{}")) {
      assertThatThrownBy(() -> codec.decode(json.getBytes(UTF_8), "orders/1"))
          .isInstanceOf(DecodingException.class)
          .hasMessageContainingAll("orders/1", "List<", "Order>")
          .hasMessageNotContaining("secret");
    }
  }

  @Test
  void aPrimitiveClassIsStoredAsItsWrapperIs() {
    for (Codec<Long> codec :
        List.of(
            Jackson2Codec.of(new ObjectMapper(), long.class),
            Jackson3Codec.of(new JsonMapper(), long.class))) {
      assertThat(codec.encode(42L)).asString().isEqualTo("42");
      assertThat(codec.decode(codec.encode(42L))).isEqualTo(42L);
    }
  }

  @Test
  void anAddedFieldIsReportedWithTheParsersExceptionAndNoAdviceToDelete() {
    byte[] newer = "{\"item\":\"secret\",\"count\":3,\"paid\":true}".getBytes(UTF_8);
    JsonMapper strict =
        JsonMapper.builder().enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();
    for (Codec<Order> codec :
        List.of(
            Jackson2Codec.of(new ObjectMapper(), Order.class),
            Jackson3Codec.of(strict, Order.class))) {
      assertThatThrownBy(() -> codec.decode(newer, "orders/1"))
          .hasMessageContainingAll("UnrecognizedPropertyException", "failure()")
          .hasMessageNotContainingAny("delete", "secret");
    }
  }

  @JsonDeserialize(as = Line.class)
  @tools.jackson.databind.annotation.JsonDeserialize(as = Line.class)
  public interface Item {
    String getName();
  }

  public static class Line implements Item {
    public String name = "pears";
    public int quantity;

    @Override
    public String getName() {
      return name;
    }
  }

  /** Adds a property that a strict mapper rejects when it reads a {@link Line}. */
  public static class NotedLine extends Line {
    public String note = "ripe";
  }

  @Test
  void aDeserializerThatThrowsACheckedExceptionDoesNotFailAWrite() {
    JsonDeserializer<Line> failing =
        new JsonDeserializer<>() {
          @Override
          public Line deserialize(JsonParser parser, DeserializationContext context) {
            throw raise(new ParseException("expected by the test", 0));
          }
        };
    ObjectMapper mapper =
        new ObjectMapper().registerModule(new SimpleModule().addDeserializer(Line.class, failing));

    // The codec tries to read the JSON, because the value's class is not the declared one.
    assertThat(Jackson2Codec.of(mapper, Line.class).encode(new NotedLine()))
        .asString()
        .contains("pears");
  }

  record Cart(List<Item> items) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, defaultImpl = Cat.class)
  @JsonSubTypes({@JsonSubTypes.Type(Cat.class), @JsonSubTypes.Type(Dog.class)})
  interface Animal {}

  record Cat(int age) implements Animal {}

  record Dog(int age) implements Animal {}

  private final ObjectMapper mapper2 = new ObjectMapper();
  private final JsonMapper mapper3 =
      JsonMapper.builder().enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();

  /** Returns the Jackson 2 and Jackson 3 codecs for a type. */
  private <T> List<Codec<T>> both(TypeReference<T> type) {
    return List.of(
        Jackson2Codec.of(mapper2, type),
        Jackson3Codec.of(
            mapper3,
            new tools.jackson.core.type.TypeReference<T>() {
              @Override
              public Type getType() {
                return type.getType();
              }
            }));
  }

  private <T> void assertRoundTrip(TypeReference<T> type, T value) {
    for (Codec<T> codec : both(type)) {
      assertThat(List.<Object>of(codec.decode(codec.encode(value))))
          .as("%s of %s", codec.getClass().getSimpleName(), codec.typeName())
          .usingRecursiveComparison()
          .isEqualTo(List.<Object>of(value));
    }
  }

  @Test
  void thePropertiesOfSubclassesSurviveAtTheRootAndInContainers() {
    Line line = new Line();
    line.quantity = 12;
    assertRoundTrip(new TypeReference<Item>() {}, line);
    assertRoundTrip(new TypeReference<List<Item>>() {}, List.of(line));
    assertRoundTrip(new TypeReference<Item[]>() {}, new Item[] {line});
    assertRoundTrip(new TypeReference<Map<String, List<Item>>>() {}, Map.of("a", List.of(line)));
    assertRoundTrip(new TypeReference<Cart>() {}, new Cart(List.of(line)));
  }

  @Test
  void typeIdsThatDependOnTheDeclaredTypeAreWritten() {
    assertRoundTrip(new TypeReference<Animal>() {}, new Dog(1));
    assertRoundTrip(new TypeReference<Set<Animal>>() {}, Set.of(new Dog(1), new Cat(2)));
    mapper2.activateDefaultTyping(
        BasicPolymorphicTypeValidator.builder().allowIfSubType(Long.class).build());
    Codec<Object> codec = Jackson2Codec.of(mapper2.copy(), Object.class);
    assertThat(codec.decode(codec.encode(5L))).isEqualTo(5L);
  }

  @Test
  void aSubclassThatTheMapperCouldNotReadBackIsStoredAsTheDeclaredType() {
    for (Codec<List<Line>> codec : both(new TypeReference<List<Line>>() {})) {
      assertThat(codec.decode(codec.encode(List.of(new NotedLine()))).get(0).name)
          .isEqualTo("pears");
    }
    for (Codec<Line> codec : both(new TypeReference<Line>() {})) {
      assertThat(codec.decode(codec.encode(new NotedLine())).name).isEqualTo("pears");
    }
  }

  @Test
  void aValueWhoseReadablePropertiesWouldBeLostIsRejected() {
    NotedLine line = new NotedLine();
    line.quantity = 12;
    for (Codec<Item> codec : both(new TypeReference<Item>() {})) {
      assertThatThrownBy(() -> codec.encode(line))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("FAIL_ON_UNKNOWN_PROPERTIES");
    }
    for (Codec<List<Item>> codec : both(new TypeReference<List<Item>>() {})) {
      assertThatThrownBy(() -> codec.encode(List.of(line)))
          .hasMessageContaining("FAIL_ON_UNKNOWN_PROPERTIES");
    }
  }

  @Test
  void aCodecIsSharedUntilItsMapperIsReconfigured() {
    List<Codec<Order>> first = both(new TypeReference<Order>() {});
    assertThat(both(new TypeReference<Order>() {})).isEqualTo(first);

    mapper2.enable(SerializationFeature.INDENT_OUTPUT);
    assertThat(Jackson2Codec.of(mapper2, Order.class).encode(new Order("pears", 1))).contains('\n');
  }

  @Test
  void aMapperIsCollectedEvenIfItRefersToItsCodec() {
    WeakReference<ObjectMapper> mapper = mapperThatRefersToItsCodec();

    await()
        .until(() -> {
          System.gc();
          return mapper.refersTo(null);
        });
  }

  private static WeakReference<ObjectMapper> mapperThatRefersToItsCodec() {
    var services = new InjectableValues.Std();
    ObjectMapper mapper = new ObjectMapper().setInjectableValues(services);
    services.addValue("orders", Jackson2Codec.of(mapper, Order.class));
    return new WeakReference<>(mapper);
  }

  sealed interface Event {}

  record Paid(long cents) implements Event {}

  record Failed(List<String> causes) implements Event {
    public String getFirstCause() {
      return causes.getFirst();
    }
  }

  record Box<T>(T content) {}

  private <T> void assertWritten(TypeReference<T> type, T value, String expected) {
    for (Codec<T> codec : both(type)) {
      assertThat(codec.encode(value)).as(codec.typeName()).isEqualTo(BothJacksons.json(expected));
    }
  }

  @Test
  void aValueThatTheMapperCannotReadInAnyFormIsStoredWhole() {
    mapper2.disable(SerializationFeature.FAIL_ON_EMPTY_BEANS);
    Event paid = new Paid(7);
    assertWritten(new TypeReference<Event>() {}, paid, "{'cents':7}");
    assertWritten(new TypeReference<List<Event>>() {}, List.of(paid), "[{'cents':7}]");
    assertWritten(new TypeReference<Event[]>() {}, new Event[] {paid}, "[{'cents':7}]");
    assertWritten(
        new TypeReference<Map<String, Event>>() {}, Map.of("a", paid), "{'a':{'cents':7}}");
    assertWritten(new TypeReference<Box<Event>>() {}, new Box<>(paid), "{'content':{'cents':7}}");
    for (Codec<Event> codec : both(new TypeReference<Event>() {})) {
      assertThatThrownBy(() -> codec.encode(new Failed(List.of())))
          .isInstanceOf(IllegalArgumentException.class);
    }
  }

  interface Account {
    String getName();
  }

  record Savings(String getName, int rate) implements Account {}

  @Test
  void aKeyKeepsTheDeclaredFormThatTheMapperCannotRead() {
    for (Codec<Account> codec : both(new TypeReference<Account>() {})) {
      assertThat(KeyEncoding.run(() -> codec.encode(new Savings("anna", 2))))
          .isEqualTo(BothJacksons.json("{'name':'anna'}"));
    }
  }

  @Test
  void aValueThatWasStoredWithOnlyTheDeclaredPropertiesIsReadable() {
    for (Codec<Item> codec : both(new TypeReference<Item>() {})) {
      assertThat(codec.decode("{\"name\":\"plums\"}".getBytes(UTF_8)).getName()).isEqualTo("plums");
    }
  }
}
