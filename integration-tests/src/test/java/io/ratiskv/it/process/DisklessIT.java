package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests servers whose data directory is empty at every start, as in containers without a volume.
 */
@Slow
@ExtendWith(ServerDiagnostics.class)
class DisklessIT {
  @TempDir Path folder;

  @Test
  void aRollingRestartUnderLoadLosesNothing() throws IOException {
    try (KvProcesses servers =
        KvProcesses.start(folder, (id, data) -> diskless(data), Engines.MIXED)) {
      restartEach(servers);
    }
  }

  private static void restartEach(KvProcesses servers) throws IOException {
    try (AppendLoad load = AppendLoad.start(3, servers::asyncClient);
        KvClient reader = servers.client().build()) {
      load.awaitMore(200);
      for (ServerProcess server : servers.all()) {
        server.stop();
        KvProcesses.delete(server.data());
        servers.start(server);
        // Starting a JVM takes long on a busy machine, and is not part of the rejoin.
        Eventually.until(server.id() + " responds", () -> server.status().isPresent());
        // Wait for readiness before stopping the next server, as Kubernetes does.
        Eventually.until(
            server.id() + " is ready",
            () -> server.status().filter(ServerStatus::ready).isPresent());
      }
      load.awaitMore(200);

      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(reader);
      servers.awaitEqualDigests();
      assertThat(servers.unexpectedEnds()).isEmpty();
    }
  }

  private static Placement diskless(Path data) {
    return Placement.plain(data).withArguments(List.of("--auto-rejoin"));
  }
}
