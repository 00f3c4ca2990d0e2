package io.ratiskv.client.internal.engine;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PausesTest {
  private long nanos;
  private long millis;
  private final Pauses pauses = new Pauses(() -> nanos, () -> millis);

  private long pausedSecondsAfter(int monotonicSeconds, int wallSeconds) {
    nanos += SECONDS.toNanos(monotonicSeconds);
    millis += SECONDS.toMillis(wallSeconds);
    return pauses.totalNanos() / SECONDS.toNanos(1);
  }

  @Test
  void aRunningProcessHasNoPausesEvenIfItsTimerIsLate() {
    for (int i = 0; i < 100; i++) {
      assertThat(pausedSecondsAfter(2, 2)).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"8, 8", "0, 8", "8, 0", "-8, 0", "0, -8"})
  void aJumpOfEitherClockCountsOnceAsAPause(int monotonicSeconds, int wallSeconds) {
    assertThat(pausedSecondsAfter(monotonicSeconds, wallSeconds)).isEqualTo(8);
    assertThat(pausedSecondsAfter(1, 1)).isEqualTo(8);
  }
}
