package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.Eventually;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests complete servers whose files are deleted or replaced, or lie in an unusual place. */
class DirectoryMishapsIT {
  @TempDir Path directory;

  @Test
  void aLogThatIsDeletedAfterAStopPreventsTheStartAndFailsTheVerification() throws IOException {
    try (Servers servers = new Servers(directory, Servers.members(1))) {
      servers.bootstrap(MEMORY);
      put(servers);
      servers.stop(0);
      Files.delete(Directories.openSegment(servers.group(0)));

      assertStartIsRefused(servers);
      try (OfflineData data = OfflineData.open(servers.data(0), LongSteps.logged())) {
        OfflineData.Contents contents = data.contents();
        assertThatThrownBy(() -> data.checkComplete(contents))
            .hasMessageContaining("Acknowledged writes are missing");
      }
    }
  }

  @Slow
  @Test
  void aServerWhoseDirectoryIsReplacedByAnOlderCopyHaltsAndDoesNotStartWithIt() throws IOException {
    try (Servers servers = new Servers(directory, Servers.members(1))) {
      servers.bootstrap(MEMORY);
      Directories.copy(servers.data(0), directory.resolve("copy"));
      put(servers);
      Files.move(servers.data(0), directory.resolve("moved"));
      Files.move(directory.resolve("copy"), servers.data(0));

      Eventually.until("the server halts", () -> !servers.halts.isEmpty());
      assertThat(servers.halts.get(0))
          .contains("LOG_FAILED", servers.group(0) + " was replaced while the server was running");
      servers.kill(0);
      assertStartIsRefused(servers);
    }
  }

  @Slow
  @Test
  void aFollowerOnAnOlderCopyNamesTheLossUntilANewLeaderRepairsIt() throws IOException {
    // The path has all that a setting, a format string or a pattern would interpret.
    Path unusual = directory.resolve("Acme, Inc ${user.name} 100%s [*]");
    try (Servers servers = new Servers(unusual, Servers.members(3))) {
      servers.bootstrap(ROCKSDB, MEMORY, MEMORY);
      servers.elect(0);
      servers.stop(2);
      Directories.copy(servers.data(2), directory.resolve("copy"));
      Ledger ledger = new Ledger();
      try (KvClient kv = servers.client().build()) {
        servers.outrun(2, ledger, kv);
      }
      servers.start(2, MEMORY);
      servers.awaitAgreement();
      servers.stop(2);
      DurableFiles.deleteTree(servers.data(2));
      Files.move(directory.resolve("copy"), servers.data(2));

      servers.start(2, MEMORY);
      Eventually.eventually(
          "the follower reports the loss",
          () ->
              assertThat(servers.status(2).readiness()).contains("has lost entries", "kv rejoin"));
      servers.elect(1);
      servers.awaitAgreement();
    }
  }

  private static void put(Servers servers) {
    try (KvClient kv = servers.client().build()) {
      kv.put("key", "value");
    }
  }

  private static void assertStartIsRefused(Servers servers) {
    assertThatThrownBy(() -> servers.start(0, MEMORY))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("Acknowledged writes are missing");
  }
}
