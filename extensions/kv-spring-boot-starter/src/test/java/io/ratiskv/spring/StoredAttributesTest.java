package io.ratiskv.spring;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.Externalizable;
import java.io.IOException;
import java.io.ObjectInput;
import java.io.ObjectInputStream;
import java.io.ObjectOutput;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.GregorianCalendar;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.session.MapSession;

class StoredAttributesTest {
  private static final JavaObjects OBJECTS = new JavaObjects(List.of("io.ratiskv.spring"), null);

  record Line(String item, char unit, short count, double price, boolean isGift)
      implements Serializable {}

  public static final class External implements Externalizable {
    private static final long serialVersionUID = 1;

    public External() {}

    @Override
    public void writeExternal(ObjectOutput out) throws IOException {
      out.write(new byte[2_000]);
      out.writeObject("text");
    }

    @Override
    public void readExternal(ObjectInput in) {}
  }

  /** Omits its field from the stream, against the specification. */
  static final class Irregular implements Serializable {
    private static final long serialVersionUID = 1;
    int number = 7;

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.writeInt(number);
    }

    private void readObject(ObjectInputStream in) throws IOException {
      number = in.readInt();
    }
  }

  /** Omits its fields too, and starts with a reference that is as long as they are. */
  static final class Deceptive implements Serializable {
    private static final long serialVersionUID = 1;
    int number;
    boolean isSet;
    transient String owner = "anna";

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.writeObject(owner);
    }

    private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
      owner = (String) in.readObject();
    }
  }

  /** Writes a reference before its field, whose last five bytes look like a block of data. */
  static final class Late implements Serializable {
    private static final long serialVersionUID = 1;
    long number = 0x77_03_000000L;
    transient String owner = "anna";

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.writeObject(owner);
      out.defaultWriteObject();
    }

    private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
      owner = (String) in.readObject();
      in.defaultReadObject();
    }
  }

  /** Follows the specification, with a field that starts like an end marker. */
  static final class Regular implements Serializable {
    private static final long serialVersionUID = 1;
    int number = 0x78000001;

    private void writeObject(ObjectOutputStream out) throws IOException {
      out.defaultWriteObject();
    }
  }

  static List<Object> values() throws IOException {
    List<Object> cyclic = new ArrayList<>();
    cyclic.add(cyclic);
    List<Object> values = new ArrayList<>(JavaObjectsTest.ordinaryObjects());
    values.addAll(
        List.of(
            "x".repeat(70_000),
            new Line("tea", 'g', (short) 2, 1.5, true),
            new External(),
            new Regular(),
            List.of(new long[][] {{1}, null}, new float[3], new String[] {"a", "a"}, String.class),
            Map.of(DayOfWeek.MONDAY, EnumSet.of(DayOfWeek.MONDAY)),
            new ConcurrentHashMap<>(Map.of(1, new TreeMap<>(Map.of("a", BigDecimal.TEN)))),
            new GregorianCalendar(2020, 1, 1),
            ZonedDateTime.parse("2020-02-01T00:00+01:00[Europe/Paris]"),
            cyclic));
    return values;
  }

  private static byte[] session(Map<String, Object> attributes) {
    MapSession session = new MapSession();
    attributes.forEach(session::setAttribute);
    return OBJECTS.write(session);
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("values")
  void anAttributeKeepsItsBytesAtAnotherPositionInTheStream(Object value) throws IOException {
    byte[] stored = session(Map.of("a", List.of("removed", "text"), "b", value));
    assertThat(SerialNode.parse(stored).toStream()).isEqualTo(stored);

    byte[] next = session(Map.of("b", "lossy", "c", List.of("lossy", "text")));
    MapSession kept = (MapSession) OBJECTS.read(StoredAttributes.keep(Set.of("b"), stored, next));

    assertThat(kept.getAttributeNames()).containsExactlyInAnyOrder("b", "c");
    assertThat(kept.<List<String>>getAttribute("c")).containsExactly("lossy", "text");
    assertThat(OBJECTS.form(kept.getAttribute("b")))
        .isEqualTo(OBJECTS.form(((MapSession) OBJECTS.read(stored)).getAttribute("b")));
  }

  record OrderV1(List<String> cart, Set<String> tags) implements Serializable {}

  record OrderV2(List<String> cart, Set<String> tags, String coupon) implements Serializable {}

  private static byte[] rename(byte[] stream, String from, String to) {
    return new String(stream, ISO_8859_1).replace(from, to).getBytes(ISO_8859_1);
  }

  /** Returns what a request stores if it changes all attributes but the named ones. */
  private static byte[] rewrite(byte[] stored, Set<String> unchanged) {
    return StoredAttributes.keep(unchanged, stored, OBJECTS.write(OBJECTS.read(stored)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"order", "cart", "order,cart"})
  void attributesKeepSharingAnObjectAlthoughDeserializationResizesAHashSet(String unchanged) {
    List<String> cart = new ArrayList<>();
    OrderV1 order = new OrderV1(cart, new HashSet<>(Set.of("gift")));
    byte[] stored = session(Map.of("cart", cart, "order", order));

    MapSession now = (MapSession) OBJECTS.read(rewrite(stored, Set.of(unchanged.split(","))));

    assertThat(now.<OrderV1>getAttribute("order").cart()).isSameAs(now.getAttribute("cart"));
  }

  @Test
  void unchangedAttributesKeepBothASharedObjectAndTheFieldsThatAClassLacks() {
    List<String> cart = new ArrayList<>();
    byte[] stored = session(Map.of("cart", cart, "order", new OrderV2(cart, Set.of(), "TEN")));

    byte[] next = rewrite(rename(stored, "OrderV2", "OrderV1"), Set.of("cart", "order"));

    MapSession now = (MapSession) OBJECTS.read(rename(next, "OrderV1", "OrderV2"));
    assertThat(now.<OrderV2>getAttribute("order").coupon()).isEqualTo("TEN");
    assertThat(now.<OrderV2>getAttribute("order").cart()).isSameAs(now.getAttribute("cart"));
  }

  record CheckoutV1(int step) implements Serializable {}

  record CheckoutV2(int step, List<String> cart) implements Serializable {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void unchangedAttributesKeepSharingAnObjectThroughAFieldThatAClassLacks(boolean isInOrder) {
    List<String> cart = new ArrayList<>();
    OrderV1 order = new OrderV1(isInOrder ? cart : List.of(), Set.of());
    Map<String, Object> all =
        Map.of("cart", cart, "checkout", new CheckoutV2(1, cart), "order", order);

    byte[] next = rewrite(rename(session(all), "CheckoutV2", "CheckoutV1"), all.keySet());

    MapSession now = (MapSession) OBJECTS.read(rename(next, "CheckoutV1", "CheckoutV2"));
    assertThat(now.<CheckoutV2>getAttribute("checkout").cart()).isSameAs(now.getAttribute("cart"));
  }

  @Test
  void aReferenceInPlaceOfOmittedFieldsStillPointsToItsObject() {
    List<Object> value = List.of("ben", "anna", new Deceptive());
    byte[] stored = session(Map.of("a", List.of(), "b", value));
    byte[] next = session(Map.of("a", List.of("new"), "b", value));

    MapSession now = (MapSession) OBJECTS.read(StoredAttributes.keep(Set.of("b"), stored, next));

    assertThat(now.<List<Deceptive>>getAttribute("b").get(2).owner).isEqualTo("anna");
  }

  @Test
  void aReferenceBeforeTheFieldsStillPointsToItsObject() {
    List<Object> value = List.of("ben", "anna", new Late());
    byte[] stored = session(Map.of("a", List.of(), "b", value));
    byte[] next = session(Map.of("a", List.of("new"), "b", value));

    MapSession now = (MapSession) OBJECTS.read(StoredAttributes.keep(Set.of("b"), stored, next));

    assertThat(now.<List<Late>>getAttribute("b").get(2).owner).isEqualTo("anna");
  }

  @Test
  void anEnumConstantStaysReadableIfItsNameNowPrecedesIt() {
    List<Object> value = List.of(DayOfWeek.MONDAY.name(), DayOfWeek.MONDAY);
    byte[] stored = session(Map.of("a", DayOfWeek.MONDAY, "b", value));

    MapSession now =
        (MapSession)
            OBJECTS.read(StoredAttributes.keep(Set.of("b"), stored, session(Map.of("b", "lossy"))));

    assertThat(now.<List<Object>>getAttribute("b")).isEqualTo(value);
  }

  @Test
  void attributesKeepSharingAnObjectAlthoughDeserializationSeparatesEqualStrings() {
    List<String> cart = new ArrayList<>();
    List<Object> order = List.of(cart, DayOfWeek.MONDAY, DayOfWeek.MONDAY.name());
    byte[] stored = session(Map.of("cart", cart, "order", order));

    MapSession now = (MapSession) OBJECTS.read(rewrite(stored, Set.of("order")));

    assertThat(now.<List<Object>>getAttribute("order").get(0)).isSameAs(now.getAttribute("cart"));
  }

  @Test
  void aSessionWithAClassThatViolatesTheStreamFormatIsStillWritten() {
    byte[] stored = session(Map.of("a", new Irregular()));
    byte[] next = session(Map.of("a", new Irregular(), "b", "new"));
    assertThat(StoredAttributes.keep(Set.of("a"), stored, next)).isEqualTo(next);
  }
}
