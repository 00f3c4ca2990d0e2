package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how offline tools read the data directories of a new cluster. */
class OfflineDataTest {
  private static final ServerIdentity N1 = new ServerIdentity("orders", "n1");

  @TempDir Path temporary;

  private Path into;
  private Path n1;
  private long epoch;

  @BeforeEach
  void make() throws IOException {
    into = temporary.resolve("new");
    n1 = into.resolve("n1");
    epoch = create(into);
  }

  private static long create(Path directory) throws IOException {
    List<Peer> members = List.of(new Peer("n1", "h1:1", "h1:2"), new Peer("n2", "h2:1", "h2:2"));
    return NewCluster.create("orders", members, SnapshotSource.of(SmallState.view()), directory);
  }

  private Path current() {
    return n1.resolve("raft")
        .resolve(Incarnation.raftGroup("orders", epoch).getUuid().toString())
        .resolve("current");
  }

  private Path snapshot() {
    return current().resolveSibling("sm").resolve("snapshot.3_2");
  }

  private void log(long from, long to) throws IOException {
    Files.write(
        current().resolve("log_inprogress_" + from),
        RatisSegment.of(SmallState.log(from, to)).padded());
  }

  private OfflineData open() throws IOException {
    return OfflineData.open(n1, LongSteps.logged());
  }

  @Test
  void aNewClusterHasTheDataInANewEpoch() throws IOException {
    for (String id : List.of("n1", "n2")) {
      try (OfflineData directory = OfflineData.open(into.resolve(id), LongSteps.logged())) {
        assertThat(directory.incarnation().server()).isEqualTo(new ServerIdentity("orders", id));
        assertThat(directory.incarnation().epoch()).isEqualTo(epoch).isNotZero();
        assertThat(directory.incarnation().initialMembers()).containsOnlyKeys("n1", "n2");
        assertThat(directory.contents().members()).containsExactly("n1=h1:1/h1:2", "n2=h2:1/h2:2");
        SnapshotView state = directory.state();
        assertThat(state.summary().epoch()).isEqualTo(epoch);
        assertThat(state.summary().keys()).isEqualTo(1);
        assertThat(state.summary().sessions()).isZero();
      }
    }
    // A server accepts the directory as its own, as a member that has never run.
    try (DataDirectory directory = DataDirectory.open(n1, N1)) {
      assertThat(directory.incarnation().isMember()).isTrue();
      assertThat(directory.incarnation().ran()).isFalse();
      directory.raftDirectory().check(-1);
    }
  }

  @Test
  void aNewClusterIsNotCreatedInANonEmptyDirectory() throws IOException {
    assertThatThrownBy(() -> create(into))
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining("absent or empty");
    // An empty directory is accepted, and no temporary directory is left next to it.
    Path empty = Files.createDirectory(temporary.resolve("empty"));
    var _ = create(empty);
    assertThat(temporary.toFile().list()).containsExactlyInAnyOrder("new", "empty");
  }

  @Test
  void theContentsIncludeEntriesAfterTheSnapshot() throws IOException {
    log(3, 9);
    try (OfflineData directory = open()) {
      OfflineData.Contents contents = directory.contents();
      assertThat(contents.lastTerm()).isEqualTo(3);
      assertThat(contents.lastIndex()).isEqualTo(9);
      assertThat(contents.log()).isEqualTo(new RaftLog(1, 3, 9, 3, 0));
      assertThat(contents.snapshots()).hasSize(1);
      assertThat(contents.vote()).isEqualTo(new RaftDirectory.Vote(3, ""));
      assertThat(directory.state().index()).isEqualTo(9);
      // The entries' session does not exist in this epoch, so they change nothing.
      assertThat(directory.state().summary().keys()).isEqualTo(1);
    }
  }

  @Test
  void theStateIsRestoredFromTheSnapshotAndTheLog() throws IOException {
    // Use epoch 0, in which the entries' session exists.
    SnapshotView plain = SmallState.view();
    n1 = temporary.resolve("first");
    epoch = 0;
    Files.createDirectories(snapshot().getParent());
    Files.createDirectories(current());
    new Incarnation(N1, "0".repeat(32), Incarnation.Status.JOINED, Map.of(), true, 0).write(n1);
    BackupFile.write(snapshot(), out -> SnapshotWriter.write(plain, out), LongSteps.logged());
    log(2, 9);
    SnapshotView state;
    try (OfflineData directory = open()) {
      state = directory.state();
    }
    assertThat(state.index()).isEqualTo(9);
    assertThat(state.summary().keys()).isEqualTo(plain.summary().keys() + 7);
    assertThat(state.summary().digest()).isNotEqualTo(plain.summary().digest());
    assertThat(state.summary().digest()).extracting(KvState.DigestAt::index).isEqualTo(9L);
  }

  @Test
  void aTornEntryIsReportedAndNotRemoved() throws IOException {
    RatisSegment segment = RatisSegment.of(SmallState.log(3, 5));
    byte[] torn = segment.padded();
    Arrays.fill(torn, segment.offset(2) + 9, torn.length, (byte) 0);
    Path file = current().resolve("log_inprogress_3");
    Files.write(file, torn);
    try (OfflineData directory = open()) {
      assertThat(directory.contents().log()).isEqualTo(new RaftLog(1, 3, 4, 3, 9));
      assertThat(directory.state().index()).isEqualTo(4);
    }
    assertThat(file).hasBinaryContent(torn);
  }

  @Test
  void aFlippedByteInTheLogIsDetected() throws IOException {
    RatisSegment segment = RatisSegment.of(SmallState.log(3, 5));
    byte[] flipped = segment.padded();
    flipped[segment.offset(1) + 6] ^= 0x10;
    Files.write(current().resolve("log_inprogress_3"), flipped);
    try (OfflineData directory = open()) {
      assertThatThrownBy(directory::contents).isInstanceOf(DataDirectoryException.class);
      assertThatThrownBy(directory::state).isInstanceOf(DataDirectoryException.class);
    }
  }

  @Test
  void aCorruptSnapshotIsReportedAndNotUsed() throws IOException {
    log(3, 5);
    byte[] flipped = Files.readAllBytes(snapshot());
    flipped[flipped.length / 2] ^= 0x10;
    Files.write(snapshot(), flipped);
    try (OfflineData directory = open()) {
      OfflineData.Snapshot found = directory.contents().snapshots().get(0);
      assertThat(found.summary()).isNull();
      assertThat(found.fault()).contains("snapshot.3_2", "offset");
      assertThatThrownBy(directory::state)
          .isInstanceOf(DamagedSnapshotsException.class)
          .hasMessageContaining("the log, which begins at index 3");
    }
    assertThat(snapshot()).hasBinaryContent(flipped);
  }

  @Test
  void aGapBetweenSnapshotAndLogIsDetected() throws IOException {
    log(4, 5);
    try (OfflineData directory = open()) {
      assertThatThrownBy(directory::state)
          .isInstanceOf(DamagedSnapshotsException.class)
          .hasMessageContaining("the log, which begins at index 4");
    }
  }

  @Test
  void aCopyWithoutSnapshotAndLogIsNotMistakenForAnEmptyCluster() throws IOException {
    Files.delete(snapshot());
    try (OfflineData directory = open()) {
      assertThatThrownBy(directory::contents)
          .isInstanceOfSatisfying(
              DataDirectoryException.class, e -> assertThat(e.isDataLost()).isTrue())
          .hasMessageContaining("expected a snapshot or a log")
          .hasMessageContaining("found neither");
    }
  }

  @Test
  void aServerThatJoinsMayHaveNoData() throws IOException {
    Files.delete(snapshot());
    Incarnation incarnation =
        new Incarnation(N1, "0".repeat(32), Incarnation.Status.JOINED, Map.of(), true, epoch);
    incarnation.write(n1);
    try (OfflineData directory = open()) {
      assertThat(directory.contents().lastIndex()).isEqualTo(-1);
    }
  }

  @Test
  void aSnapshotOfAnotherEpochIsDetected() throws IOException {
    Files.delete(snapshot());
    BackupFile.write(
        snapshot(), out -> SnapshotWriter.write(SmallState.view(), out), LongSteps.logged());
    try (OfflineData directory = open()) {
      assertThatThrownBy(directory::contents)
          .isInstanceOf(DataDirectoryException.class)
          .hasMessageContaining("expected a snapshot of epoch " + epoch)
          .hasMessageContaining("found one of epoch 0");
    }
  }

  @Test
  void anOlderSnapshotIsNotUsedWithALogThatEndsBeforeTheNewest() throws IOException {
    log(3, 5);
    Path newest = snapshot().resolveSibling("snapshot.3_9");
    Files.writeString(newest, "damaged");
    try (OfflineData directory = open()) {
      assertThatThrownBy(directory::state)
          .isInstanceOf(DataDirectoryException.class)
          .hasMessageStartingWith(newest + ": expected an intact snapshot, since the log ends");
    }
  }

  /** Entries of a lower term were never committed; the leader replaced them with a snapshot. */
  @Test
  void laterEntriesWithALowerTermThanTheSnapshotAreIgnored() throws IOException {
    List<LogEntryProto> stale =
        SmallState.log(3, 9).stream().map(entry -> entry.toBuilder().setTerm(2).build()).toList();
    Files.write(current().resolve("log_inprogress_3"), RatisSegment.of(stale).padded());
    try (OfflineData directory = open()) {
      assertThat(directory.contents().lastTerm()).isEqualTo(3);
      assertThat(directory.contents().lastIndex()).isEqualTo(2);
      assertThat(directory.state().index()).isEqualTo(2);
    }
  }

  @Test
  void laterEntriesOfALogThatContradictsTheSnapshotAreIgnoredEvenWithAHigherTerm()
      throws IOException {
    List<LogEntryProto> stale =
        SmallState.log(2, 9).stream().map(entry -> entry.toBuilder().setTerm(4).build()).toList();
    Files.write(current().resolve("log_inprogress_2"), RatisSegment.of(stale).padded());
    try (OfflineData directory = open()) {
      assertThat(directory.contents().lastIndex()).isEqualTo(2);
      assertThat(directory.state().index()).isEqualTo(2);
    }
  }

  @Test
  void aServerAndAnOfflineToolCannotOpenADirectoryConcurrently() throws IOException {
    try (DataDirectory used = DataDirectory.open(n1, N1)) {
      assertThat(used.incarnation().isMember()).isTrue();
      assertThatThrownBy(this::open)
          .isInstanceOf(DataDirectoryException.class)
          .hasMessageContaining("uses it already");
    }
    // Conversely, a server cannot open the directory while an offline tool has it open.
    try (OfflineData directory = open()) {
      assertThat(directory.incarnation().server()).isEqualTo(N1);
      assertThatThrownBy(() -> DataDirectory.open(n1, N1))
          .isInstanceOf(DataDirectoryException.class);
    }
  }

  @Test
  void aDirectoryWithoutAnIdentityFileIsRejected() {
    assertThatThrownBy(() -> OfflineData.open(temporary, LongSteps.logged()))
        .hasMessageContaining("no identity.properties");
    assertThatThrownBy(() -> OfflineData.open(temporary.resolve("none"), LongSteps.logged()))
        .hasMessageContaining("no directory");
  }
}
