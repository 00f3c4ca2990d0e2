package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BackupHoldTest {
  private static final long NONE = Long.MAX_VALUE;
  private static final long MIB = 1 << 20;

  private final AtomicLong nanos = new AtomicLong();
  private final HeldLog log = new HeldLog();

  @TempDir Path group;

  private BackupHold start() {
    BackupHold hold = new BackupHold(nanos::get);
    hold.restore(group);
    return hold;
  }

  @Test
  void aHoldFollowsTheBackupAndEndsADayAfterItsLastCall() {
    BackupHold hold = start();
    assertThat(hold.neededIndex()).isEqualTo(NONE);

    hold.renew(10);
    hold.renew(20);
    nanos.addAndGet(Duration.ofHours(23).toNanos());
    assertThat(hold.neededIndex()).isEqualTo(20);

    nanos.addAndGet(Duration.ofHours(2).toNanos());
    assertThat(hold.neededIndex()).isEqualTo(NONE);
  }

  @Test
  void aPurgeWaitsForAFollowerOnlyWhileTheNextSnapshotAndIntervalFit() {
    log.snapshotBegun(10, 50 * MIB);
    log.snapshotWritten(150 * MIB, 100 * MIB);
    assertThat(log.canDelayPurge()).isTrue();

    log.snapshotWritten(149 * MIB, 100 * MIB);
    assertThat(log.canDelayPurge()).isFalse();
  }

  @Test
  void aRestartHoldsTheWholeLogOnlyIfABackupRanInTheLastDay() throws IOException {
    start().renew(10);
    assertThat(start().neededIndex()).isZero();

    Files.setLastModifiedTime(
        group.resolve("backup-hold"), FileTime.from(Instant.now().minus(Duration.ofHours(25))));
    assertThat(start().neededIndex()).isEqualTo(NONE);
  }

  /** Takes a snapshot 100 entries and 64 MiB after the last, and returns what may be purged. */
  private long snapshot(int number, long freeBytes, long neededIndex) {
    log.snapshotBegun(100L * number, 64 * MIB);
    log.snapshotWritten(freeBytes, 10 * MIB);
    return log.limit(100L * (number - 1), neededIndex);
  }

  @Test
  void theMemoryEngineKeepsTheLogOfAStoppedBackupOnlyUpToItsLimit() {
    for (int number = 1; number <= 4; number++) {
      assertThat(snapshot(number, 10_000 * MIB, 1)).isZero();
    }
    for (int number = 5; number <= 9; number++) {
      assertThat(snapshot(number, 10_000 * MIB, 1)).isEqualTo(100L * (number - 4));
    }
  }

  @Test
  void theMemoryEngineKeepsNoMoreLogWithoutABackupOrOnASmallDisk() {
    for (int number = 1; number <= 6; number++) {
      boolean hasBackup = number > 3;
      assertThat(snapshot(number, hasBackup ? 200 * MIB : 10_000 * MIB, hasBackup ? 1 : NONE))
          .isEqualTo(100L * (number - 1));
    }
  }

  @Test
  void theLogFromBeforeARestartCountsOnceAndIsGivenUpOneSegmentAtATime() {
    log.reset(
        400, new TreeMap<>(Map.of(101L, 64 * MIB, 201L, 64 * MIB, 301L, 64 * MIB, 401L, 64 * MIB)));

    assertThat(snapshot(5, 10_000 * MIB, 101)).isEqualTo(100);
    assertThat(snapshot(6, 10_000 * MIB, 101)).isEqualTo(200);
  }
}
