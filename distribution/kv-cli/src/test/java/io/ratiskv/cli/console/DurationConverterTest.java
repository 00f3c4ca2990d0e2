package io.ratiskv.cli.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

class DurationConverterTest {
  private final DurationConverter converter = new DurationConverter();

  @Test
  void aDurationHasANumberAndAUnit() {
    assertThat(converter.convert("500ms")).isEqualTo(Duration.ofMillis(500));
    assertThat(converter.convert("10s")).isEqualTo(Duration.ofSeconds(10));
    assertThat(converter.convert("2m")).isEqualTo(Duration.ofMinutes(2));
    assertThat(converter.convert("365d")).isEqualTo(Duration.ofDays(365));
    assertThat(converter.convert("2w")).isEqualTo(Duration.ofDays(14));
    assertThat(converter.convert("1h30m")).isEqualTo(Duration.ofMinutes(90));
    assertThat(converter.convert("\u00A010s\u200B")).isEqualTo(Duration.ofSeconds(10));
  }

  @Test
  void aHugeDurationDoesNotOverflowWhenConvertedToNanoseconds() {
    assertThat(converter.convert("999999999w").toNanos()).isPositive();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "10",
        "s",
        "0s",
        "-1s",
        "1.5s",
        "10 s",
        "10S",
        "9999999999s",
        "1h30",
        "1h 30m"
      })
  void anInvalidDurationIsRejected(String text) {
    assertThatThrownBy(() -> converter.convert(text))
        .isInstanceOf(TypeConversionException.class)
        .hasMessageContaining("'" + text + "'");
  }
}
