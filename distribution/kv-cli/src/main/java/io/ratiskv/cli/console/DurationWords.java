package io.ratiskv.cli.console;

import java.time.Duration;
import java.util.StringJoiner;
import java.util.stream.Stream;

/** Formats a duration in words, such as "1 hour 30 minutes". */
public final class DurationWords {
  private DurationWords() {}

  /** Names the days, hours, minutes and seconds that are not zero. */
  public static String of(Duration duration) {
    StringJoiner words = new StringJoiner(" ").setEmptyValue("less than a second");
    Stream.of(
            Count.of(duration.toDays(), "day"),
            Count.of(duration.toHoursPart(), "hour"),
            Count.of(duration.toMinutesPart(), "minute"),
            Count.of(duration.toSecondsPart(), "second"))
        .filter(part -> !part.startsWith("0"))
        .forEach(words::add);
    return words.toString();
  }
}
