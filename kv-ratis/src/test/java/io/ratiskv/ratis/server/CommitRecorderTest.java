package io.ratiskv.ratis.server;

import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.CommitRecord;
import io.ratiskv.ratis.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test begins after the first period, with a durable record of entry 10. */
class CommitRecorderTest {
  private static final long SNAPSHOT = 2;

  @TempDir Path root;
  private Path group;
  private CommitRecord record;
  private CommitRecorder recorder;

  @BeforeEach
  void create() throws IOException {
    try (DataDirectory data = DataDirectory.open(root, new ServerIdentity("c", "n1"))) {
      group = data.raft().resolve(data.incarnation().raftGroup().getUuid().toString());
      Files.createDirectory(group);
      record = new CommitRecord(data);
    }
    recorder = new CommitRecorder(record);
    recorder.update(10, SNAPSHOT);
  }

  @AfterEach
  void close() {
    recorder.close();
  }

  @Test
  void aBusyServerWritesTheRecordInEachPeriodAndSyncsItInEveryFourth() throws IOException {
    List<String> calls =
        diskCalls(() -> {
          for (long index = 11; index <= 14; index++) {
            recorder.update(index, SNAPSHOT);
          }
        });

    assertThat(calls)
        .containsExactly(
            "write committed",
            "write committed",
            "write committed",
            "sync committed",
            "write committed");
    assertThat(group.resolve("committed")).content().contains("index=14");
  }

  @Test
  void aServerThatBecomesIdleSyncsItsLastRecordAndThenLeavesTheDiskAlone() throws IOException {
    List<String> calls =
        diskCalls(() -> {
          for (int period = 0; period < 20; period++) {
            recorder.update(11, SNAPSHOT);
          }
        });

    assertThat(calls).containsExactly("write committed", "sync committed");
  }

  @Test
  void theNameOfAnInstalledSnapshotIsDurableBeforeItsIndexIsRecorded() throws IOException {
    assertThat(diskCalls(() -> recorder.update(50, 50))).startsWith("sync directory");
    assertThat(group.resolve("committed")).content().contains("index=50");
  }

  @Test
  void aStopSyncsARecordThatIsCurrentAlready() throws IOException {
    recorder.update(11, SNAPSHOT);

    assertThat(diskCalls(() -> record.raiseTo(11))).containsExactly("sync committed");
  }

  @Test
  void nothingIsRecordedAfterTheClose() {
    recorder.close();
    recorder.update(11, SNAPSHOT);

    assertThat(group.resolve("committed")).content().contains("index=10");
  }

  /** Returns the writes and fsyncs that an action makes in the group's directory, in order. */
  private List<String> diskCalls(Runnable action) throws IOException {
    Path events = root.resolve("events.jfr");
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileWrite").withThreshold(Duration.ZERO);
      recording.enable("jdk.FileForce").withThreshold(Duration.ZERO);
      recording.start();
      action.run();
      recording.dump(events);
    }
    return RecordingFile.readAllEvents(events).stream()
        .filter(event -> String.valueOf(event.getString("path")).startsWith(group.toString()))
        .sorted(comparing(RecordedEvent::getStartTime))
        .map(this::describe)
        .toList();
  }

  private String describe(RecordedEvent event) {
    Path path = Path.of(event.getString("path"));
    return (event.getEventType().getName().equals("jdk.FileForce") ? "sync " : "write ")
        + (path.equals(group) ? "directory" : path.getFileName());
  }
}
