package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DirectoryStorage;
import io.ratiskv.statemachine.snapshot.SnapshotFiles;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogPurgeTest {
  private final List<Long> purges = new ArrayList<>();
  private final KvStateMachine machine =
      new KvStateMachine(
          SnapshotPolicy.DEFAULT,
          StorageConfig.DEFAULT,
          LongSteps.logged(),
          (reason, message, cause) -> {
            throw new AssertionError(message, cause);
          },
          new LogListener() {
            @Override
            public void purge(long index) {
              purges.add(index);
            }
          },
          entry -> {},
          () -> {});

  @Test
  void theListenerPurgesTheLogBeforeRatisLearnsOfASnapshot(@TempDir Path root) throws IOException {
    machine.getStateMachineStorage().init(new DirectoryStorage(root));
    List<Long> reported = new ArrayList<>();

    for (long index = 1; index <= SnapshotFiles.KEPT; index++) {
      machine.notifyTermIndexUpdated(1, index);
      var _ = machine.snapshots().request();
      await()
          .pollInSameThread()
          .until(() -> reported.add(machine.takeSnapshot()) && !machine.snapshots().isRequested());
    }
    await().pollInSameThread().until(() -> machine.takeSnapshot() == 1);

    assertThat(reported).containsOnly(-1L);
    assertThat(purges).containsExactly(1L);
  }
}
