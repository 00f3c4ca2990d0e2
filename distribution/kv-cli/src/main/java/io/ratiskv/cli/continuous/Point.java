package io.ratiskv.cli.continuous;

import io.ratiskv.protocol.TypedText;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.DateTimeParseException;
import java.time.format.ResolverStyle;
import java.util.Locale;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * A point in the history of a cluster.
 *
 * @param number a version, or a time in milliseconds since 1970
 */
public record Point(long number, boolean isTime) {
  private static final DateTimeFormatter SHOWN =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  /** Formats a time in UTC, with milliseconds. */
  public static String format(long millis) {
    return SHOWN.format(Instant.ofEpochMilli(millis));
  }

  /** Returns the following version or millisecond. */
  public Point next() {
    return new Point(number + 1, isTime);
  }

  @Override
  public String toString() {
    return isTime ? format(number) : "version " + number;
  }

  /** Parses a version, or a time in ISO 8601 with an offset. */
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
        // The date command writes a space before the time, and a comma before the fraction.
        String iso = text.toUpperCase(Locale.ROOT).replaceFirst("^(.{10}) ", "$1T");
        OffsetDateTime time = OffsetDateTime.parse(iso.replace(',', '.'), TYPED);
        return new Point(time.toInstant().toEpochMilli(), true);
      } catch (DateTimeParseException | ArithmeticException e) {
        throw new TypeConversionException(
            ("'%s' is neither a version nor a time with an offset, such as 2026-05-04T14:03+02:00"
                    + " or 2026-05-04T12:03:07Z")
                .formatted(typed));
      }
    }
  }
}
