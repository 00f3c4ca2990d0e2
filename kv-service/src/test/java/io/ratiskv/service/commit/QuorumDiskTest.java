package io.ratiskv.service.commit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.database.DiskSpace;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuorumDiskTest {
  private static final QuorumDisk LEADER = disk("leader", 500);
  private static final QuorumDisk AMPLE = disk("ample", 400);
  private static final QuorumDisk LOW = disk("low", 20);
  private static final QuorumDisk FULL = disk("full", 1);

  private static QuorumDisk disk(String server, long free) {
    return new QuorumDisk(server, false, new DiskSpace(free, 1000, 100));
  }

  @Test
  void aFullDiskCountsOnlyIfEveryRespondingQuorumHasOne() {
    assertThat(QuorumDisk.limiting(LEADER, List.of(FULL, AMPLE), 1)).isEqualTo(LEADER);
    assertThat(QuorumDisk.limiting(LEADER, List.of(FULL, LOW), 1)).isEqualTo(LOW);
    assertThat(QuorumDisk.limiting(LEADER, List.of(FULL), 1)).isEqualTo(FULL);
    assertThat(QuorumDisk.limiting(LEADER, List.of(FULL, AMPLE, LOW, AMPLE), 2)).isEqualTo(LEADER);
    assertThat(QuorumDisk.limiting(LEADER, List.of(FULL, AMPLE, LOW, FULL), 2)).isEqualTo(LOW);
  }

  @Test
  void theMemoryEngineSlowsWritesAsItsHeadroomShrinksAndThenStopsGrowth() {
    QuorumDisk tight = new QuorumDisk("tight", false, new DiskSpace(1 << 30, 0, 0, 0, 800 << 20));
    QuorumDisk outgrown = new QuorumDisk("outgrown", false, new DiskSpace(1 << 30, 0, 0, 0, -1));

    assertThat(QuorumDisk.limiting(LEADER, List.of(tight, AMPLE), 1)).isEqualTo(LEADER);
    assertThat(QuorumDisk.limiting(LEADER, List.of(outgrown, tight), 1)).isEqualTo(tight);
    assertThat(tight.space().isLow()).isFalse();
    assertThat(tight.space().maxWriteBytesPerSecond()).isEqualTo(100 << 20);
    assertThat(outgrown.space().isLow()).isTrue();
  }

  @Test
  void theLeadersDiskAlwaysCounts() {
    assertThat(QuorumDisk.limiting(LOW, List.of(AMPLE, AMPLE), 1)).isEqualTo(LOW);
  }

  @Test
  void aDiskOfUnknownSizeHasSpace() {
    QuorumDisk unknown = new QuorumDisk("older", false, new DiskSpace(0, 0, 0));
    assertThat(QuorumDisk.limiting(LEADER, List.of(FULL, unknown), 1)).isEqualTo(LEADER);
  }
}
