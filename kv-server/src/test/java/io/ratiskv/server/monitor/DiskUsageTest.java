package io.ratiskv.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class DiskUsageTest {
  private final AtomicInteger measured = new AtomicInteger();
  private final CountDownLatch hangs = new CountDownLatch(1);
  private final CountDownLatch resume = new CountDownLatch(1);

  /** Simulates a measurement: the second call fails, and the fourth hangs. */
  private DiskUsage.Sizes measure() {
    int time = measured.incrementAndGet();
    if (time == 2) {
      throw new IllegalStateException("a disk that fails once");
    }
    if (time == 4) {
      hangs.countDown();
      try {
        resume.await();
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    }
    return new DiskUsage.Sizes(time, 0, 0, engine(Engine.MEMORY), SnapshotSpace.AMPLE);
  }

  @Test
  @Timeout(30)
  void theLastSizesStayAvailableWhileTheDiskHangs() throws Exception {
    try (DiskUsage disk = new DiskUsage(this::measure, Duration.ofMillis(1))) {
      assertThat(disk.sizes().log()).isPositive();
      hangs.await();
      assertThat(disk.sizes().log()).isEqualTo(3);
      resume.countDown();
      await().until(() -> disk.sizes().log() > 3);
    }
  }

  private static EngineStatus engine(Engine engine) {
    return new EngineStatus(engine, 0, Database.Counters.NONE, 0);
  }

  private static boolean isLow(long free, long capacity, Engine engine) {
    SnapshotSpace snapshots = new SnapshotSpace(free, 0, 0, 100_000);
    return new DiskUsage.Sizes(0, free, capacity, engine(engine), snapshots).isLow();
  }

  @Test
  void anEmptyDiskIsLowBelowFivePercentAnd256MebibytesWithTheRocksdbEngine() {
    assertThat(isLow(49, 1_000, Engine.ROCKSDB)).isTrue();
    assertThat(isLow(50, 1_000, Engine.ROCKSDB)).isFalse();
    assertThat(isLow((256L << 20) - 1, 1L << 40, Engine.ROCKSDB)).isTrue();
    assertThat(isLow(256L << 20, 1L << 40, Engine.ROCKSDB)).isFalse();
    assertThat(isLow(0, 0, Engine.ROCKSDB)).as("a disk of unknown size").isFalse();
  }

  @Test
  void aSmallStoreInMemoryTakesWritesOnALargeDiskThatIsNearlyFull() {
    assertThat(isLow(10 << 20, 1L << 40, Engine.MEMORY)).isFalse();
    assertThat(isLow(1 << 20, 1L << 40, Engine.MEMORY)).isTrue();
  }
}
