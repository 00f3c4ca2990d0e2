package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test begins with a snapshot of entry 2, and a log with the entries 3 to 6. */
class CommitRecordTest {
  @TempDir Path directory;
  private RaftDirectory raft;
  private CommitRecord record;
  private RatisSegment entries;
  private Path file;
  private Path segment;

  @BeforeEach
  void write() throws IOException {
    ServerIdentity server = new ServerIdentity("c", "n1");
    raft =
        new RaftDirectory(
            directory, new Incarnation(server, "", Incarnation.Status.JOINED, Map.of(), true, 0));
    record = new CommitRecord(raft);
    file = directory.resolve("committed");
    Files.createDirectory(raft.log());
    Files.createDirectory(raft.snapshots());
    Files.write(raft.voteFile(), new RaftDirectory.Vote(99, "").text());
    writeSnapshot(0, 2);
    entries = RatisSegment.of(SmallState.log(3, 6));
    segment = Files.write(raft.log().resolve("log_inprogress_3"), entries.exact());
  }

  @Test
  void theFileHasAFormatAnIndexAndAChecksum() {
    record.raiseTo(6);

    assertThat(file).content().matches("format=1\nindex=6\ncrc32c=[0-9a-f]{8}\n");
  }

  @Test
  void aLogThatReachesTheRecordIsAccepted() {
    record.raiseTo(6);

    assertThatCode(this::prepare).doesNotThrowAnyException();
  }

  @Test
  void aSnapshotThatReachesTheRecordNeedsNoLog() throws IOException {
    record.raiseTo(6);
    Files.delete(segment);
    writeSnapshot(SmallState.TERM, 6);

    assertThatCode(this::prepare).doesNotThrowAnyException();
  }

  @Test
  void aDeletedLogIsLostDataButCanStillBeForked() throws IOException {
    record.raiseTo(6);
    Files.delete(segment);

    assertThatThrownBy(this::prepare)
        .isInstanceOfSatisfying(
            DataDirectoryException.class, e -> assertThat(e.isDataLost()).isTrue())
        .hasMessageContainingAll(
            file.toString(), "up to entry 6", "only up to entry 2", "rejoin", "fork-cluster");
    assertThatCode(() -> raft.check(-1)).doesNotThrowAnyException();
  }

  @Test
  void aCommittedEntryThatLooksTornIsReportedAndNotRemoved() throws IOException {
    record.raiseTo(6);
    byte[] cut = Arrays.copyOf(entries.exact(), entries.exact().length - 3);
    Files.write(segment, cut);

    assertThatThrownBy(this::prepare).hasMessageContaining("only up to entry 5");
    assertThat(segment).hasBinaryContent(cut);
  }

  @Test
  void aStopSoonAfterARestartDoesNotLowerTheRecord() {
    record.raiseTo(6);
    record.raiseTo(2);

    assertThat(record.read()).isEqualTo(6);
  }

  @Test
  void aCorruptRecordIsIgnoredAndReplaced() throws IOException {
    record.raiseTo(6);
    for (String text : List.of(Files.readString(file).replace("=6\n", "=7\n"), "", "\0\0")) {
      Files.writeString(file, text);
      assertThatCode(this::prepare).doesNotThrowAnyException();
      record.raiseTo(5);
      assertThat(record.read()).isEqualTo(5);
    }
  }

  @Test
  void aFailedWriteKeepsTheEarlierRecordAndThrowsNothing() throws IOException {
    record.raiseTo(4);
    // Permissions would not stop root.
    Files.createDirectory(directory.resolve("committed.tmp"));

    record.raiseTo(6);

    assertThat(record.read()).isEqualTo(4);
    assertThat(directory.resolve("committed.tmp")).doesNotExist();
  }

  @Test
  void aRefusalNamesADiskThatIgnoresFlushesAndTheFork() throws IOException {
    record.raiseTo(7);

    assertThatThrownBy(this::prepare)
        .hasMessageContainingAll("ignores flushes", "all their directories, with --drop-damaged")
        .hasMessageNotContaining("stopped");
  }

  @Test
  void aRunningServerOverwritesTheRecordUnlessItsLengthChanges() throws IOException {
    record.raiseWithoutSync(5);
    Object first = identity();

    record.raiseWithoutSync(9);
    assertThat(record.read()).isEqualTo(9);
    assertThat(identity()).isEqualTo(first);

    record.raiseWithoutSync(10);
    assertThat(record.read()).isEqualTo(10);
    assertThat(identity()).isNotEqualTo(first);
  }

  @Test
  void aRunningServerNeverLowersTheRecord() {
    record.raiseTo(6);
    record.raiseWithoutSync(3);

    assertThat(record.read()).isEqualTo(6);
  }

  @Test
  void aHardLinkedCopyKeepsItsOlderRecord() throws IOException {
    record.raiseWithoutSync(4);
    Path copy = Files.createLink(directory.resolve("copy"), file);

    record.raiseWithoutSync(6);

    assertThat(record.read()).isEqualTo(6);
    assertThat(copy).content().contains("index=4");
  }

  @Test
  void aRunningServerReplacesACorruptRecordOfAnyLength() throws IOException {
    Files.writeString(file, "x".repeat(100));

    record.raiseWithoutSync(10);

    assertThat(record.read()).isEqualTo(10);
  }

  private Object identity() throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  private void writeSnapshot(long term, long index) throws IOException {
    DurableFiles.write(
        raft.snapshots().resolve(SnapshotFile.name(term, index)),
        out -> SnapshotWriter.write(KvState.empty().view(term, index), out));
  }

  private void prepare() throws IOException {
    raft.prepare(new Peer("n1", "127.0.0.1:1", "127.0.0.1:2"), List.of(), false);
  }
}
