package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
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

/** Each test begins with a snapshot of entry 2, and the entries 3 to 6, 7 to 10 and 11 to 14. */
class SalvageTest {
  @TempDir Path directory;
  private Incarnation owner;
  private RaftDirectory raft;
  private Path oldest;

  @BeforeEach
  void write() throws IOException {
    owner =
        new Incarnation(
            new ServerIdentity("c", "n1"), "0", Incarnation.Status.JOINED, Map.of(), true, 0);
    owner.write(directory);
    raft = RaftDirectory.in(directory, owner);
    Files.createDirectories(raft.log());
    Files.createDirectory(raft.snapshots());
    oldest = writeSnapshot(SmallState.view());
    writeLog("log_3-6", SmallState.log(3, 6));
    writeLog("log_7-10", SmallState.log(7, 10));
    writeLog("log_inprogress_11", SmallState.log(11, 14));
  }

  @Test
  void anIntactDirectoryLosesNothingAndNeedsNoVote() throws IOException {
    assertThat(assertKeeps(14).dropped()).isEmpty();
  }

  @Test
  void anyDamagedByteOfAnEntryKeepsExactlyTheEntriesBeforeIt() throws IOException {
    for (String name : List.of("log_7-10", "log_inprogress_11")) {
      int first = name.equals("log_7-10") ? 7 : 11;
      RatisSegment segment = RatisSegment.of(SmallState.log(first, first + 3));
      for (int entry : new int[] {0, 3}) {
        for (int at = segment.offset(entry); at < segment.offset(entry + 1); at++) {
          byte[] damaged = segment.exact();
          damaged[at] ^= 0x04;
          Files.write(raft.log().resolve(name), damaged);

          assertThat(assertKeeps(first + entry - 1).dropped())
              .singleElement()
              .asString()
              .contains("from entry " + (first + entry), "at least entry 14", name);
        }
      }
      Files.write(raft.log().resolve(name), segment.exact());
    }
  }

  @Test
  void noEntryAfterAMissingOrShortenedSegmentIsTaken() throws IOException {
    writeLog("log_7-10", SmallState.log(7, 8));
    assertThat(assertKeeps(8).dropped()).singleElement().asString().contains("entry 9 is damaged");

    Files.delete(raft.log().resolve("log_7-10"));
    assertThat(assertKeeps(6).dropped()).singleElement().asString().contains("has entry 7");
  }

  @Test
  void damageToEntriesThatTheSnapshotCoversLosesNothing() throws IOException {
    writeSnapshot(stateAt(9));
    damage(raft.log().resolve("log_3-6"));
    RatisSegment segment = RatisSegment.of(SmallState.log(7, 10));
    byte[] damaged = segment.exact();
    Arrays.fill(damaged, 0, segment.offset(2) + 5, (byte) 0);
    Files.write(raft.log().resolve("log_7-10"), damaged);
    assertThat(assertKeeps(14).dropped()).isEmpty();

    Arrays.fill(damaged, 0, segment.offset(3) + 5, (byte) 0);
    Files.write(raft.log().resolve("log_7-10"), damaged);
    assertKeeps(9);
  }

  @Test
  void aDamagedSnapshotIsReplacedByAnOlderOneAndAsMuchOfTheLogAsContinuesIt() throws IOException {
    Path newest = writeSnapshot(stateAt(12));
    damage(newest);
    Files.delete(raft.log().resolve("log_inprogress_11"));

    assertThat(assertKeeps(10).dropped())
        .satisfiesExactly(
            snapshot -> assertThat(snapshot).contains(newest.toString()),
            log -> assertThat(log).contains("from entry 11", "at least entry 12"));
  }

  @Test
  void aLogWithoutAnIntactSnapshotIsNoState() throws IOException {
    damage(oldest);

    try (Salvage salvage = open()) {
      assertThat(salvage.findIntact().index()).isEqualTo(-1);
    }
  }

  @Test
  void theRecordShowsThatTheEndOfTheLogIsMissing() throws IOException {
    new CommitRecord(raft).raiseTo(14);
    Files.delete(raft.log().resolve("log_inprogress_11"));

    assertThat(assertKeeps(10).dropped()).singleElement().asString().contains("at least entry 14");
  }

  @Test
  void entriesThatASnapshotHasReplacedAreNotTaken() throws IOException {
    writeSnapshot(stateAt(12));
    for (int first : new int[] {11, 13}) {
      Files.deleteIfExists(raft.log().resolve("log_inprogress_11"));
      long term = first == 11 ? SmallState.TERM + 1 : SmallState.TERM - 1;
      writeLog(
          "log_inprogress_" + first,
          SmallState.log(first, 14).stream()
              .map(e -> e.toBuilder().setTerm(term).build())
              .toList());

      assertThat(assertKeeps(12).dropped()).singleElement().asString().contains("replaced");
    }
  }

  @Test
  void aSegmentThatOverlapsTheTakenEntriesIsIgnored() throws IOException {
    Files.delete(raft.log().resolve("log_inprogress_11"));
    writeLog("log_inprogress_9", SmallState.log(9, 14));

    assertKeeps(10);
  }

  /** Releases before 0.13.0 could leave this on btrfs. */
  @Test
  void aSegmentThatWasNotRenamedIsContinued() throws IOException {
    Files.move(raft.log().resolve("log_7-10"), raft.log().resolve("log_inprogress_7"));

    assertThat(assertKeeps(14).dropped()).isEmpty();
  }

  @Test
  void theSnapshotsFromBeforeAnInterruptedInstallAreUsed() throws IOException {
    Files.move(raft.snapshots(), raft.snapshots().resolveSibling("sm.tmp1"));

    assertKeeps(14);
  }

  @Test
  void aCorruptIdentityFileHidesOnlyTheNameOfTheCluster() throws IOException {
    damage(directory.resolve(Incarnation.FILE_NAME));

    assertKeeps(14);
    try (Salvage salvage = open()) {
      assertThat(salvage.cluster()).isEmpty();
    }
  }

  @Test
  void aMissingIdentityFileLosesNothing() throws IOException {
    Files.delete(directory.resolve(Incarnation.FILE_NAME));

    assertKeeps(14);
  }

  @Test
  void aCopyOfASegmentUnderAnotherNameIsIgnored() throws IOException {
    writeLog("log_inprogress_11.bak", SmallState.log(11, 12));

    Salvage.Part part = assertKeeps(14);

    assertThat(part.isCut()).isFalse();
    assertThat(part.dropped()).singleElement().asString().contains("log_inprogress_11.bak");
  }

  @Test
  void aSnapshotOfAnotherEpochIsRejected() throws IOException {
    Incarnation other = owner.asJoined(7);
    other.write(directory);
    Files.move(raft.path(), RaftDirectory.in(directory, other).path());

    try (Salvage salvage = open()) {
      assertThatThrownBy(salvage::findIntact).hasMessageContaining("another cluster");
    }
  }

  /** Asserts that the result is the state after this entry, with the same digest. */
  private Salvage.Part assertKeeps(long index) throws IOException {
    try (Salvage salvage = open()) {
      Salvage.Part part = salvage.findIntact();
      assertThat(part.index()).isEqualTo(index);
      assertThat(salvage.source(part, directory.resolve("scratch")).summary())
          .isEqualTo(stateAt(index).summary());
      return part;
    }
  }

  private Salvage open() throws IOException {
    return Salvage.open(directory, LongSteps.logged());
  }

  private SnapshotView stateAt(long index) throws IOException {
    Path copy = directory.resolve("start");
    if (!Files.exists(copy)) {
      BackupFile.write(
          copy, out -> SnapshotWriter.write(SmallState.view(), out), LongSteps.logged());
    }
    RestoredState replay = new RestoredState(raft, SnapshotReader.read(copy));
    for (LogEntryProto entry : SmallState.log(3, index)) {
      replay.apply(entry);
    }
    return replay.view();
  }

  private Path writeSnapshot(SnapshotView state) throws IOException {
    Path file = raft.snapshots().resolve(SnapshotFile.name(SmallState.TERM, state.index()));
    BackupFile.write(file, out -> SnapshotWriter.write(state, out), LongSteps.logged());
    return file;
  }

  private void writeLog(String name, List<LogEntryProto> entries) throws IOException {
    Files.write(raft.log().resolve(name), RatisSegment.of(entries).exact());
  }

  private static void damage(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }
}
