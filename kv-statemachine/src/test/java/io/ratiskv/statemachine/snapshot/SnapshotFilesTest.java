package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SnapshotFilesTest {
  private static final long TERM = 3;

  @TempDir Path root;

  private final KvState state = KvState.empty();
  private SnapshotFiles files = new SnapshotFiles();

  @BeforeEach
  void initialize() throws IOException {
    files = new SnapshotFiles();
    files.init(new DirectoryStorage(root));
  }

  @Test
  void aNewServerStartsWithoutASnapshot() throws IOException {
    assertThat(files.load()).isNull();
    assertThat(files.getLatestSnapshot()).isNull();
  }

  @Test
  void aSnapshotIsLoadedAfterARestart() throws IOException {
    snapshotAt(10);
    log("log_inprogress_0");

    initialize();
    SnapshotReader.Loaded loaded = files.load();

    assertThat(loaded).isNotNull();
    assertThat(loaded.index()).isEqualTo(10);
    assertThat(loaded.term()).isEqualTo(TERM);
    assertThat(loaded.state().digest()).isEqualTo(state.digest());
    assertThat(files.getLatestSnapshot().getIndex()).isEqualTo(10);
  }

  @Test
  void twoSnapshotsAndTheLogSinceTheOlderOneAreKept() throws IOException {
    snapshotAt(10);
    assertThat(files.prune()).as("with one, the whole log is kept").isEqualTo(-1);
    snapshotAt(20);
    snapshotAt(30);

    assertThat(files.prune()).isEqualTo(20);
    assertThat(names()).containsExactly("snapshot.3_20", "snapshot.3_30");
  }

  @Test
  void anOldSnapshotIsDurablyDeletedBeforeTheLogAfterItMayBePurged() throws IOException {
    snapshotAt(10);
    snapshotAt(20);
    snapshotAt(30);
    Path events = root.resolve("syncs.jfr");

    try (Recording syncs = new Recording()) {
      syncs.enable("jdk.FileForce").withoutThreshold();
      syncs.start();
      assertThat(files.prune()).isEqualTo(20);
      syncs.stop();
      syncs.dump(events);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .extracting(event -> event.getString("path"))
        .contains(root.resolve("sm").toString());
  }

  @Test
  void aReceivedSnapshotAndItsDirectoryAreSyncedBeforeRatisRenamesThatDirectory()
      throws IOException {
    Path transfer = Files.createDirectories(root.resolve("tmp/snapshot-1"));
    Path received = Files.createFile(transfer.resolve("snapshot.3_10"));
    Path events = root.resolve("syncs.jfr");

    try (Recording syncs = new Recording()) {
      syncs.enable("jdk.FileForce").withoutThreshold();
      syncs.start();
      files.forceReceived();
      syncs.stop();
      syncs.dump(events);
    }

    assertThat(RecordingFile.readAllEvents(events))
        .extracting(event -> event.getString("path"))
        .contains(received.toString(), transfer.toString());
  }

  @Test
  void theOlderSnapshotIsDeletedEarlyOnlyIfThatLetsTheNextOneFit() throws IOException {
    snapshotAt(10);
    snapshotAt(20);

    files.makeRoom(800, 900);
    assertThatThrownBy(() -> files.makeRoom(800_000, 899))
        .hasMessageContainingAll("900000 bytes", "899 bytes free");
    assertThat(names()).containsExactly("snapshot.3_10", "snapshot.3_20");

    files.makeRoom(800, 899);
    assertThatThrownBy(() -> files.makeRoom(800, 899)).isInstanceOf(IOException.class);
    assertThat(names()).containsExactly("snapshot.3_20");
  }

  @Test
  void theOlderSnapshotIsLoadedIfTheNewestIsCorrupt() throws IOException {
    snapshotAt(10);
    snapshotAt(20);
    log("log_11-25");
    flipAByteOf("snapshot.3_20");

    initialize();
    SnapshotReader.Loaded loaded = files.load();

    assertThat(loaded).isNotNull();
    assertThat(loaded.index()).isEqualTo(10);
    assertThat(names()).containsExactly("snapshot.3_10", "snapshot.3_20.corrupt");
  }

  @Test
  void theOlderSnapshotIsNotLoadedIfTheLogStartsAfterIt() throws IOException {
    snapshotAt(10);
    snapshotAt(20);
    log("log_inprogress_15");
    flipAByteOf("snapshot.3_20");

    initialize();

    assertThatThrownBy(files::load)
        .isInstanceOf(DamagedSnapshotsException.class)
        .hasMessageContaining("snapshot.3_20, offset ")
        .hasMessageContaining("begins at index 15")
        .hasMessageContaining("Nothing was changed");
    assertThat(names()).containsExactly("snapshot.3_10", "snapshot.3_20");
  }

  @Test
  void theOlderSnapshotIsNotLoadedIfThereIsNoLog() throws IOException {
    snapshotAt(10);
    snapshotAt(20);
    flipAByteOf("snapshot.3_20");

    initialize();

    assertThatThrownBy(files::load).hasMessageContaining("is empty");
  }

  @Test
  void aServerDoesNotStartIfTheSnapshotBeforeItsLogIsMissing() throws IOException {
    log("log_inprogress_15");

    assertThatThrownBy(files::load).hasMessageContaining("begins at index 15");
  }

  @Test
  void aSnapshotWhoseFileNameHasAnotherIndexIsRejected() throws IOException {
    snapshotAt(10);
    Files.move(root.resolve("sm/snapshot.3_10"), root.resolve("sm/snapshot.3_11"));

    assertThatThrownBy(files::load).hasMessageContaining("as in the file's name");
  }

  @Test
  void aSnapshotHalfWrittenBeforeACrashIsIgnored() throws IOException {
    Files.writeString(root.resolve("tmp/snapshot.3_10.partial"), "half");

    initialize();

    assertThat(files.load()).isNull();
    assertThat(root.resolve("tmp")).isEmptyDirectory();
  }

  @Test
  void anInstalledSnapshotIsLoadedAndItsMd5FileDeleted() throws IOException {
    snapshotAt(10);
    Files.writeString(root.resolve("sm/snapshot.3_10.md5"), "left by Ratis");

    assertThat(files.loadInstalled().index()).isEqualTo(10);
    files.prune();

    assertThat(names()).containsExactly("snapshot.3_10");
  }

  @Test
  void aCorruptInstalledSnapshotIsRejected() throws IOException {
    snapshotAt(10);
    flipAByteOf("snapshot.3_10");

    assertThatThrownBy(files::loadInstalled).hasMessageContaining("snapshot.3_10, offset ");
    assertThat(files.getLatestSnapshot()).isNull();
  }

  @Test
  void theOldSnapshotDirectoryIsRestoredAfterACrashDuringAnInstall() throws IOException {
    snapshotAt(10);
    log("log_inprogress_0");
    Files.move(root.resolve("sm"), root.resolve("sm.tmp20260101"));

    initialize();

    assertThat(files.load()).isNotNull();
    assertThat(root.resolve("sm.tmp20260101")).doesNotExist();
  }

  @Test
  void theOldSnapshotDirectoryIsDeletedAfterAnInstall() throws IOException {
    Files.createDirectories(root.resolve("sm.tmp20260101/inner"));

    initialize();

    assertThat(root.resolve("sm.tmp20260101")).doesNotExist();
  }

  @Test
  void anOlderSnapshotFinishedLateDoesNotReplaceTheNewer() throws IOException {
    snapshotAt(20);
    SnapshotView late = state.view(TERM, 15);
    files.write(late);

    assertThat(files.getLatestSnapshot().getIndex()).isEqualTo(20);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOldClusterHoldsItsLogForABackupAfterARestartOrAnInstall(boolean installs)
      throws IOException {
    long start = 5_000_000_000L;
    snapshotAt(start);
    assertThat(installs ? files.install() : files.load()).isNotNull();
    LogRetention retention = new LogRetention();
    retention.backup().renew(start + 1);

    for (int i = 1; i <= 3; i++) {
      files.begin(state, TermIndex.valueOf(TERM, start + i), 100, new CompletableFuture<>());
      long purgeable = await().until(() -> files.purgeable(retention), index -> index >= 0);
      assertThat(purgeable).isEqualTo(start);
    }
  }

  @Test
  void theLogFromBeforeARestartCountsAgainstTheSizeThatABackupMayHold() throws IOException {
    snapshotAt(20);
    log("log_10-20");
    try (var segment = new RandomAccessFile(root.resolve("current/log_1-9").toFile(), "rw")) {
      segment.setLength(BackupHold.MAX_BYTES + 1);
    }
    assertThat(files.load()).isNotNull();
    LogRetention retention = new LogRetention();
    retention.backup().renew(1);

    files.begin(state, TermIndex.valueOf(TERM, 21), 100, new CompletableFuture<>());

    long purgeable = await().until(() -> files.purgeable(retention), index -> index >= 0);
    assertThat(purgeable).isEqualTo(9);
  }

  private void snapshotAt(long index) throws IOException {
    byte[] barrier = LogEntry.newBuilder().setFeatureLevel(1).build().toByteArray();
    state.apply(1, index, barrier, EntryListener.NONE);
    SnapshotView view = state.view(TERM, index);
    files.write(view);
  }

  private void log(String name) throws IOException {
    Files.createDirectories(root.resolve("current"));
    Files.writeString(root.resolve("current").resolve(name), "a segment");
  }

  private void flipAByteOf(String name) throws IOException {
    Path file = root.resolve("sm").resolve(name);
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }

  private List<String> names() throws IOException {
    try (Stream<Path> paths = Files.list(root.resolve("sm"))) {
      return paths.map(path -> path.getFileName().toString()).sorted().toList();
    }
  }
}
