package io.ratiskv.statemachine.database;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DiskSpaceTest {
  private static final long MIB = 1 << 20;
  private static final long GIB = 1 << 30;

  @Test
  void aSmallDiskIsLowWhileItStillHasSpaceForACompaction() {
    assertThat(new DiskSpace(400 * MIB, GIB, 400 * MIB).isLow()).isFalse();
    assertThat(new DiskSpace(399 * MIB, GIB, 400 * MIB).isLow()).isTrue();
    assertThat(new DiskSpace(399 * MIB, GIB, 400 * MIB).canCompact(300 * MIB)).isTrue();
    assertThat(new DiskSpace(GIB, 10 * GIB, 8 * GIB).isLow()).isFalse();
    assertThat(new DiskSpace(GIB - 1, 10 * GIB, 8 * GIB).isLow()).isTrue();
    assertThat(new DiskSpace(GIB - 1, 10 * GIB, 8 * GIB).canCompact(8 * GIB)).isTrue();
  }

  @Test
  void theReserveOfALargeDiskGrowsWithTheDatabaseUpToFourGibibytes() {
    assertThat(new DiskSpace(257 * MIB, 100 * GIB, 5 << 10).isLow()).isFalse();
    assertThat(new DiskSpace(255 * MIB, 100 * GIB, 5 << 10).isLow()).isTrue();
    assertThat(new DiskSpace(2304 * MIB, 100 * GIB, 4 * GIB).isLow()).isFalse();
    assertThat(new DiskSpace(2303 * MIB, 100 * GIB, 4 * GIB).isLow()).isTrue();
    assertThat(new DiskSpace(4 * GIB, 1000 * GIB, 500 * GIB).isLow()).isFalse();
    assertThat(new DiskSpace(4 * GIB - 1, 1000 * GIB, 500 * GIB).isLow()).isTrue();
  }

  @Test
  void aSmallDiskWithLittleDataReservesFivePercent() {
    assertThat(new DiskSpace(5 * MIB, 100 * MIB, MIB).isLow()).isFalse();
    assertThat(new DiskSpace(5 * MIB - 1, 100 * MIB, MIB).isLow()).isTrue();
  }

  @Test
  void readersMayKeepOneCopyOfTheDataUnlessTheDiskIsLow() {
    assertThat(new DiskSpace(50 * GIB, 100 * GIB, GIB).maxPinnedBytes(GIB))
        .isEqualTo(GIB + 256 * MIB);
    assertThat(new DiskSpace(GIB, 100 * GIB, GIB).maxPinnedBytes(GIB)).isEqualTo(GIB / 2);
  }

  @Test
  void theLogMayTakeHalfOfTheSpaceThatIsOpenToIt() {
    assertThat(new DiskSpace(9 * GIB, 100 * GIB, GIB).maxLogBytes(GIB)).isEqualTo(5 * GIB);
    assertThat(new DiskSpace(4 * GIB, 100 * GIB, GIB).maxLogBytes(6 * GIB)).isEqualTo(5 * GIB);
  }

  @Test
  void theOutputOfARunningCompactionDoesNotMakeADiskLow() {
    assertThat(new DiskSpace(650 * MIB, 2 * GIB, 1200 * MIB, 500 * MIB).isLow()).isFalse();
    assertThat(new DiskSpace(650 * MIB, 2 * GIB, 1200 * MIB, 0).isLow()).isTrue();
  }

  @Test
  void writesSlowDownOnALowDiskAndOverwritesEndOnlyOnAnExhaustedOne() {
    assertThat(new DiskSpace(2 * GIB, 10 * GIB, GIB).maxWriteBytesPerSecond())
        .isEqualTo(Long.MAX_VALUE);
    assertThat(new DiskSpace(400 * MIB, 10 * GIB, GIB).maxWriteBytesPerSecond())
        .isEqualTo(25 * MIB);
    assertThat(new DiskSpace(32 * MIB, 10 * GIB, GIB).isExhaustedBy(GIB)).isFalse();
    assertThat(new DiskSpace(8 * MIB, 10 * GIB, GIB).isExhaustedBy(MIB)).isFalse();
    assertThat(new DiskSpace(31 * MIB, 10 * GIB, GIB).isExhaustedBy(GIB)).isTrue();
    assertThat(new DiskSpace(0, 0, GIB).isExhaustedBy(GIB)).as("a disk of unknown size").isFalse();
  }
}
