package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotAccessTest {
  private final List<Fatal.Reason> halts = new ArrayList<>();
  private final SnapshotAccess snapshots =
      new KvStateMachine(
              SnapshotPolicy.DEFAULT,
              StorageConfig.DEFAULT,
              LongSteps.logged(),
              (reason, message, cause) -> halts.add(reason),
              new LogListener() {},
              entry -> {},
              () -> {})
          .snapshots();

  @Test
  void aPartialFileThatALaterTransferHasDeletedHaltsNoServer(@TempDir Path directory)
      throws IOException {
    snapshots.admit(new SnapshotFile(directory.resolve(SnapshotFile.name(1, 9)), 1, 9));

    assertThat(halts).isEmpty();
  }
}
