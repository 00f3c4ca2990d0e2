package io.ratiskv.server;

import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
@SuppressWarnings("try")
class LogRollTest {
  private final List<Integer> ports = FreePorts.next(2);
  private final String endpoint = "127.0.0.1:" + ports.get(0);

  @TempDir Path directory;

  /** Such a server elects itself while it starts, and its new term begins a new segment. */
  @Test
  void aSingleServerSyncsTheDirectoryAroundTheFirstSegmentAfterARestart() throws IOException {
    Path events = directory.resolve("syncs.jfr");
    startAndWrite();
    try (Recording syncs = new Recording()) {
      syncs.enable("jdk.FileForce").withoutThreshold();
      syncs.start();
      startAndWrite();
      syncs.dump(events);
    }

    assertThat(
            RecordingFile.readAllEvents(events).stream()
                .filter(event -> event.getThread().getJavaName().contains("SegmentedRaftLogWorker"))
                .sorted(comparing(RecordedEvent::getStartTime))
                .map(event -> Path.of(event.getString("path")))
                .filter(path -> path.startsWith(directory))
                .map(path -> path.getFileName().toString().replaceAll("_\\d+", "")))
        .startsWith("current", "log_inprogress", "current");
  }

  private void startAndWrite() throws IOException {
    Member self = Member.of("n1", endpoint, "127.0.0.1:" + ports.get(1));
    ServerConfig config =
        ServerConfig.builder("kv", "n1", List.of(self), directory.resolve("data")).build();
    try (KvServer server = KvServer.start(config, (reason, message, cause) -> {});
        KvClient kv =
            KvClient.builder().endpoints(endpoint).timeout(Duration.ofMinutes(1)).build()) {
      kv.put("key", "value");
    }
  }
}
