package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts with three segments of 5,000 entries, which are too many for a heap of 14 MiB. */
class LongLogTest {
  private static final long SMALL_HEAP = 14 << 20;

  @TempDir Path directory;
  private RaftDirectory raft;

  @BeforeEach
  void writeLog() throws IOException {
    ServerIdentity server = new ServerIdentity("c", "n1");
    raft =
        new RaftDirectory(
            directory, new Incarnation(server, "", Incarnation.Status.JOINED, Map.of(), true, 0));
    Files.createDirectory(raft.log());
    Files.createDirectory(raft.snapshots());
    Files.write(raft.voteFile(), new RaftDirectory.Vote(1, "").text());
    writeSnapshot(0);
    writeSegment("log_1-5000", 1);
    writeSegment("log_5001-10000", 5_001);
    writeSegment("log_inprogress_10001", 10_001);
  }

  @Test
  void aLogThatDoesNotFitIsLeftAloneAndTheErrorNamesAHeapThatHoldsIt() throws IOException {
    assertThatThrownBy(() -> LongLog.fit(raft, SMALL_HEAP, false))
        .isExactlyInstanceOf(IOException.class)
        .hasMessageContainingAll("15000 entries", "14 MiB", "-Xmx27m");
    LongLog.fit(raft, 27 << 20, false);

    assertThat(firstIndices()).containsExactly(1L, 5_001L, 10_001L);
  }

  @Test
  void theSegmentsBeforeTheNewestSnapshotAreDeletedOnlyIfTheHeapIsShort() throws IOException {
    writeSnapshot(12_000);

    LongLog.fit(raft, 32 << 20, false);
    assertThat(firstIndices()).hasSize(3);
    LongLog.fit(raft, SMALL_HEAP, false);
    assertThat(firstIndices()).containsExactly(10_001L);
  }

  @Test
  void anEmptiedFileOfMembersIsNoLossIfTheRestOfTheLogHasThem() throws IOException {
    writeSnapshot(12_000);
    Files.move(raft.log().resolve("log_inprogress_10001"), raft.log().resolve("log_10001-15000"));
    LogEntryProto.Builder members = LogEntryProto.newBuilder().setTerm(1).setIndex(15_001);
    members.getConfigurationEntryBuilder().addPeersBuilder().setAddress("host:1");
    Files.write(
        raft.log().resolve("log_inprogress_15001"),
        RatisSegment.of(List.of(members.build())).exact());
    Files.write(raft.membersFile(), new byte[0]);

    LongLog.fit(raft, SMALL_HEAP, false);

    assertThat(firstIndices()).containsExactly(10_001L, 15_001L);
  }

  @Test
  void aDamagedSnapshotReplacesNoSegment() throws IOException {
    writeSnapshot(12_000);
    byte[] bytes = Files.readAllBytes(snapshot(12_000));
    bytes[bytes.length - 1] ^= 1;
    Files.write(snapshot(12_000), bytes);

    assertThatThrownBy(() -> LongLog.fit(raft, SMALL_HEAP, false)).hasMessageContaining("-Xmx");
    assertThat(firstIndices()).hasSize(3);
  }

  private Path snapshot(long index) {
    return raft.snapshots().resolve(SnapshotFile.name(1, index));
  }

  private void writeSnapshot(long index) throws IOException {
    DurableFiles.write(
        snapshot(index), out -> SnapshotWriter.write(KvState.empty().view(1, index), out));
  }

  private void writeSegment(String name, long first) throws IOException {
    var entries =
        LongStream.range(first, first + 5_000)
            .mapToObj(i -> RatisSegment.entry(i, new byte[1]).toBuilder().setTerm(1).build())
            .toList();
    Files.write(raft.log().resolve(name), RatisSegment.of(entries).exact());
  }

  private List<Long> firstIndices() throws IOException {
    return RaftLog.segments(raft.log()).stream().map(RaftLog.Segment::first).toList();
  }
}
