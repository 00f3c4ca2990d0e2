package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.Eventually;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server that has lost an acknowledged write must not help to elect a leader without it. */
@Slow
class DamagedVoterIT {
  private static final String ORDER = "ORDER" + "x".repeat(4000);

  @TempDir Path directory;

  @Test
  void aWriteOfTwoServersSurvivesIfBothCrashAndOneOfThemLosesASectorOfIt() throws IOException {
    try (Servers servers = new Servers(directory, Servers.members(3))) {
      servers.bootstrap(MEMORY, ROCKSDB, MEMORY);
      servers.elect(0);
      servers.kill(2);
      try (KvClient kv = servers.client().build()) {
        kv.put("order", ORDER);
      }
      long index = servers.status(0).raft().commitIndex();
      Path record = servers.group(1).resolve("committed");
      Eventually.until(
          "the follower has recorded the commit", () -> Directories.recorded(record) >= index);
      servers.kill(1);
      servers.kill(0);

      Path segment = Directories.openSegment(servers.group(1));
      byte[] bytes = Files.readAllBytes(segment);
      int sector = (new String(bytes, ISO_8859_1).indexOf(ORDER) / 512 + 2) * 512;
      Arrays.fill(bytes, sector, sector + 512, (byte) 0);
      Files.write(segment, bytes);

      assertThatThrownBy(() -> servers.start(1, ROCKSDB))
          .isInstanceOfSatisfying(
              DataDirectoryException.class, e -> assertThat(e.isDataLost()).isTrue());
      servers.start(2, MEMORY);
      servers.start(0, MEMORY);
      try (KvClient kv = servers.client().build()) {
        assertThat(kv.get("order").valueAsString()).isEqualTo(ORDER);
      }
    }
  }
}
