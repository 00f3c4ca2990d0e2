package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SnapshotSpaceTest {
  private static final long MIB = 1 << 20;

  private static SnapshotSpace onOneGibibyte(long log, long snapshots, long next) {
    return new SnapshotSpace(
        (1024 - log - snapshots) * MIB, log * MIB, snapshots * MIB, next * MIB);
  }

  @Test
  void theHeadroomIsTheSameBeforeDuringAndAfterASnapshot() {
    assertThat(onOneGibibyte(200, 400, 200).headroom())
        .isEqualTo(onOneGibibyte(250, 600, 200).headroom())
        .isEqualTo(onOneGibibyte(100, 400, 200).headroom())
        .isEqualTo(92 * MIB);
    assertThat(onOneGibibyte(100, 400, 221).headroom()).isNegative();
  }

  @Test
  void aHeldLogAndTheSnapshotsOfDeletedDataCountAsTaken() {
    assertThat(onOneGibibyte(700, 200, 100).headroom()).isNegative();
    assertThat(onOneGibibyte(0, 1022, 0).headroom()).isNegative();
  }

  @Test
  void aShortDiskShortensTheIntervalToNoLessThanHalfASnapshot() {
    assertThat(onOneGibibyte(0, 0, 0).isSnapshotDue(170 * MIB, 0)).isFalse();
    assertThat(onOneGibibyte(0, 0, 0).isSnapshotDue(171 * MIB, 0)).isTrue();
    assertThat(onOneGibibyte(0, 600, 300).isSnapshotDue(149 * MIB, 0)).isFalse();
    assertThat(onOneGibibyte(0, 600, 300).isSnapshotDue(150 * MIB, 0)).isTrue();
    assertThat(SnapshotSpace.AMPLE.isSnapshotDue(1L << 50, 1L << 50)).isFalse();
  }

  @Test
  void deletedDataCausesASnapshotOnlyOnANearlyFullDisk() {
    assertThat(onOneGibibyte(0, 1022, 0).isSnapshotDue(100, 500 * MIB)).isTrue();
    assertThat(onOneGibibyte(0, 1022, 0).isSnapshotDue(100, 0)).isFalse();
    assertThat(onOneGibibyte(0, 800, 0).isSnapshotDue(100, 400 * MIB)).isFalse();
  }
}
