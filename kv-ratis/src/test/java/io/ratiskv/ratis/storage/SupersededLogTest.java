package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.StartingSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Starts from a snapshot that ends with entry 10 of term 5. A log is written as its segments, each
 * as {@code TERM:FIRST-LAST}, with a {@code +} if it is open.
 */
class SupersededLogTest {
  private static final Peer SELF = new Peer("n1", "host:1", "host:2");

  @TempDir Path directory;
  private RaftDirectory raft;

  @BeforeEach
  void writeSnapshot() throws IOException {
    ServerIdentity server = new ServerIdentity("c", "n1");
    Incarnation owner = new Incarnation(server, "0", Incarnation.Status.JOINED, Map.of(), true, 0);
    owner.write(directory);
    raft = RaftDirectory.in(directory, owner);
    Files.createDirectories(raft.log());
    Files.createDirectory(raft.snapshots());
    Files.write(raft.voteFile(), new RaftDirectory.Vote(9, "").text());
    DurableFiles.write(snapshot(), out -> SnapshotWriter.write(KvState.empty().view(5, 10), out));
  }

  private Path snapshot() {
    return raft.snapshots().resolve(SnapshotFile.name(5, 10));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a log that agrees, 4:1-7 5:8-12+, 1-7 8+",
    "a log that ends with the snapshot, 4:1-7 5:8-10+, 1-7 8+",
    "a log that continues it, 6:11-12+, 11+",
    "an empty segment after it, 5:8-10 6:11-10+, 8-10 11+",
    "older entries around it, 3:1-4 4:5-14+, ''",
    "newer entries around it, 3:1-4 6:5-14 7:15-16+, ''",
    "older entries up to it, 4:5-10+, ''",
    "older entries after it, 4:11-14+, ''",
    "older entries on both sides of a boundary, 4:5-10 4:11-14+, ''",
    "a log that ends before it, 3:1-4 5:5-8+, ''",
    "a log that ends before it with an empty segment, 3:1-4 5:5-4+, ''",
    "acknowledged entries after uncommitted ones, 3:1-4 4:5-10 5:11-12 6:13-14+, 11-12 13+",
    "the rest of a dropped purge, 2:1-2 3:3-4+ 5:11-12+, 11+",
    "that rest after a later snapshot, 2:1-2+ 5:5-12+, 5+",
  })
  void onlySegmentsThatAgreeWithTheSnapshotAreKept(String what, String log, String kept)
      throws IOException {
    prepare();
    write(log);

    assertThat(prepare()).as(what).isEqualTo(kept);
    assertThat(prepare()).as("the next start").isEqualTo(kept);
  }

  @ParameterizedTest
  @CsvSource({"3:1-4 6:5-14", "3:1-4", "4:5-10 4:11-14", "4:5-10"})
  void aDeletionThatACrashInterruptedIsCompleted(String rest) throws IOException {
    prepare();
    write(rest);

    assertThat(prepare()).isEmpty();
  }

  /** Entries 1 to 6 may be uncommitted ones below an installed snapshot that is gone by now. */
  @Test
  void theFirstStartAfterAnUpgradeTrustsNoSegmentBelowTheOldestSnapshot() throws IOException {
    write("3:1-6 5:7-12+");

    assertThat(prepare()).isEqualTo("7+");
  }

  @Test
  void nothingIsDeletedForACorruptSnapshot() throws IOException {
    write("4:5-14+");
    Files.write(snapshot(), new byte[100]);

    assertThatThrownBy(this::start).isInstanceOf(DataDirectoryException.class);
    assertThat(segments()).isEqualTo("5+");
  }

  @Test
  void aFirstStartLeavesTheCheckOfItsOnlySnapshotToTheLoad() throws IOException {
    Files.write(snapshot(), new byte[100]);

    start();

    assertThatThrownBy(() -> StartingSnapshot.load(raft.snapshots(), OptionalLong.empty()))
        .isInstanceOf(DamagedSnapshotsException.class);
  }

  /** The memory engine would convert the database, and fall back to its older state. */
  @Test
  void aCorruptSnapshotBesideADatabaseIsRejectedBeforeTheLoad() throws IOException {
    Files.write(snapshot(), new byte[100]);
    Files.createDirectory(raft.database().path());
    Files.writeString(raft.path().resolve("db.corrupt"), "so that no engine has to open it");

    assertThatThrownBy(this::start).hasMessageContaining("an intact snapshot");
  }

  @Test
  void nothingIsDeletedIfEntriesAfterTheSnapshotAreMissing() throws IOException {
    write("4:1-4 5:5-10 5:13-14+");

    assertThatThrownBy(this::start).hasMessageContaining("a segment that continues");
    assertThat(segments()).isEqualTo("1-4 5-10 13+");
  }

  @Test
  void aSegmentThatIsMissingAfterTheOldestSnapshotIsReported() throws IOException {
    DurableFiles.write(
        raft.snapshots().resolve(SnapshotFile.name(3, 3)),
        out -> SnapshotWriter.write(KvState.empty().view(3, 3), out));
    write("3:1-2 5:5-12+");

    assertThatThrownBy(this::start).hasMessageContaining("a segment that continues");
    assertThat(segments()).isEqualTo("1-2 5+");
  }

  @Test
  void aTruncationThatACrashInterruptedBeforeItsRenameIsCompleted() throws IOException {
    write("5:8-12");
    Files.move(raft.log().resolve("log_8-12"), raft.log().resolve("log_8-20"));

    assertThat(prepare()).isEqualTo("8-12");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "of an interrupted install, 0, 90, 5:8-12+, 7",
    "of an interrupted install with a log that has reached it, 0, 12, 5:8-14+, 7",
    "after an installed snapshot, 0, 20, 5:11-10+, 10",
    "of an installed snapshot, 0, 10, 5:11-12+, 10",
    "from the log, 5, 12, 5:8-12+, 12"
  })
  void aStoredConfigurationIsInTheLogOrOutOfReachOfAnAppend(
      String what, long term, long index, String log, long expected) throws IOException {
    prepare();
    write(log);
    RaftConfigurationProto members =
        RaftConfigurationProto.newBuilder().addPeers(SELF.raftPeer().getRaftPeerProto()).build();
    LogEntryProto.Builder stored =
        LogEntryProto.newBuilder().setTerm(term).setIndex(index).setConfigurationEntry(members);
    Files.write(raft.membersFile(), stored.build().toByteArray());

    prepare();

    assertThat(raft.members()).as(what).isEqualTo(stored.setIndex(expected).build());
  }

  @Test
  void aCrashBetweenTheRenamesOfAnInstallLeavesItsConfigurationOutOfReachOfAnAppend()
      throws IOException {
    write("5:8-12+");
    LogEntryProto.Builder stored = LogEntryProto.newBuilder().setIndex(90);
    stored.getConfigurationEntryBuilder().addPeers(SELF.raftPeer().getRaftPeerProto());
    Files.write(raft.membersFile(), stored.build().toByteArray());
    Files.createDirectory(raft.path().resolve("sm.tmp1"));
    Files.move(raft.snapshots(), raft.path().resolve("sm.tmp2"));

    prepare();

    assertThat(snapshot()).exists();
    assertThat(raft.members()).isEqualTo(stored.setIndex(7).build());
  }

  @Test
  void aFoundingMemberThatHasLostEveryConfigurationDoesNotStart() throws IOException {
    Incarnation founder =
        new Incarnation(raft.owner().server(), "", Incarnation.Status.INITIAL, Map.of(), true, 0);
    raft = new RaftDirectory(raft.path(), founder);
    write("5:8-12+");

    assertThatThrownBy(this::start)
        .hasMessageContaining("raft-meta.conf")
        .hasMessageContaining("rejoin");
  }

  @Test
  void anEmptiedFileOfMembersIsDeletedIfTheLogHasThemAfterTheSnapshot() throws IOException {
    emptyMembersWithAConfigurationAt(11);
    try (OfflineData offline = OfflineData.open(directory, LongSteps.logged())) {
      assertThat(offline.contents().members()).as("what an inspection shows").hasSize(1);
    }
    assertThat(raft.membersFile()).isEmptyFile();

    start();

    assertThat(raft.membersFile()).doesNotExist();
  }

  /** Ratis would not apply that entry again, and would purge the only copy of the members. */
  @Test
  void anEmptiedFileOfMembersIsRejectedIfTheSnapshotCoversTheirEntry() throws IOException {
    emptyMembersWithAConfigurationAt(10);

    assertThatThrownBy(this::start).hasMessageContaining("raft-meta.conf");
    assertThat(raft.membersFile()).isEmptyFile();
  }

  @Test
  void anEmptiedVoteFileIsDeletedOnlyIfTheServerHasNeverRun() throws IOException {
    Files.delete(snapshot());
    Files.write(raft.voteFile(), new byte[0]);
    assertThatThrownBy(this::start).hasMessageContaining("raft-meta");
    assertThat(raft.voteFile()).isEmptyFile();

    Incarnation joining =
        new Incarnation(raft.owner().server(), "0", Incarnation.Status.JOINED, Map.of(), false, 0);
    raft = new RaftDirectory(raft.path(), joining);
    write("5:0-2+");
    assertThatThrownBy(this::start).hasMessageContaining("raft-meta");
    assertThat(raft.voteFile()).isEmptyFile();

    Files.delete(raft.log().resolve("log_inprogress_0"));
    start();
    assertThat(raft.log()).isEmptyDirectory();
  }

  private void emptyMembersWithAConfigurationAt(long index) throws IOException {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setTerm(5).setIndex(index);
    entry.getConfigurationEntryBuilder().addPeers(SELF.raftPeer().getRaftPeerProto());
    Files.write(
        raft.log().resolve("log_inprogress_" + index),
        RatisSegment.of(List.of(entry.build())).exact());
    Files.write(raft.membersFile(), new byte[0]);
  }

  private void write(String log) throws IOException {
    for (String segment : log.split(" ", -1)) {
      String[] numbers = segment.split("[-:+]", -1);
      long term = Long.parseLong(numbers[0]);
      var entries =
          LongStream.rangeClosed(Long.parseLong(numbers[1]), Long.parseLong(numbers[2]))
              .mapToObj(i -> RatisSegment.entry(i, new byte[1]).toBuilder().setTerm(term).build())
              .toList();
      String name =
          segment.endsWith("+") ? "inprogress_" + numbers[1] : numbers[1] + "-" + numbers[2];
      Files.write(raft.log().resolve("log_" + name), RatisSegment.of(entries).exact());
    }
  }

  private void start() throws IOException {
    raft.prepare(SELF, List.of(SELF), false);
  }

  /** Returns the segments that a start keeps. A salvage before it must end with the same entry. */
  private String prepare() throws IOException {
    long salvaged;
    try (Salvage salvage = Salvage.open(directory, LongSteps.logged())) {
      salvaged = salvage.findIntact().index();
    }
    start();
    assertThat(salvaged)
        .as("the last index of a salvage")
        .isEqualTo(Math.max(10, raft.readLog(entry -> {}).lastIndex()));
    return segments();
  }

  private String segments() throws IOException {
    return RaftLog.segments(raft.log()).stream()
        .map(segment -> segment.first() + (segment.isOpen() ? "+" : "-" + segment.last()))
        .collect(Collectors.joining(" "));
  }
}
