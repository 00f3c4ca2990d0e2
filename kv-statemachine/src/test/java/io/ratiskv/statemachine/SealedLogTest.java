package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SealedLogTest {
  private static final long NO_LIMIT = Long.MAX_VALUE;

  private final SealedLog log = new SealedLog(0);

  SealedLogTest() {
    for (int index = 10; index <= 50; index += 10) {
      log.add(index, 1_000);
    }
  }

  @Test
  void theLogIsPurgedUpToTheSlowestMemberButNeverBeyondTheLastSeal() {
    assertThat(log.purgeable(25, NO_LIMIT, NO_LIMIT)).isEqualTo(24);
    assertThat(log.purgeable(99, NO_LIMIT, NO_LIMIT)).isEqualTo(50);
  }

  @Test
  void aMemberThatIsDownRetainsTheLogOnlyWithinTheLimits() {
    assertThat(log.purgeable(0, 5_000, 50)).isNegative();
    assertThat(log.purgeable(0, 3_500, 50)).isEqualTo(20);
    assertThat(log.purgeable(0, 3_500, 10)).isEqualTo(40);
  }
}
