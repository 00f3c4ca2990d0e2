package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Tests servers that are killed with {@code kill -9}. */
@Slow
@ExtendWith(ServerDiagnostics.class)
class ProcessesIT {
  @TempDir Path folder;

  private KvProcesses servers;

  @BeforeEach
  void start() throws IOException {
    servers = KvProcesses.start(folder);
  }

  @AfterEach
  void stop() {
    servers.close();
  }

  @Test
  void noAcknowledgedWriteIsLostWhenServersAreKilled() throws IOException {
    try (AppendLoad load = AppendLoad.start(4, servers::asyncClient);
        AsyncKvClient reader = servers.asyncClient();
        KvClient kv = clientOf(servers.leader())) {
      load.awaitMore(500);

      // Kill the leader under load, and restart it.
      ServerProcess leader = servers.leader();
      leader.kill();
      load.awaitMore(300);
      servers.start(leader);
      load.awaitMore(300);

      // Do the same with a follower.
      ServerProcess follower = servers.follower();
      follower.kill();
      load.awaitMore(200);
      servers.start(follower);
      load.awaitMore(200);

      // Kill all servers simultaneously, with writes in flight.
      servers.all().forEach(ServerProcess::sendKill);
      servers.all().forEach(ServerProcess::kill);
      for (ServerProcess server : servers.all()) {
        servers.start(server);
      }
      load.awaitMore(300);

      // All acknowledged writes are there.
      load.stop();
      assertThat(load.failures()).isEmpty();
      assertThat(reader.get("shared").join().found()).isTrue();
      load.verify(kv);
      servers.awaitEqualDigests();
      assertThat(servers.unexpectedEnds()).isEmpty();
    }
  }

  @Test
  void aLogEntryTornByACrashIsRemovedAndReplaced() throws IOException {
    try (AppendLoad load = AppendLoad.start(2, servers::asyncClient);
        KvClient kv = clientOf(servers.leader())) {
      load.awaitMore(200);
      load.stop();
      servers.awaitEqualDigests();

      // Kill all servers, and simulate a torn write of one server's last log entry.
      servers.all().forEach(ServerProcess::kill);
      ServerProcess torn = servers.get("n2");
      long zeroed = zeroTail(KvProcesses.newest(torn, "log_inprogress_").orElseThrow().toFile(), 6);
      assertThat(zeroed).isPositive();
      // A real tear precedes the record of its entry.
      Files.deleteIfExists(
          KvProcesses.newest(torn, "log-checked").orElseThrow().resolveSibling("committed"));
      for (ServerProcess server : servers.all()) {
        servers.start(server);
      }

      // The server reports the torn entry, starts, and gets the entry from the others.
      Eventually.until(
          "the server reports the torn entry",
          () -> torn.output().contains("is incomplete after a crash"));
      servers.awaitEqualDigests();
      load.verify(kv);
    }
  }

  private static KvClient clientOf(ServerProcess server) {
    return KvClient.builder().endpoints(server.endpoint()).timeout(Eventually.TIMEOUT).build();
  }

  /**
   * Overwrites the bytes just before the file's trailing zeros with zeros.
   *
   * @return the offset of the first overwritten byte
   */
  private static long zeroTail(File file, int bytes) throws IOException {
    try (RandomAccessFile access = new RandomAccessFile(file, "rw")) {
      long end = access.length();
      do {
        end--;
        access.seek(end);
      } while (end > 0 && access.read() == 0);
      long from = end + 1 - bytes;
      access.seek(from);
      access.write(new byte[bytes]);
      return from;
    }
  }
}
