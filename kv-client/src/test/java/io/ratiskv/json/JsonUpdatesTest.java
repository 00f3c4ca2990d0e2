package io.ratiskv.json;

import static io.ratiskv.json.BothJacksons.JACKSON_2;
import static io.ratiskv.json.BothJacksons.assertRejected;
import static io.ratiskv.json.BothJacksons.assertUpdate;
import static io.ratiskv.json.BothJacksons.json;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.ratiskv.client.Codec;
import io.ratiskv.testing.Slow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Each test runs with both versions of Jackson. In its JSON, an apostrophe stands for a quote. */
class JsonUpdatesTest {
  record Line(String item) implements Comparable<Line> {
    @Override
    public int compareTo(Line other) {
      return item.compareTo(other.item);
    }
  }

  record Order(boolean paid, List<Line> lines) {}

  record Sorted(boolean paid, TreeSet<Line> lines) {}

  record Shelf(Map<Integer, Line> lines) {}

  record Catalog(Map<String, Line> lines) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  @JsonIgnoreProperties(value = "fax", ignoreUnknown = true)
  record Customer(@JsonAlias("mail") @Nullable String email, long credit) {}

  record Sale(Customer buyer, @JsonAlias("row") Line line) {}

  record Lenient(@JsonIgnoreProperties(ignoreUnknown = true) Line line) {}

  record Weight(long amount, String unit) {
    Weight {
      amount = unit.equals("kg") ? amount * 1_000 : amount;
      unit = "g";
    }
  }

  record Parcel(int id, Weight weight) {}

  record Truck(boolean left, List<Parcel> parcels) {}

  record Scale(List<Weight> weights) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Balance(long cents) {
    public @Nullable String getWarning() {
      return cents < 0 ? "overdrawn" : null;
    }
  }

  record Cart(List<Line> open, List<Line> bought) {}

  record Task(String id, String title, boolean done) {}

  record Event(String id) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Board(List<Task> todo, List<Task> recent, @Nullable Task current, List<Event> events) {}

  record Tasks(Map<Integer, Task> open, Map<Integer, Task> closed) {}

  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Desk(
      List<Task> todo, @Nullable Task current, @Nullable Task last, @Nullable String idle) {}

  record Name(String text) {
    public String getInitial() {
      return text.substring(0, 1);
    }
  }

  record Names(Set<Name> names) {}

  @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "type")
  @JsonSubTypes({
    @JsonSubTypes.Type(value = Card.class, name = "card"),
    @JsonSubTypes.Type(value = Bank.class, name = "bank"),
    @JsonSubTypes.Type(value = Blocked.class, name = "blocked")
  })
  interface Payment {}

  record Card(String number) implements Payment {}

  record Bank(String number) implements Payment {}

  record Blocked(Payment was) implements Payment {}

  record Wallet(Payment first, Payment second) {}

  record Wrapped(
      @JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_ARRAY)
          Payment payment) {}

  static final class Open {
    private final Map<String, Object> rest = new TreeMap<>();

    @JsonAnySetter
    void add(String name, Object value) {
      rest.put(name, value);
    }

    @JsonAnyGetter
    Map<String, Object> rest() {
      return rest;
    }
  }

  @Test
  void unknownPropertiesKeepAllTheirDigits() {
    String unknown = "'a':0.100000000000000000010,'b':[123456789012345678901,-0.0,1e999],'c':null}";
    assertUpdate(Line.class, "{'item':'tea'," + unknown, new Line("x"), "{'item':'x'," + unknown);
  }

  @Test
  void ignoredNamesAliasesAndClearedPropertiesAreNotKept() {
    for (String name : List.of("mail", "email")) {
      String stored = "{'%s':'a','fax':1,'credit':1,'phone':2}".formatted(name);
      assertUpdate(Customer.class, stored, new Customer(null, 5), "{'credit':5,'phone':2}");
    }
  }

  @Test
  void anAliasIsNotKeptBecauseAnotherClassLacksItsName() {
    assertUpdate(
        Sale.class,
        "{'buyer':{'mail':'a','credit':1},'line':{'item':'tea','mail':true}}",
        new Sale(new Customer(null, 1), new Line("tea")),
        "{'buyer':{'credit':1},'line':{'item':'tea','mail':true}}");
  }

  @Test
  void anUnknownPropertyBelowAnAliasIsRejected() {
    Sale sale = new Sale(new Customer(null, 2), new Line("tea"));
    assertRejected(Sale.class, "{'buyer':{'credit':1},'row':{'item':'tea','off':1}}", sale, "off");
  }

  @Test
  void ignoreUnknownOnAPropertyHidesNothing() {
    assertUpdate(
        Lenient.class,
        "{'line':{'item':'tea','off':1}}",
        new Lenient(new Line("x")),
        "{'line':{'item':'x','off':1}}");
  }

  @Test
  void theRemovedEntriesOfAMapAreNotKept() {
    assertUpdate(
        Shelf.class,
        "{'lines':{'1':{'item':'tea','2':1},'2':{'item':'rum','2':2}}}",
        new Shelf(Map.of(1, new Line("x"))),
        "{'lines':{'1':{'item':'x','2':1}}}");
    assertUpdate(Open.class, "{'a':1}", new Open(), "{}");
  }

  @Test
  void aComputedPropertyIsNotKept() {
    String stored = "{'cents':-1,'warning':'overdrawn'";
    assertUpdate(Balance.class, stored + "}", new Balance(1), "{'cents':1}");
    assertUpdate(Balance.class, stored + ",'a':1}", new Balance(1), "{'cents':1,'a':1}");
  }

  @Test
  void aComputedPropertyAloneNeverPreventsAnUpdate() {
    String anna = "{'text':'anna','initial':'a'}";
    assertUpdate(Name.class, "{'initial':'?'}", new Name("anna"), anna);
    assertUpdate(
        Names.class,
        "{'names':[%1$s,%1$s]}".formatted(anna),
        new Names(Set.of(new Name("anna"))),
        "{'names':[%s]}".formatted(anna));
  }

  @Test
  void movingAnObjectWithUnknownPropertiesIsRejected() {
    Line tea = new Line("tea");
    assertRejected(
        Shelf.class, "{'lines':{'1':{'item':'tea','off':1}}}", new Shelf(Map.of(2, tea)), "off");
    String cart = "{'open':[{'item':'tea','off':1}],'bought':[{'item':'tea'}]}";
    assertRejected(Cart.class, cart, new Cart(List.of(), List.of(tea, tea)), "off");
    assertUpdate(
        Cart.class,
        cart,
        new Cart(List.of(), List.of(tea)),
        "{'open':[],'bought':[{'item':'tea'}]}");
  }

  @Test
  void aKnownPropertyTakesItsNewFormEvenIfItIsUnchanged() {
    assertUpdate(
        Weight.class,
        "{'amount':5,'unit':'kg','tare':1}",
        new Weight(6_000, "g"),
        "{'amount':6000,'unit':'g','tare':1}");
  }

  @Test
  void anotherClassInheritsNothing() {
    String card = "{'type':'card','number':'%s','network':'visa'}";
    assertUpdate(
        Wallet.class,
        "{'first':%s,'second':%s}".formatted(card.formatted(1), card.formatted(2)),
        new Wallet(new Bank("1"), new Card("3")),
        "{'first':{'type':'bank','number':'1'},'second':%s}".formatted(card.formatted(3)));
  }

  @Test
  void aTypeIdInAnArrayDoesNotPreventAChange() {
    String card = "{'payment':['card',{'number':'%s','network':'visa'}]}";
    assertUpdate(Wrapped.class, card.formatted(1), new Wrapped(new Card("2")), card.formatted(2));
  }

  @Test
  void elementsMayBeAddedReorderedOrAllRemoved() {
    String stored = "{'paid':false,'lines':[{'item':'tea','off':20},{'item':'rum'}]}";
    List<Line> lines = List.of(new Line("rum"), new Line("ale"), new Line("tea"));
    assertUpdate(
        Sorted.class,
        stored,
        new Sorted(true, new TreeSet<>(lines)),
        "{'paid':true,'lines':[{'item':'ale'},{'item':'rum'},{'item':'tea','off':20}]}");
    assertUpdate(Order.class, stored, new Order(true, List.of()), "{'paid':true,'lines':[]}");
  }

  @Test
  void changingAnElementIsRejectedOnlyIfItHasUnknownProperties() {
    String stored = "{'paid':false,'lines':[{'item':'tea','off':20},{'item':'rum'}]}";
    Order changed = new Order(true, List.of(new Line("ale"), new Line("rum")));
    assertRejected(Order.class, stored, changed, "off");
    assertRejected(Order.class, stored, new Order(true, List.of(new Line("ale"))), "off");
    assertUpdate(
        Order.class,
        stored,
        new Order(true, List.of(new Line("ale"), new Line("tea"))),
        "{'paid':true,'lines':[{'item':'ale'},{'item':'tea','off':20}]}");
    assertUpdate(
        Order.class,
        "{'paid':false,'lines':[{'item':'tea'}],'note':1}",
        changed,
        "{'paid':true,'lines':[{'item':'ale'},{'item':'rum'}],'note':1}");
  }

  @Test
  void aRemovedElementTakesOnlyItsOwnUnknownPropertiesWithIt() {
    assertUpdate(
        Order.class,
        "{'paid':false,'lines':[{'item':'tea','off':1},{'item':'ale'},{'item':'rum','off':2}]}",
        new Order(true, List.of(new Line("rum"))),
        "{'paid':true,'lines':[{'item':'rum','off':2}]}");
  }

  @Test
  void removingOneOfTwoElementsThatDifferOnlyInUnknownPropertiesIsRejected() {
    Order order = new Order(false, List.of(new Line("tea")));
    for (String lines :
        List.of("{'item':'tea','off':1},{'item':'tea'}", "{'item':'tea'},{'item':'tea','off':1}")) {
      assertRejected(Order.class, "{'paid':false,'lines':[" + lines + "]}", order, "off");
    }
  }

  @Test
  void removingOneOfSeveralIdenticalElementsKeepsTheOthersWhole() {
    String tea = "{'item':'tea','off':[1]}";
    assertUpdate(
        Order.class,
        "{'paid':false,'lines':[%1$s,{'item':'rum','off':2},%1$s]}".formatted(tea),
        new Order(false, List.of(new Line("rum"), new Line("tea"))),
        "{'paid':false,'lines':[{'item':'rum','off':2},%s]}".formatted(tea));
  }

  @Test
  void elementsThatDifferInANestedUnknownPropertyAreNotIdentical() {
    String parcel = "{'id':1,'weight':{'amount':1,'unit':'g','tare':%d}}";
    assertRejected(
        Truck.class,
        "{'left':false,'parcels':[%s,%s]}".formatted(parcel.formatted(1), parcel.formatted(2)),
        new Truck(false, List.of(new Parcel(1, new Weight(1, "g")))),
        "tare");
  }

  @Test
  @Slow
  void aLongArrayWhoseElementsShareAHashCodeIsUpdated() {
    record Cell(int x, int y, List<String> tags) {
      Cell {
        tags = List.of();
      }
    }
    record Diagonal(List<Cell> cells) {}
    List<Cell> cells =
        IntStream.range(0, 20_000).mapToObj(i -> new Cell(i, 20_000 - i, List.of())).toList();
    List<String> stored =
        cells.stream().map(cell -> "{'x':" + cell.x() + ",'y':" + cell.y() + ",'z':1}").toList();
    // Decoding adds a property, so the stored elements are also matched by their content.
    assertUpdate(
        Diagonal.class,
        "{'cells':[" + String.join(",", stored) + "]}",
        new Diagonal(cells.subList(1, cells.size())),
        "{'cells':["
            + String.join(",", stored.subList(1, stored.size())).replace("'z'", "'tags':[],'z'")
            + "]}");
  }

  @Test
  void removingAnElementIsRejectedIfItMayHaveMovedAndChanged() {
    assertRejected(
        Cart.class,
        "{'open':[{'item':'tea','off':1},{'item':'rum'}],'bought':[]}",
        new Cart(List.of(new Line("rum")), List.of(new Line("paid tea"))),
        "off");
  }

  private static String task(String id, boolean done, String unknown) {
    return "{'id':'%1$s','title':'do %1$s','done':%2$s%3$s}".formatted(id, done, unknown);
  }

  private static Task task(String id, boolean done) {
    return new Task(id, "do " + id, done);
  }

  @Test
  void aChangedObjectCannotMoveWhateverElseTheUpdateRemoves() {
    String noted = task("a", false, ",'note':1");
    String other = task("c", true, "");
    String board = "{'todo':[%s],'recent':[%s],'current':%s,'events':[]}";
    List<Task> moved = List.of(task("a", true));
    for (List<Task> rest : List.of(List.<Task>of(), List.of(task("b", false)))) {
      String todo = rest.isEmpty() ? noted : noted + "," + task("b", false, "");
      Board inList = new Board(rest, moved, null, List.of());
      Board inField = new Board(rest, List.of(), task("a", true), List.of());
      assertRejected(Board.class, board.formatted(todo, other, null), inList, "note");
      assertRejected(Board.class, board.formatted(todo, "", other), inList, "note");
      assertRejected(Board.class, board.formatted(todo, "", null), inField, "note");
      assertRejected(Board.class, board.formatted(todo, "", other), inField, "note");
    }
    Board finished = new Board(List.of(), moved, null, List.of());
    assertRejected(Board.class, board.formatted("", "", noted), finished, "note");
    Tasks closed = new Tasks(Map.of(), Map.of(1, task("a", true)));
    assertRejected(Tasks.class, "{'open':{'1':%s},'closed':{}}".formatted(noted), closed, "note");
  }

  @Test
  void omittedFieldsAndRemovedEntriesDoNotHideAMove() {
    String noted = task("a", false, ",'note':1");
    Task done = task("a", true);
    Desk started = new Desk(List.of(), done, null, null);
    assertRejected(Desk.class, "{'todo':[%s],'idle':'x'}".formatted(noted), started, "note");
    Desk finished = new Desk(List.of(), null, done, null);
    assertRejected(Desk.class, "{'todo':[],'current':%s}".formatted(noted), finished, "note");
    String tasks = "{'open':{'1':%s},'closed':{'2':%s}}".formatted(noted, task("b", true, ""));
    assertRejected(Tasks.class, tasks, new Tasks(Map.of(), Map.of(1, done)), "note");
  }

  @Test
  void anObjectCannotMoveIntoAListWhileANewOneTakesItsPlace() {
    String desk = "{'todo':[],'current':%s}".formatted(task("a", false, ",'note':1"));
    for (Task moved : List.of(task("a", false), task("a", true), task("renamed", true))) {
      assertRejected(
          Desk.class, desk, new Desk(List.of(moved), task("b", false), null, null), "note");
    }
  }

  @Test
  void anObjectCannotSwapPlacesOrDisplaceAnother() {
    String desk =
        "{'todo':[],'current':%s,'last':%s}"
            .formatted(task("a", false, ",'note':1"), task("z", true, ""));
    for (Task moved : List.of(task("a", false), task("a", true))) {
      for (Task next : List.of(task("z", true), task("b", false))) {
        assertRejected(Desk.class, desk, new Desk(List.of(), next, moved, null), "note");
      }
    }
  }

  @Test
  void objectsWithTheSameUnknownPropertiesMaySwapPlaces() {
    String a = task("a", false, ",'note':null");
    String b = task("b", true, ",'note':null");
    String desk = "{'todo':[],'current':%s,'last':%s}";
    assertUpdate(
        Desk.class,
        desk.formatted(a, b),
        new Desk(List.of(), task("b", true), task("a", false), null),
        desk.formatted(b, a));
  }

  @Test
  void severalObjectsOfOneClassMayChangeInTheirPlaces() {
    String lines = "{'lines':{'a':{'item':'%s','off':1},'b':{'item':'%s','off':2}%s}}";
    assertUpdate(
        Catalog.class,
        lines.formatted("tea", "rum", ""),
        new Catalog(
            new TreeMap<>(Map.of("a", new Line("x"), "b", new Line("y"), "c", new Line("z")))),
        lines.formatted("x", "y", ",'c':{'item':'z'}"));
  }

  @Test
  void entriesThatRepeatTheirKeysMayReceiveEachOthersOldValues() {
    String tasks = "{'open':{%s},'closed':{}}";
    String entry = "'%1$d':{'id':'%1$d','title':'%2$s','done':false%3$s}";
    String before = entry.formatted(1, "x", ",'note':1");
    String after = entry.formatted(1, "y", ",'note':1");
    Map<Integer, Task> open =
        new TreeMap<>(Map.of(1, new Task("1", "y", false), 2, new Task("2", "x", false)));
    assertUpdate(
        Tasks.class,
        tasks.formatted(before),
        new Tasks(open, Map.of()),
        tasks.formatted(after + "," + entry.formatted(2, "x", "")));
    assertUpdate(
        Tasks.class,
        tasks.formatted(before + "," + entry.formatted(2, "w", ",'note':2")),
        new Tasks(open, Map.of()),
        tasks.formatted(after + "," + entry.formatted(2, "x", ",'note':2")));
  }

  @Test
  void anEntryMayRepeatItsKeyAsANumber() {
    record Player(int id, int points) {}
    record Game(Map<Integer, Player> players) {}
    String game = "{'players':{'7':{'id':7,'points':%d,'team':1},'8':{'id':8,'points':%d}}}";
    assertUpdate(
        Game.class,
        game.formatted(5, 4),
        new Game(new TreeMap<>(Map.of(7, new Player(7, 6), 8, new Player(8, 5)))),
        game.formatted(6, 5));
  }

  @Test
  void anObjectThatRepeatsItsNameCannotMoveToAnotherMapOrProperty() {
    String entry = "{'1':{'id':'1','title':'%s','done':false%s}}";
    assertRejected(
        Tasks.class,
        "{'open':%s,'closed':%s}"
            .formatted(entry.formatted("x", ",'note':1"), entry.formatted("w", "")),
        new Tasks(Map.of(1, new Task("1", "y", false)), Map.of(1, new Task("1", "x", true))),
        "note");
    assertRejected(
        Desk.class,
        "{'todo':[],'current':%s,'last':%s}"
            .formatted(task("current", false, ",'note':1"), task("last", false, "")),
        new Desk(
            List.of(), new Task("current", "y", false), new Task("last", "do current", true), null),
        "note");
  }

  @Test
  void anEntryOfAMapCannotChangeItsKeyAndItsValue() {
    assertRejected(
        Tasks.class,
        "{'open':{'1':%s},'closed':{}}".formatted(task("a", false, ",'note':1")),
        new Tasks(Map.of(2, task("a", true)), Map.of()),
        "note");
  }

  @Test
  void anObjectCannotBeWrappedOrUnwrapped() {
    String card = "{'type':'card','number':'1','network':'visa'}";
    Bank bank = new Bank("9");
    String wallet = "{'first':%s,'second':{'type':'bank','number':'9'}}".formatted(card);
    for (Card moved : List.of(new Card("1"), new Card("2"))) {
      assertRejected(Payment.class, card, new Blocked(moved), "network");
      assertRejected(Wallet.class, wallet, new Wallet(new Blocked(moved), bank), "network");
      assertRejected(Payment.class, "{'type':'blocked','was':" + card + "}", moved, "network");
    }
  }

  @Test
  void aNodeMayGainAChildOfItsOwnClassButCannotBecomeOne() {
    record Folder(String name, List<Folder> children) {}
    Folder leaf = new Folder("a", List.of());
    String stored = "{'name':'a','children':[%s],'owner':1}";
    assertUpdate(
        Folder.class,
        stored.formatted(""),
        new Folder("a", List.of(new Folder("b", List.of()))),
        stored.formatted("{'name':'b','children':[]}"));
    for (Folder wrapped :
        List.of(
            new Folder("a", List.of(leaf)),
            new Folder("top", List.of(leaf)),
            new Folder("top", List.of(new Folder("renamed", List.of()))))) {
      assertRejected(Folder.class, stored.formatted(""), wrapped, "owner");
    }
  }

  @Test
  void anUpdateThatRemovesAnObjectMayAddAnotherClassAndChangeOtherObjects() {
    String board = "{'todo':[%s],'recent':[],'current':%s,'events':[%s]}";
    assertUpdate(
        Board.class,
        board.formatted(task("a", true, ",'note':1"), task("c", false, ",'note':2"), ""),
        new Board(List.of(), List.of(), task("c", true), List.of(new Event("a"))),
        board.formatted("", task("c", true, ",'note':2"), "{'id':'a'}"));
  }

  @Test
  void aMapMayReplaceAnEntryThatHasUnknownProperties() {
    String tasks = "{'open':{'%d':%s},'closed':{}}";
    assertUpdate(
        Tasks.class,
        tasks.formatted(1, task("a", false, ",'note':1")),
        new Tasks(Map.of(2, task("b", false)), Map.of()),
        tasks.formatted(2, task("b", false, "")));
    assertUpdate(
        Catalog.class,
        "{'lines':{'a':{'item':'tea','off':1}}}",
        new Catalog(Map.of("b", new Line("rum"))),
        "{'lines':{'b':{'item':'rum'}}}");
  }

  @Test
  void elementsThatDecodingConvertsAreRecognizedByTheirOtherProperties() {
    String parcel = "{'id':%d,'weight':{'amount':%d,'unit':'%s'},'to':%1$d}";
    String truck = "{'left':%s,'parcels':[%s,%s]}";
    assertUpdate(
        Truck.class,
        truck.formatted(false, parcel.formatted(1, 1, "kg"), parcel.formatted(2, 1_000, "kg")),
        new Truck(
            true,
            List.of(new Parcel(1, new Weight(1, "kg")), new Parcel(2, new Weight(1_000, "kg")))),
        truck.formatted(
            true, parcel.formatted(1, 1_000, "g"), parcel.formatted(2, 1_000_000, "g")));
    assertRejected(
        Scale.class,
        "{'weights':[{'amount':1,'unit':'kg','tare':1},{'amount':1000,'unit':'kg'}]}",
        new Scale(List.of(new Weight(1, "kg"), new Weight(1_000, "kg"))),
        "tare");
  }

  @Test
  void eachElementOfALongArrayKeepsItsOwnProperty() {
    List<Line> lines = new ArrayList<>();
    List<String> stored = new ArrayList<>();
    for (int i = 0; i < 2_000; i++) {
      lines.add(new Line("item" + i % 1_500));
      stored.add("{'item':'item%d','off':%d}".formatted(i % 1_500, i));
    }
    String order = "{'paid':%s,'lines':[" + String.join(",", stored) + "]}";
    assertUpdate(
        Order.class, order.formatted(false), new Order(true, lines), order.formatted(true));
  }

  @Test
  void aValueThatCannotBeDecodedIsReplaced() {
    for (String stored : List.of("", "{'item\\", "{'item':[],'off':1}", "null")) {
      assertUpdate(Line.class, stored, new Line("x"), "{'item':'x'}");
    }
  }

  @Test
  void anUpdateWithTheStoredNamesDoesNotDecodeTheStoredValue() {
    JsonUpdates<Line> updates =
        new JsonUpdates<>(
            Jackson2Codec.of(JACKSON_2, Line.class),
            null,
            () -> {
              throw new AssertionError("the mapper was copied");
            });
    assertThat(updates.encode(new Line("x"), json("{ 'item' : '\\':{[\\\\' }")))
        .isEqualTo(json("{'item':'x'}"));
  }

  @Test
  void anUpdateThatRemovesAnElementDoesNotCopyTheMapper() {
    Codec<Order> codec = Jackson2Codec.of(JACKSON_2, Order.class);
    AtomicInteger copies = new AtomicInteger();
    JsonUpdates<Order> updates =
        new JsonUpdates<>(
            codec,
            null,
            () -> {
              copies.incrementAndGet();
              return new Jackson2Trees(JACKSON_2, JACKSON_2.constructType(Order.class));
            });
    Order order = new Order(false, List.of(new Line("tea")));
    assertThat(updates.encode(order, json("{'paid':false,'lines':[{'item':'x'},{'item':'y'}]}")))
        .isEqualTo(codec.encode(order));
    assertThat(copies).hasValue(0);
  }

  @Test
  void anUpdateThatAppendsAnElementKeepsUnknownPropertiesInAndAfterTheArray() {
    Order order = new Order(true, List.of(new Line("a]"), new Line("b")));
    assertUpdate(
        Order.class,
        "{'paid':false,'lines':[{'item':'a]','off':1}]}",
        order,
        "{'paid':true,'lines':[{'item':'a]','off':1},{'item':'b'}]}");
    assertUpdate(
        Order.class,
        "{'paid':false,'lines':[{'item':'a]'}],'tip':1}",
        order,
        "{'paid':true,'lines':[{'item':'a]'},{'item':'b'}],'tip':1}");
  }

  @Test
  void anUnknownPropertyIsKeptIfTheUpdateAddsAsManyAsItLacks() {
    assertUpdate(
        Customer.class,
        "{'phone':'1','credit':1}",
        new Customer("a", 1),
        "{'email':'a','credit':1,'phone':'1'}");
  }
}
