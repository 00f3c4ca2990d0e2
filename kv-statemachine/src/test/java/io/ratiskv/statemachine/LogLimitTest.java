package io.ratiskv.statemachine;

import static io.ratiskv.statemachine.snapshot.LogMemory.MAX_ENTRIES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.snapshot.DirectoryStorage;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SnapshotFiles;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How many small entries the log of the memory engine keeps on this JVM's heap. */
class LogLimitTest {
  private static final long STEP = MAX_ENTRIES / 30;

  @TempDir Path root;

  private final SnapshotFiles files = new SnapshotFiles();
  private final LogRetention retention = new LogRetention();
  private final AtomicLong purged = new AtomicLong();
  private SnapshotScheduler scheduler;
  private long applied;

  @AfterEach
  void close() {
    files.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aStalledBackupOrFollowerHoldsAsManyEntriesAsFitAndNoMore(boolean isBackup)
      throws IOException {
    start(SnapshotPolicy.DEFAULT);
    retention.backup().renew(isBackup ? 1 : Long.MAX_VALUE);

    while (applied < 2 * MAX_ENTRIES) {
      retention.hold("n2", () -> isBackup ? Long.MAX_VALUE : 1, () -> true);
      apply(STEP);
      assertThat(applied - purged.get())
          .isBetween(Math.min(applied, MAX_ENTRIES), MAX_ENTRIES + STEP);
    }
  }

  @Test
  void aLongLogIsPurgedAfterItsReplayAsSoonAsTwoSnapshotsCoverIt() throws IOException {
    start(SnapshotPolicy.DEFAULT);

    apply(3 * MAX_ENTRIES);
    assertThat(purged).as("the older snapshot still needs the log").hasValue(0);
    apply(1);
    assertThat(purged).hasValue(3 * MAX_ENTRIES);
    apply(1);
    assertThat(files.getLatestSnapshot().getIndex()).isEqualTo(applied - 1);
  }

  @ParameterizedTest
  @ValueSource(longs = {SnapshotPolicy.NEVER, 2_000_000_000, Long.MAX_VALUE})
  void aThresholdThatAUserHasSetIsNotLowered(long entries) throws IOException {
    start(new SnapshotPolicy(SnapshotPolicy.NEVER, entries));

    apply(2 * MAX_ENTRIES);

    assertThat(files.getLatestSnapshot().getIndex()).isZero();
    assertThat(purged).hasValue(0);
  }

  private void start(SnapshotPolicy policy) throws IOException {
    files.init(new DirectoryStorage(root));
    files.write(KvState.empty().view(1, 0));
    LogLimit limit = new LogLimit(policy.maxLogEntries(), files::coveredIndex, this::purge);
    scheduler =
        new SnapshotScheduler(
            files,
            policy,
            limit,
            new ReentrantLock(),
            KvState::empty,
            () -> TermIndex.valueOf(1, applied));
    scheduler.loaded(files.load().index());
  }

  private void purge(long index) {
    purged.accumulateAndGet(index, Math::max);
  }

  /** Applies entries in one run, and waits for the snapshot that they cause. */
  private void apply(long entries) {
    for (long i = 0; i < entries; i++) {
      scheduler.count(1, 0);
    }
    applied += entries;
    await()
        .atMost(Duration.ofSeconds(40))
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          purge(scheduler.afterEntries(retention));
          return !files.isBeingWritten();
        });
  }
}
