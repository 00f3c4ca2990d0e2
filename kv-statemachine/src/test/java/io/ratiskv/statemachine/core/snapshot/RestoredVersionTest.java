package io.ratiskv.statemachine.core.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RestoredVersionTest {
  private static final long NOW = Instant.parse("2027-03-01T12:00:00Z").toEpochMilli();

  /** An upper bound on the operations that a cluster executes per second. */
  private static final long OPERATIONS = 3_999_999;

  private static long after(long version, int seconds) throws IOException {
    RestoredVersion restored = RestoredVersion.after(version, NOW + 1_000L * seconds);
    assertThat(restored.followsClock()).isTrue();
    return restored.version();
  }

  @Test
  void aSecondRestoreOfABackupStartsAboveTheVersionsOfTheFirst() throws IOException {
    assertThat(after(17, 1)).isGreaterThan(after(17, 0) + OPERATIONS);
  }

  @Test
  void everyRestoreStartsAboveEarlierRestoresWhicheverBackupItUses() throws IOException {
    long backup = after(17, 0) + 5;
    long first = after(backup, 1);
    long second = after(backup, 2);
    assertThat(first).isGreaterThan(after(17, 0) + OPERATIONS);
    assertThat(second).isGreaterThan(first + OPERATIONS);
    assertThat(after(17, 3)).isGreaterThan(second + OPERATIONS);
  }

  @Test
  void clockBasedRestoreVersionsAreExactlyRepresentableAsDoubles() throws IOException {
    RestoredVersion last =
        RestoredVersion.after(17, Instant.parse("2095-01-01T00:00:00Z").toEpochMilli());
    assertThat(last.followsClock()).isTrue();
    assertThat(last.version()).isLessThan(1L << 53);
  }

  @ParameterizedTest
  @ValueSource(longs = {Long.MIN_VALUE, 0, 1_704_067_200_001L, 4_102_444_800_000L, Long.MAX_VALUE})
  void withAnImplausibleClockVersionsStillExceedThoseOfTheData(long millis) throws IOException {
    assertThat(RestoredVersion.after(17, millis))
        .isEqualTo(new RestoredVersion(17 + (1L << 40), false));
  }

  @Test
  void aRestoreIgnoresAClockThatIsBehindTheDatasVersion() throws IOException {
    long backup = after(17, 60);
    assertThat(RestoredVersion.after(backup, NOW))
        .isEqualTo(new RestoredVersion(backup + (1L << 40), false));
  }

  @Test
  void aVersionThatWouldOverflowIsRejected() {
    assertThatThrownBy(() -> RestoredVersion.after(Long.MAX_VALUE, NOW))
        .hasMessageContaining("must be at most");
  }
}
