package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.it.Eventually;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a complete server leaves on the disk when it is stopped. */
class OrderlyStopIT {
  @TempDir Path directory;

  /** The periodic record is also written while Ratis closes, but usually without an fsync. */
  @Slow
  @Test
  void aStopSyncsTheLastCommitRecord() throws IOException {
    Path events = directory.resolve("events.jfr");
    Path record;
    long earlier;
    try (Recording recording = new Recording();
        Servers servers = new Servers(directory, Servers.members(1))) {
      recording.enable("jdk.FileWrite").withThreshold(Duration.ZERO);
      recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
      recording.start();
      servers.bootstrap(MEMORY);
      record = servers.group(0).resolve("committed");
      try (KvClient kv = servers.client().build()) {
        // A first record, and one with a longer index, are synced in any case.
        for (int i = 0; i < 10; i++) {
          kv.put("key", "value");
        }
        Eventually.until("the index has two digits", () -> Directories.recorded(record) >= 10);
        earlier = Directories.recorded(record);
        kv.put("key", "last");
      }
      servers.stop(0);
      recording.dump(events);
    }

    assertThat(Directories.recorded(record)).isGreaterThan(earlier);
    assertThat(
            RecordingFile.readAllEvents(events).stream()
                .filter(
                    call -> String.valueOf(call.getString("path")).startsWith(record.toString()))
                .sorted(comparing(RecordedEvent::getStartTime))
                .map(call -> call.getEventType().getName()))
        .endsWith("jdk.FileForce");
  }
}
