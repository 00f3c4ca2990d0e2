package io.ratiskv.ratis.server.log;

import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.server.RaftServers;
import io.ratiskv.ratis.server.ScriptedLeader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Each test begins with three entries of term 1. The JDK's flight recorder lists the calls of
 * {@code FileChannel.force}.
 */
class DirectorySyncsTest extends ScriptedLeader {
  @TempDir Path scratch;
  private Path log;

  @BeforeEach
  void appendEntries() throws Exception {
    start(true);
    log = n1().getRaftStorage().getStorageDir().getCurrentDir().toPath();
    send(entries(1, 0, 3));
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    new DirectorySyncs(n1()).attach();
  }

  @Test
  void aRollSyncsTheDirectoryBeforeAndAfterItCreatesTheNextSegment() throws Exception {
    try (Recording syncs = recordSyncs()) {
      appendInTerm2(3);
      assertThat(reply()).isEqualTo(AppendResult.SUCCESS);

      assertThat(syncsOfTheLog(syncs))
          .containsExactly("current", "log_inprogress_3", "current", "log_inprogress_3");
    }
  }

  @Test
  void aTruncationSyncsTheDirectoryBeforeItCompletes() throws Exception {
    try (Recording syncs = recordSyncs()) {
      n1().getRaftLog().truncate(1).get();

      assertThat(syncsOfTheLog(syncs)).containsExactly("current");
    }
  }

  @Test
  void anInstalledSnapshotIsDurableBeforeTheLogThatItReplacesIsDeleted() throws Exception {
    try (Recording syncs = recordSyncs()) {
      var _ = install(true);
      assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);
      await().until(() -> log.toFile().list((in, name) -> name.startsWith("log_")).length == 0);

      assertThat(syncsOfTheLog(syncs)).containsExactly(log.getParent().getFileName().toString());
    }
  }

  @Test
  void aFailedSyncStopsTheLogBeforeItCreatesTheNextSegment() throws Exception {
    Path moved = log.resolveSibling("moved");
    List<String> tasks = new CopyOnWriteArrayList<>();
    LogTasks worker = new LogTasks(n1().getRaftLog());
    // The sync then fails to open the directory.
    worker.around(LogTasks.Kind.FINALIZE, () -> {}, () -> log.toFile().renameTo(moved.toFile()));
    worker.around(LogTasks.Kind.START, () -> {}, () -> tasks.add("started"));

    appendInTerm2(3);

    await().until(() -> RaftServers.hasLogFailed(n1()));
    assertThat(worker.isRunning()).isFalse();
    Files.move(moved, log);
    assertThat(tasks).isEmpty();
    assertThat(n1().getRaftLog().getFlushIndex()).isEqualTo(2);
  }

  @Test
  void aFailedSyncAfterAnInstallStopsTheLog() throws Exception {
    Path moved = Files.move(log.getParent(), log.getParent().resolveSibling("moved"));

    assertThatThrownBy(new DirectorySyncs(n1())::afterInstall).isInstanceOf(IOException.class);

    Files.move(moved, log.getParent());
    assertThat(RaftServers.hasLogFailed(n1())).isTrue();
  }

  private void appendInTerm2(int index) {
    send(entries(2, index, 1).setPreviousLog(TermIndex.valueOf(1, index - 1).toProto()));
  }

  private static Recording recordSyncs() {
    Recording recording = new Recording();
    recording.enable("jdk.FileForce").withoutThreshold();
    recording.start();
    return recording;
  }

  /** Stops the recording, and returns the names of what the log's thread has synced, in order. */
  private List<String> syncsOfTheLog(Recording recording) throws IOException {
    Path events = scratch.resolve("syncs.jfr");
    recording.stop();
    recording.dump(events);
    return RecordingFile.readAllEvents(events).stream()
        .filter(event -> event.getThread().getJavaName().contains("SegmentedRaftLogWorker"))
        .sorted(comparing(RecordedEvent::getStartTime))
        .map(event -> Path.of(event.getString("path")))
        .filter(path -> path.startsWith(log.getParent()))
        .map(path -> path.getFileName().toString())
        .toList();
  }
}
