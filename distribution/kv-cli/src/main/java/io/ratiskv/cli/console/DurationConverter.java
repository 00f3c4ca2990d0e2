package io.ratiskv.cli.console;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.TypedText;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Parses a positive duration of one or more parts, such as {@code 500ms}, {@code 1h30m} or {@code
 * 7d}. The result is capped at 36,501 days.
 */
public final class DurationConverter implements ITypeConverter<Duration> {
  private static final Pattern PART = Pattern.compile("\\G(\\d{1,9})(ms|s|m|h|d|w)");
  private static final Map<String, Integer> MILLIS =
      Map.of("ms", 1, "s", 1000, "m", 60_000, "h", 3_600_000, "d", 86_400_000, "w", 604_800_000);

  /** Longer than the maximum TTL, yet short enough that its nanoseconds fit in a {@code long}. */
  private static final Duration LONGEST = Duration.ofDays(36_501);

  @Override
  public Duration convert(String text) {
    String typed = TypedText.strip(text);
    Matcher part = PART.matcher(typed);
    long sum = 0;
    int end = 0;
    while (part.find()) {
      long millis = Long.parseLong(part.group(1)) * requireNonNull(MILLIS.get(part.group(2)));
      sum = Math.min(sum + millis, LONGEST.toMillis());
      end = part.end();
    }
    if (end < typed.length() || sum == 0) {
      throw new TypeConversionException(
          "'" + text + "' is not a positive duration such as 500ms, 10s, 1h30m or 7d");
    }
    return Duration.ofMillis(sum);
  }
}
