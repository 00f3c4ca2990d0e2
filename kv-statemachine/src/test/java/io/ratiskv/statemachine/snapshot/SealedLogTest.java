package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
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
    assertThat(log.limit(25, NO_LIMIT, NO_LIMIT)).isEqualTo(24);
    assertThat(log.limit(99, NO_LIMIT, NO_LIMIT)).isEqualTo(50);
  }

  @Test
  void aMemberThatIsDownRetainsTheLogOnlyWithinTheLimits() {
    assertThat(log.limit(0, 5_000, 50)).isZero();
    assertThat(log.limit(0, 3_500, 50)).isEqualTo(20);
    assertThat(log.limit(0, 3_500, 10)).isEqualTo(40);
  }

  @Test
  void theLogFromBeforeARestartCountsTowardsBothLimits() {
    SealedLog manyBytes = new SealedLog(0, 900);
    manyBytes.add(1_010, 200);
    SealedLog manyEntries = new SealedLog(0, 0);
    manyEntries.add(1_010, 200);

    assertThat(manyBytes.limit(5, 1_100, 2_000)).isEqualTo(4);
    assertThat(manyEntries.limit(5, 1_000, 500)).isEqualTo(510);
    SealedLog tooLarge = new SealedLog(0, 900);
    tooLarge.add(1_010, 200);
    assertThat(tooLarge.limit(5, 1_000, 2_000)).isEqualTo(1_010);
  }

  @Test
  void aMemberThatNeedsASnapshotAnywayRetainsNoLog() {
    assertThat(SealedLog.slowestUsable(LongStream.of(98, 500, 400), 100)).isEqualTo(400);
    assertThat(SealedLog.slowestUsable(LongStream.of(99, 500, 400), 100)).isEqualTo(99);
  }
}
