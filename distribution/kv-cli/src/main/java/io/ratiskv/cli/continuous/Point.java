package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.DurationConverter;
import io.ratiskv.protocol.TypedText;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A point in the history of a cluster.
 *
 * @param number a version, or a time in milliseconds since 1970
 * @param typed how the user wrote a time; otherwise empty
 */
public record Point(long number, boolean isTime, String typed) {
  private static final DateTimeFormatter SHOWN =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** A plausible Unix time is from this one to {@link #PLAUSIBLE_FUTURE} after the present. */
  private static final Instant PLAUSIBLE_START = Instant.parse("2020-01-01T00:00:00Z");

  private static final Duration PLAUSIBLE_FUTURE = Duration.ofDays(2 * 365);

  public Point(long number, boolean isTime) {
    this(number, isTime, "");
  }

  /** Formats a time in UTC, with milliseconds. */
  public static String format(long millis) {
    return SHOWN.format(Instant.ofEpochMilli(millis));
  }

  /** Returns the following version or millisecond. */
  public Point next() {
    return new Point(number + 1, isTime);
  }

  /** Reports the instant that a typed time stands for, unless it was typed in that form. */
  void explain(Consumer<String> notes) {
    if (!typed.isEmpty() && !typed.equals(toString())) {
      notes.accept("'" + typed + "' means " + this);
    }
  }

  /**
   * Describes how to write this version as a time; null unless it is a plausible Unix time, in
   * seconds or milliseconds.
   */
  @Nullable String unixTimeAdvice() {
    long earliest = PLAUSIBLE_START.toEpochMilli();
    long millis = number < earliest ? number * 1000 : number;
    if (isTime
        || millis < earliest
        || millis > System.currentTimeMillis() + PLAUSIBLE_FUTURE.toMillis()) {
      return null;
    }
    return "for the Unix time %s, write @%s"
        .formatted(
            format(millis), BigDecimal.valueOf(millis, 3).stripTrailingZeros().toPlainString());
  }

  @Override
  public String toString() {
    return isTime ? format(number) : "version " + number;
  }

  /**
   * Parses a version, a time in ISO 8601 with an offset or UTC, the time in the name of a full
   * backup, a Unix time after an at sign, or a duration before the present.
   */
  public static final class Converter implements ITypeConverter<Point> {
    private static final DateTimeFormatter TYPED =
        new DateTimeFormatterBuilder()
            .append(DateTimeFormatter.ISO_LOCAL_DATE_TIME)
            .appendPattern("[ ][XXX][XX][X]")
            .toFormatter(Locale.ROOT)
            .withResolverStyle(ResolverStyle.STRICT);

    @Override
    public Point convert(String typed) {
      String text = TypedText.strip(typed);
      if (text.matches("[0-9]{1,18}")) {
        return new Point(Long.parseLong(text), false);
      }
      try {
        return new Point(millis(text), true, text);
      } catch (DateTimeParseException | ArithmeticException | TypeConversionException e) {
        throw new TypeConversionException(
            ("'%s' is neither a version nor a time with an offset, such as 2026-05-04T14:03+02:00"
                    + " or 2026-05-04T12:03:07Z. Other forms are '2026-05-04 12:03 UTC', 10m for"
                    + " ten minutes ago, and @1777896180 for a Unix time in seconds")
                .formatted(typed));
      }
    }

    private static long millis(String text) {
      // More digits would be milliseconds, which as seconds lie after every write.
      if (text.matches("@[0-9]{1,10}([.,][0-9]{1,9})?")) {
        return new BigDecimal(text.substring(1).replace(',', '.')).movePointRight(3).longValue();
      }
      if (text.matches("[0-9][0-9a-z]*[smhdw]")) {
        return System.currentTimeMillis() - new DurationConverter().convert(text).toMillis();
      }
      // The date command writes a space before the time, and a comma before the fraction.
      String iso =
          text.toUpperCase(Locale.ROOT)
              .replaceFirst("^(.{10}) ", "$1T")
              .replace(',', '.')
              .replaceFirst("( ?\\+00:?00)? ?UTC$", "Z")
              .replaceFirst("^(\\d{4})(\\d\\d)(\\d\\dT\\d\\d)(\\d\\d)(\\d\\d)", "$1-$2-$3:$4:$5");
      return OffsetDateTime.parse(iso, TYPED).toInstant().toEpochMilli();
    }
  }
}
