package io.ratiskv.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.TemporalAccessor;
import java.util.Map;
import java.util.function.Function;

/**
 * The stored form of the times whose offset or region Jackson would drop. Jackson's own features
 * cannot select it, because they also change other types and override the application's patterns.
 */
final class ZonedTimes {
  private static final ZonedDateTime SAMPLE =
      ZonedDateTime.parse("2026-05-01T00:30:00.123456789+02:00[Europe/Berlin]");

  private static final Map<Class<?>, TemporalAccessor> SAMPLES =
      Map.of(ZonedDateTime.class, SAMPLE, OffsetDateTime.class, SAMPLE.toOffsetDateTime());

  private ZonedTimes() {}

  /** Returns the ISO text of a time, with its offset and any region. */
  static String text(TemporalAccessor time) {
    return DateTimeFormatter.ISO_ZONED_DATE_TIME.format(time);
  }

  /**
   * Returns whether {@link #text} replaces a serializer. That requires one of Jackson's own, and a
   * mapper that reads the text back.
   *
   * @param reader converts text to the type, as the mapper does
   */
  static boolean replaces(Object serializer, Class<?> type, Function<String, Object> reader) {
    TemporalAccessor sample = SAMPLES.get(type);
    String origin = serializer.getClass().getName();
    return sample != null
        && (origin.startsWith("com.fasterxml.jackson.") || origin.startsWith("tools.jackson."))
        && sample.equals(JsonForms.attempt(reader, text(sample)));
  }

  /** Returns whether the application has chosen another form than {@link #text}. */
  static boolean isOverriddenBy(JsonFormat.Value format) {
    return format.hasPattern()
        || format.hasTimeZone()
        || (format.hasShape() && format.getShape() != JsonFormat.Shape.STRING)
        || Boolean.FALSE.equals(format.getFeature(JsonFormat.Feature.WRITE_DATES_WITH_ZONE_ID));
  }
}
