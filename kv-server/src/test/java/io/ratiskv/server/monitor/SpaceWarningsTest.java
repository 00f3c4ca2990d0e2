package io.ratiskv.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SpaceWarningsTest {
  private static final long MIB = 1 << 20;

  private final List<String> lines = new ArrayList<>();
  private final SpaceWarnings warnings = new SpaceWarnings(lines::add, 0);

  private static DiskUsage.Sizes disk(long free) {
    EngineStatus engine = new EngineStatus(Engine.MEMORY, 0, Database.Counters.NONE, 0);
    return new DiskUsage.Sizes(
        0, free, 1000 * MIB, engine, new SnapshotSpace(free, 0, 0, 200 * MIB));
  }

  @Test
  void theMemoryEngineWarnsOncePerIntervalWhileItsFilesWouldOutgrowTheDisk() {
    warnings.checkDisk(disk(932 * MIB), 0);
    assertThat(lines).isEmpty();

    warnings.checkDisk(disk(931 * MIB), 0);
    warnings.checkDisk(disk(MIB), 1);

    assertThat(lines).singleElement().asString().contains("931 MiB are free", "about 932 MiB");
  }

  @Test
  void aFullStoreIsLoggedOncePerInterval() {
    warnings.storeIsFull(990, 1000, 0);
    warnings.storeIsFull(990, 1000, SpaceWarnings.INTERVAL_NANOS - 1);
    assertThat(lines).singleElement().asString().contains("990 bytes", "max-data is 1000");

    warnings.storeIsFull(990, 1000, SpaceWarnings.INTERVAL_NANOS);
    assertThat(lines).hasSize(2);
  }
}
