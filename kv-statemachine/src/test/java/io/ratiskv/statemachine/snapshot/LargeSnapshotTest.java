package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.Allocation;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Entries;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import io.ratiskv.statemachine.runtime.Writeback;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A large snapshot stalls neither the disk nor the garbage collector. */
class LargeSnapshotTest {
  private static final int VALUE_BYTES = 64 << 10;
  private static final long BYTES = 4 * Writeback.STEP_BYTES;

  @Test
  @Slow
  void aSnapshotReachesTheDiskInSteps(@TempDir Path root) throws IOException {
    SnapshotFiles files = new SnapshotFiles();
    files.init(new DirectoryStorage(root));
    Path events = root.resolve("events.jfr");

    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      files.write(largeView());
      recording.dump(events);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .filteredOn(sync -> sync.getString("path").endsWith(".partial"))
        .hasSizeGreaterThan(2);
  }

  @Test
  void anExportDoesNotCopyTheDataOnTheHeap() throws Exception {
    try (SnapshotExport export = new SnapshotExport(largeView(), () -> {})) {
      long allocated = Allocation.of(() -> export.transferTo(OutputStream.nullOutputStream()));

      assertThat(allocated).isLessThan(BYTES / 4);
    }
  }

  private static SnapshotView largeView() {
    Replica replica = Replica.empty();
    ClientSession client = new ClientSession(replica, Entries.ALICE);
    String value = "v".repeat(VALUE_BYTES);
    for (int key = 0; key < BYTES / VALUE_BYTES; key++) {
      client.send(Entries.put("key" + key, value));
    }
    assertThat(replica.state().bytes()).isGreaterThan(BYTES);
    return replica.state().view(Replica.TERM, replica.index());
  }
}
