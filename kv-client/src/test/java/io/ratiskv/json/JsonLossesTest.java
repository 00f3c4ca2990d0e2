package io.ratiskv.json;

import static io.ratiskv.json.BothJacksons.JACKSON_2;
import static io.ratiskv.json.BothJacksons.JACKSON_3;
import static io.ratiskv.json.BothJacksons.assertRejected;
import static io.ratiskv.json.BothJacksons.assertUpdate;
import static io.ratiskv.json.BothJacksons.update;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.ratiskv.client.Codec;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.cfg.EnumFeature;

/** Updates of values from which decoding drops something without reporting it. */
class JsonLossesTest {
  /** Also reads its text under the former name "title". */
  @JsonIgnoreProperties("obsolete")
  @JsonDeserialize(using = NoteReader2.class)
  @tools.jackson.databind.annotation.JsonDeserialize(using = NoteReader3.class)
  record Note(String text) {}

  static final class NoteReader2 extends JsonDeserializer<Note> {
    @Override
    public Note deserialize(JsonParser parser, DeserializationContext context) throws IOException {
      JsonNode node = context.readTree(parser);
      return new Note(node.path(node.has("title") ? "title" : "text").asText());
    }
  }

  static final class NoteReader3 extends ValueDeserializer<Note> {
    @Override
    public Note deserialize(
        tools.jackson.core.JsonParser parser,
        tools.jackson.databind.DeserializationContext context) {
      var node = context.readTree(parser);
      return new Note(node.path(node.has("title") ? "title" : "text").asString(""));
    }
  }

  record Book(int edition, List<Note> notes) {}

  @JsonIncludeProperties("text")
  record Included(String text) {}

  static final class Swallowing {
    public String text = "b";

    @JsonAnySetter
    void skip(String name, Object value) {}
  }

  record Picked(String text) {
    @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
    static Picked of(Map<String, String> properties) {
      return new Picked(properties.get("text"));
    }
  }

  static final class Street {
    public String street = "new";
  }

  @JsonPropertyOrder({"floor", "address"})
  static final class Flat {
    public int floor = 2;
    @JsonUnwrapped public Street address = new Street();
  }

  @Test
  void aPropertyThatItsClassHidesPreventsAnUpdate() {
    String stored = "{'text':'a','color':'red'}";
    assertRejected(Note.class, stored, new Note("b"), "color");
    assertRejected(Included.class, stored, new Included("b"), "color");
    assertRejected(Swallowing.class, stored, new Swallowing(), "color");
    assertRejected(Picked.class, stored, new Picked("b"), "color");
  }

  @Test
  void aHiddenPropertyIsFoundInAnArrayAndBesideAReportedOneWithItsName() {
    Book book = new Book(2, List.of(new Note("a"), new Note("b")));
    String stored = "{'edition':1,'notes':[{'text':'a'},{'text':'b','color':2}]";
    assertRejected(Book.class, stored + "}", book, "color");
    assertRejected(Book.class, stored + ",'color':1}", book, "color");
    assertRejected(
        Book.class, "{'edition':1,'notes':[{'title':'a'},{'title':'b','color':2}]}", book, "color");
  }

  @Test
  void aHiddenPropertyIsFoundEvenIfEachDecodingDiffers() {
    @JsonIncludeProperties("id")
    record Ticket(UUID id) {
      Ticket {
        id = id == null ? UUID.randomUUID() : id;
      }
    }
    assertRejected(Ticket.class, "{'color':1}", new Ticket(UUID.randomUUID()), "color");
  }

  @Test
  void aPropertyThatIsReadIgnoredByNameOrNullIsNoLoss() {
    for (String stored :
        List.of("{'title':'a'}", "{'text':'a','obsolete':1}", "{'text':'a','color':null}")) {
      assertUpdate(Note.class, stored, new Note("b"), "{'text':'b'}");
    }
  }

  record Holds(Map<String, Integer> bySeat, List<Map<Integer, Integer>> byRow) {
    Holds {
      bySeat = new TreeMap<>(bySeat);
      bySeat.values().removeIf(expiry -> expiry < 5);
      byRow = byRow.stream().map(row -> row.containsValue(0) ? Map.of(1, 1) : row).toList();
    }
  }

  @Test
  void anEntryThatItsClassDropsFromADeclaredMapIsNoLoss() {
    assertUpdate(
        Holds.class,
        "{'bySeat':{'a':1,'b':7},'byRow':[{'1':1,'2':0}]}",
        new Holds(Map.of("b", 8), List.of(Map.of(1, 1))),
        "{'bySeat':{'b':8},'byRow':[{'1':1}]}");

    record Tags(@JsonInclude(content = JsonInclude.Include.NON_EMPTY) Map<String, String> tags) {}
    assertUpdate(
        Tags.class, "{'tags':{'a':'','b':'x'}}", new Tags(Map.of("b", "y")), "{'tags':{'b':'y'}}");
  }

  @Test
  void aHiddenPropertyIsFoundInTheValueOfADeclaredMap() {
    record Shelf(Map<String, Picked> items) {}
    assertRejected(
        Shelf.class,
        "{'items':{'color':{'text':'a','color':'red'}}}",
        new Shelf(Map.of("color", new Picked("b"))),
        "color");
  }

  @JsonDeserialize(converter = LabelFromMap2.class)
  @tools.jackson.databind.annotation.JsonDeserialize(converter = LabelFromMap3.class)
  record Label(String text) {}

  static final class LabelFromMap2 extends StdConverter<Map<String, String>, Label> {
    @Override
    public Label convert(Map<String, String> properties) {
      return new Label(properties.get("text"));
    }
  }

  static final class LabelFromMap3
      extends tools.jackson.databind.util.StdConverter<Map<String, String>, Label> {
    @Override
    public Label convert(Map<String, String> properties) {
      return new Label(properties.get("text"));
    }
  }

  @Test
  void aKeyThatAConverterOrAFilterHidesPreventsAnUpdate() {
    String stored = "{'label':{'text':'a','color':'red'}}";
    record Converted(Label label) {}
    assertRejected(Converted.class, stored, new Converted(new Label("b")), "color");
    record Filtered(@JsonIncludeProperties("text") Map<String, String> label) {}
    assertRejected(Filtered.class, stored, new Filtered(Map.of("text", "b")), "color");
  }

  @JsonPropertyOrder(alphabetic = true)
  static final class Report {
    public int pages = 2;

    public Street getPlain() {
      return new Street();
    }

    @JsonProperty
    public Street getMarked() {
      return new Street();
    }

    @JsonProperty(access = JsonProperty.Access.READ_ONLY)
    public Street getReadOnly() {
      return new Street();
    }
  }

  @Test
  void whatANewerClassHasAddedToAComputedPropertyIsNoLoss() {
    String report = "{'marked':%1$s,'pages':%2$d,'plain':%1$s,'readOnly':%1$s}";
    assertUpdate(
        Report.class,
        report.formatted("{'street':'new','zip':1}", 1),
        new Report(),
        report.formatted("{'street':'new'}", 2));
  }

  @Test
  void anUnwrappedObjectIsUpdatedWithoutLosingAnUnknownProperty() {
    assertUpdate(
        Flat.class, "{'street':'old','floor':1}", new Flat(), "{'floor':2,'street':'new'}");
    assertThat(update(Jackson3Codec.of(JACKSON_3, Flat.class), "{'zip':1}", new Flat()))
        .contains("'zip':1");
    assertRejected(Jackson2Codec.of(JACKSON_2, Flat.class), "{'zip':1}", new Flat(), "zip");
  }

  record Stock(Map<Integer, Integer> counts) {
    static final AtomicInteger CREATED = new AtomicInteger();

    Stock {
      CREATED.incrementAndGet();
    }
  }

  @Test
  void aMapWhoseKeysAreAllRewrittenIsNotDecodedOncePerKey() {
    String stored =
        IntStream.range(0, 500)
            .mapToObj(i -> "'0" + i + "':1")
            .collect(joining(",", "{'counts':{", "}}"));
    assertUpdate(Stock.class, stored, new Stock(Map.of(7, 2)), "{'counts':{'7':2}}");
    assertThat(Stock.CREATED).hasValueLessThan(100);
  }

  @Test
  void aMapperThatCannotCopyItselfHidesNothing() {
    @JsonIgnoreProperties(ignoreUnknown = true)
    record Line(String item) {}
    @SuppressWarnings("serial") // Serializable only by inheritance.
    ObjectMapper subclass = new ObjectMapper() {};
    assertThat(
            update(Jackson2Codec.of(subclass, Line.class), "{'item':'a','off':1}", new Line("b")))
        .isEqualTo("{'item':'b','off':1}");
  }

  enum State {
    PAID,
    @JsonEnumDefaultValue
    UNKNOWN
  }

  record Invoice(long cents, List<State> states, Map<State, Integer> counts) {}

  @ParameterizedTest
  @ValueSource(
      strings = {
        "READ_UNKNOWN_ENUM_VALUES_AS_NULL",
        "READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE"
      })
  void anEnumConstantThatALenientMapperDoesNotKnowPreventsAnUpdate(String feature) {
    Invoice invoice = new Invoice(2, List.of(State.UNKNOWN), Map.of(State.PAID, 1));
    String stored = "{'cents':%d,'states':['%s'],'counts':{'%s':1}}";
    for (Codec<Invoice> codec :
        List.of(
            Jackson2Codec.of(
                JACKSON_2.copy().enable(DeserializationFeature.valueOf(feature)), Invoice.class),
            Jackson3Codec.of(
                JACKSON_3.rebuild().enable(EnumFeature.valueOf(feature)).build(), Invoice.class))) {
      for (String newer :
          List.of(stored.formatted(1, "SECRET", "PAID"), stored.formatted(1, "PAID", "SECRET"))) {
        assertThatIllegalArgumentException()
            .isThrownBy(() -> update(codec, newer, invoice))
            .withMessageContainingAll("enum constant", "Invoice", "set()")
            .withMessageNotContaining("SECRET")
            .withNoCause();
      }
      for (String replaceable : List.of(stored.formatted(1, "UNKNOWN", "PAID"), "damaged")) {
        assertThat(update(codec, replaceable, invoice))
            .isEqualTo(stored.formatted(2, "UNKNOWN", "PAID"));
      }
    }
  }
}
