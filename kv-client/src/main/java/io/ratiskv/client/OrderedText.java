package io.ratiskv.client;

import io.ratiskv.protocol.Limits;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.LocalDate;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The text of one component of an ordered key, as {@code docs/internals/formats.md} specifies it.
 * Texts sort as their values do, and have no character below {@code %}.
 *
 * @param parser may also accept text that the printer never produces
 */
record OrderedText<T>(Class<T> type, Function<T, String> printer, Function<String, T> parser) {
  private static final char ESCAPE = '%';
  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  /** The largest number of digits that one letter stands for. */
  private static final int DIGITS_PER_LETTER = 25;

  private static final Instant YEAR_0 = Instant.parse("0000-01-01T00:00:00Z");
  private static final Instant YEAR_10000 = Instant.parse("+10000-01-01T00:00:00Z");
  private static final DateTimeFormatter NANOSECONDS =
      new DateTimeFormatterBuilder().appendInstant(9).toFormatter(Locale.ROOT);

  private static final Map<Class<?>, OrderedText<?>> BY_TYPE =
      Stream.<OrderedText<?>>of(
              numbers(Byte.class, Object::toString, Byte::valueOf),
              numbers(Short.class, Object::toString, Short::valueOf),
              numbers(Integer.class, Object::toString, Integer::valueOf),
              numbers(Long.class, Object::toString, Long::valueOf),
              numbers(BigInteger.class, Object::toString, BigInteger::new),
              numbers(BigDecimal.class, OrderedText::plain, BigDecimal::new),
              numbers(Float.class, value -> shortest(value, Float::parseFloat), Float::valueOf),
              numbers(Double.class, value -> shortest(value, Double::parseDouble), Double::valueOf),
              new OrderedText<>(String.class, OrderedText::escape, OrderedText::unescape),
              new OrderedText<>(Instant.class, OrderedText::instant, OrderedText::parseInstant),
              new OrderedText<>(LocalDate.class, OrderedText::date, OrderedText::parseDate),
              new OrderedText<>(UUID.class, Object::toString, UUID::fromString),
              new OrderedText<>(Boolean.class, Object::toString, Boolean::valueOf))
          .collect(Collectors.toUnmodifiableMap(OrderedText::type, text -> text));

  /** Returns the format of a type that is not primitive; null if it has none. */
  static @Nullable OrderedText<?> of(Class<?> type) {
    return BY_TYPE.get(type);
  }

  String print(Object value) {
    return printer.apply(type.cast(value));
  }

  private static <T> OrderedText<T> numbers(
      Class<T> type, Function<T, String> toDecimal, Function<String, T> fromDecimal) {
    return new OrderedText<>(
        type, toDecimal.andThen(OrderedText::number), fromDecimal.compose(OrderedText::decimal));
  }

  /** Prefixes a decimal without an exponent or redundant zeros, so that it sorts by value. */
  static String number(String decimal) {
    if (!Character.isDigit(decimal.charAt(decimal.length() - 1))) {
      return (decimal.equals("-Infinity") ? "=" : "~=") + decimal;
    }
    boolean isNegative = decimal.startsWith("-");
    String magnitude = isNegative ? decimal.substring(1) : decimal;
    int point = magnitude.indexOf('.');
    int exponent = (point < 0 ? magnitude.length() : point) - 1;
    String positive =
        "z".repeat(exponent / DIGITS_PER_LETTER)
            + (char) ('a' + exponent % DIGITS_PER_LETTER)
            + magnitude;
    return isNegative ? mirror(positive) + "=" + decimal : positive;
  }

  /** Reverses the order of letters and of digits. The letters become uppercase, to sort first. */
  private static String mirror(String positive) {
    char[] text = positive.toCharArray();
    for (int i = 0; i < text.length; i++) {
      if (text[i] != '.') {
        text[i] = (char) (text[i] >= 'a' ? 'Z' - (text[i] - 'a') : '9' - (text[i] - '0'));
      }
    }
    return new String(text);
  }

  /** Removes the prefix that {@link #number} has added. */
  private static String decimal(String text) {
    int start = text.indexOf('=') + 1;
    while (start < text.length() && text.charAt(start) >= 'a') {
      start++;
    }
    return text.substring(start);
  }

  private static String plain(BigDecimal value) {
    BigDecimal stripped = value.stripTrailingZeros();
    long digits = Math.max(stripped.scale(), (long) stripped.precision() - stripped.scale());
    if (digits > Limits.MAX_KEY_BYTES) {
      throw new IllegalArgumentException(
          "a number of " + digits + " digits exceeds a key's " + Limits.MAX_KEY_BYTES + " bytes");
    }
    return stripped.toPlainString();
  }

  /** Avoids {@link Double#toString}, whose digits differ between releases of Java. */
  private static String shortest(double value, ToDoubleFunction<String> parser) {
    if (!Double.isFinite(value)) {
      return Double.toString(value);
    }
    if (Double.compare(value, -0.0) == 0) {
      return "-0";
    }
    BigDecimal exact = new BigDecimal(value);
    for (int digits = 1; ; digits++) {
      BigDecimal rounded = exact.round(new MathContext(digits, RoundingMode.HALF_EVEN));
      if (parser.applyAsDouble(rounded.toString()) == value) {
        return plain(rounded);
      }
    }
  }

  private static String escape(String value) {
    StringBuilder text = new StringBuilder(value.length());
    for (int i = 0; i < value.length(); i++) {
      char each = value.charAt(i);
      if (each <= ESCAPE) {
        text.append(ESCAPE).append(HEX.toHexDigits((byte) each));
      } else {
        text.append(each);
      }
    }
    return text.toString();
  }

  private static String unescape(String text) {
    StringBuilder value = new StringBuilder(text.length());
    int done = 0;
    for (int at = text.indexOf(ESCAPE); at >= 0; at = text.indexOf(ESCAPE, done)) {
      value.append(text, done, at).append((char) HexFormat.fromHexDigits(text, at + 1, at + 3));
      done = at + 3;
    }
    return value.append(text, done, text.length()).toString();
  }

  private static String instant(Instant value) {
    return value.isBefore(YEAR_0) || !value.isBefore(YEAR_10000)
        ? distant(value.getEpochSecond(), NANOSECONDS.format(value))
        : NANOSECONDS.format(value);
  }

  private static String date(LocalDate value) {
    return value.getYear() < 0 || value.getYear() > 9999
        ? distant(value.toEpochDay(), value.toString())
        : value.toString();
  }

  /** Prefixes a time outside the years 0 to 9999, where ISO 8601 text does not sort. */
  private static String distant(long sinceEpoch, String iso) {
    return (sinceEpoch < 0 ? "-" : "") + number(Long.toString(sinceEpoch)) + "=" + iso;
  }

  private static Instant parseInstant(String text) {
    return Instant.parse(text.substring(text.lastIndexOf('=') + 1));
  }

  private static LocalDate parseDate(String text) {
    return LocalDate.parse(text.substring(text.lastIndexOf('=') + 1));
  }
}
