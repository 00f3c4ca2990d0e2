package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotCapacityTest {
  @Test
  void theHeaderAloneShowsThatASnapshotExceedsTheHeapOrTheDisk(@TempDir Path directory)
      throws IOException {
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    SnapshotWriter.write(SmallState.view(), whole);
    Path file =
        Files.write(
            directory.resolve("partial"), Arrays.copyOf(whole.toByteArray(), whole.size() - 20));
    SnapshotFile partial = new SnapshotFile(file, 1, 1);
    long data = KvState.KEY_OVERHEAD_BYTES + "keyvalue".length();

    partial.checkHeap(data);
    partial.checkSpace(partial.estimateLength());

    assertThatThrownBy(() -> partial.checkHeap(data - 1))
        .hasMessageContaining("but the heap has only");
    assertThatThrownBy(() -> partial.checkSpace(7))
        .hasMessageContaining("the disk has only 7 bytes free");
  }
}
