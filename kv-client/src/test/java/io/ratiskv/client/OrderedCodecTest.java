package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingDouble;
import static java.util.Comparator.naturalOrder;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.testing.TestSeed;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.time.LocalDate;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OrderedCodecTest {
  private static final Comparator<String> BY_CODE_POINT =
      comparing(text -> text.codePoints().toArray(), Arrays::compare);

  record Name(String last, String first) {}

  record Row(double score, Name name, long id) {}

  record Chain(long id, Chain next) {}

  record Tagged(List<String> tags) {}

  record Empty() {}

  private final long seed = TestSeed.next();
  private final Random random = new Random(seed);

  @Test
  void integersSortByValue() {
    check(long.class, naturalOrder(), this::anyLong);
    check(Integer.class, naturalOrder(), () -> (int) anyLong());
    check(Short.class, naturalOrder(), () -> (short) anyLong());
    check(Byte.class, naturalOrder(), () -> (byte) anyLong());
    check(BigInteger.class, naturalOrder(), () -> BigInteger.valueOf(anyLong()).pow(oneOf(1, 3)));
  }

  @Test
  void fractionsSortByValue() {
    check(Double.class, naturalOrder(), this::anyDouble);
    check(Float.class, naturalOrder(), () -> (float) anyDouble());
    check(
        BigDecimal.class,
        naturalOrder(),
        () -> BigDecimal.valueOf(anyLong(), random.nextInt(-40, 40)));
  }

  @Test
  void timesSortByValueInEveryYear() {
    check(Instant.class, naturalOrder(), this::anyInstant);
    check(
        LocalDate.class,
        naturalOrder(),
        () ->
            oneOf(
                LocalDate.MIN,
                LocalDate.MAX,
                LocalDate.of(oneOf(0, 10_000), 1, 1).plusDays(oneOf(-1, 0, (int) anyLong()))));
  }

  @Test
  void stringsUuidsAndBooleansSortAsTheirCodePoints() {
    check(String.class, BY_CODE_POINT, this::anyString);
    check(UUID.class, comparing(UUID::toString), () -> new UUID(anyLong(), anyLong()));
    check(boolean.class, naturalOrder(), random::nextBoolean);
  }

  @Test
  void recordsSortByComponentAndNoComponentRunsIntoTheNext() {
    Comparator<Name> byName =
        comparing(Name::last, BY_CODE_POINT).thenComparing(Name::first, BY_CODE_POINT);
    Supplier<Name> names = () -> new Name(anyString(), anyString());
    check(Name.class, byName, names);
    check(
        Row.class,
        comparingDouble(Row::score).thenComparing(Row::name, byName).thenComparingLong(Row::id),
        () -> new Row(oneOf(-1, 1) * oneOf(0.0, 1.0, 1.5, 1.55, 15.0), names.get(), anyLong()));
  }

  @Test
  void keysHaveTheSpecifiedText() {
    assertText(
        Row.class, new Row(-42.5, new Name("de Vries", "#1"), 7), "Y57.4=-42.5#de%20Vries#%231#a7");
    assertText(Long.class, 0L, "a0");
    assertText(Long.class, -42L, "Y57=-42");
    assertText(Double.class, Double.valueOf("2e23"), "x2" + "0".repeat(23));
    assertText(Double.class, 1e25, "za1" + "0".repeat(25));
    assertText(Double.class, -0.0, "Z9=-0");
    assertText(Double.class, Double.NEGATIVE_INFINITY, "=-Infinity");
    assertText(Double.class, Double.NaN, "~=NaN");
    assertText(Float.class, 0.1f, "a0.1");
    assertText(BigDecimal.class, new BigDecimal("42.50"), "b42.5");
    assertText(Instant.class, Instant.EPOCH, "1970-01-01T00:00:00.000000000Z");
    assertText(LocalDate.class, LocalDate.of(10_000, 1, 1), "g2932897=+10000-01-01");
  }

  @Test
  void anyOtherSpellingOfAKeyIsADecodingError() {
    for (String text : List.of("", "42", "a42", "c042", "b42#", "b+4", "Y56=-42", "Z9=-0")) {
      assertUndecodable(Long.class, text.getBytes(UTF_8));
    }
    for (String text : List.of("a", "a#b#c", "a b#c", "%41#c", "%2#c", "%0a#c")) {
      assertUndecodable(Name.class, text.getBytes(UTF_8));
    }
    assertUndecodable(String.class, new byte[] {-1});
    assertUndecodable(BigDecimal.class, "a1E999999999".getBytes(UTF_8));
  }

  @Test
  void aTypeOrValueWithoutAnOrderIsRejectedByName() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Codec.ordered(Tagged.class))
        .withMessageContainingAll("Tagged.tags", "java.util.List");
    assertThatIllegalArgumentException().isThrownBy(() -> Codec.ordered(Chain.class));
    assertThatIllegalArgumentException().isThrownBy(() -> Codec.ordered(Empty.class));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Codec.ordered(Row.class).encode(new Row(1, new Name("a", null), 1)))
        .withMessageContaining("Row.name.first");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Codec.ordered(Name.class).encode(new Name("\ud800", "\udc00")));
  }

  private static <T> void assertText(Class<T> type, T value, String text) {
    assertThat(Codec.ordered(type).encode(value)).asString(UTF_8).isEqualTo(text);
  }

  private static void assertUndecodable(Class<?> type, byte[] bytes) {
    assertThatThrownBy(() -> Codec.ordered(type).decode(bytes, "key"))
        .isInstanceOf(DecodingException.class);
  }

  /** Compares the neighbours in a sorted sample, which implies the order of all its pairs. */
  private <T> void check(Class<T> type, Comparator<T> order, Supplier<T> values) {
    Codec<T> codec = Codec.ordered(type);
    List<T> sorted = Stream.generate(values).limit(TestSeed.trials(10_000)).sorted(order).toList();
    T previous = sorted.get(0);
    for (T value : sorted) {
      byte[] bytes = codec.encode(value);
      assertThat(codec.decode(bytes)).as("seed %d", seed).usingComparator(order).isEqualTo(value);
      assertThat(Integer.signum(Arrays.compareUnsigned(codec.encode(previous), bytes)))
          .as("%s and %s, seed %d", previous, value, seed)
          .isEqualTo(Integer.signum(order.compare(previous, value)));
      previous = value;
    }
  }

  private long anyLong() {
    long power = oneOf(-1, 1) * BigInteger.TEN.pow(random.nextInt(19)).longValue();
    return oneOf(power, random.nextLong() >> random.nextInt(64), oneOf(0L, Long.MAX_VALUE))
        + oneOf(-1, 0, 1);
  }

  private double anyDouble() {
    double special = oneOf(0.0, Double.NaN, Double.POSITIVE_INFINITY);
    double value = oneOf(special, anyLong() / 100.0, Double.longBitsToDouble(random.nextLong()));
    return oneOf(-1, 1) * oneOf(value, Math.nextUp(value), Math.nextDown(value));
  }

  private Instant anyInstant() {
    Instant edge = Instant.parse(oneOf("-10000", "0000", "1970", "+10000") + "-01-01T00:00:00Z");
    return oneOf(
        oneOf(Instant.MIN, Instant.MAX), edge.plusNanos(anyLong()), edge.plusMillis(anyLong()));
  }

  private String anyString() {
    return Stream.generate(
            () -> oneOf("\0", "\n", " ", "#", "$", "%", "&", "23", "/", "a", "é", "\uffff", "😀"))
        .limit(random.nextInt(4))
        .collect(Collectors.joining());
  }

  @SafeVarargs
  private <T> T oneOf(T... values) {
    return values[random.nextInt(values.length)];
  }
}
