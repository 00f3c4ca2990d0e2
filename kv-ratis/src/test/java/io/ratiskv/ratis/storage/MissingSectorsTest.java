package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * A power failure keeps any subset of the sectors of an unsynced write. Each log follows a snapshot
 * of entry 999.
 */
class MissingSectorsTest {
  private static final int FIRST = 1000;
  private static final int SECTOR = 512;

  private final long seed = TestSeed.next();
  private final Random random = new Random(seed);
  private final Logger log = (Logger) LoggerFactory.getLogger(RaftLog.class);

  @TempDir Path directory;
  private RaftDirectory raft;
  private Path file;
  private RatisSegment segment;

  @BeforeEach
  void prepare() throws IOException {
    log.setLevel(Level.ERROR);
    Incarnation owner =
        new Incarnation(
            new ServerIdentity("c", "n1"), "0", Incarnation.Status.JOINED, Map.of(), true, 0);
    owner.write(directory);
    raft = RaftDirectory.in(directory, owner);
    Files.createDirectories(raft.log());
    Files.createDirectory(raft.snapshots());
    Files.write(raft.voteFile(), new RaftDirectory.Vote(99, "").text());
    writeSnapshot(FIRST - 1);
    file = raft.log().resolve("log_inprogress_" + FIRST);
  }

  @AfterEach
  void unmute() {
    log.setLevel(null);
  }

  @Test
  void anySubsetOfTheUnsyncedSectorsLeavesAllSyncedEntries() throws IOException {
    for (int round = 0; round < TestSeed.trials(200); round++) {
      int synced = random.nextInt(3);
      write(synced, random.ints(synced + 1 + random.nextInt(5), 0, 2000).toArray());
      for (int trial = 0; trial < 50; trial++) {
        byte[] stored = segment.padded();
        int unit = random.nextInt(4) == 0 ? 2 * SECTOR : SECTOR;
        int from = segment.offset(synced);
        for (int at = from / unit * unit; at < segment.end(); at += unit) {
          if (random.nextBoolean()) {
            Arrays.fill(stored, Math.max(at, from), at + unit, (byte) 0);
          }
        }
        // The file's length need not be durable either.
        int length = random.nextBoolean() ? stored.length : random.nextInt(from, segment.end());
        Files.write(file, Arrays.copyOf(stored, length));

        assertThat(acceptedEntries())
            .as("seed %s", seed)
            .isEqualTo(intactEntries(Arrays.copyOf(stored, length)))
            .isGreaterThanOrEqualTo(synced);
      }
    }
  }

  @Test
  void thousandsOfDamagedEntriesInARowAreOneTornWriteAndTakeLinearWork() throws IOException {
    write(1, random.ints(2000, 2000, 2100).toArray());
    byte[] stored = segment.padded();
    for (int entry = 1; entry < segment.count() - 1; entry++) {
      int at = (segment.offset(entry) / SECTOR + 2) * SECTOR;
      Arrays.fill(stored, at, at + SECTOR, (byte) 0);
    }
    Files.write(file, stored);

    CountedSearches bytes = new CountedSearches(stored);
    assertThat(new TornWrite(bytes, segment.offset(1), FIRST + 1).lacksSectors()).isTrue();
    assertThat(bytes.searched).as("bytes searched").isBetween(1L, 2L * stored.length);
    assertThat(acceptedEntries()).as("seed %s", seed).isEqualTo(1);
  }

  /** The boundary then falls into the length, the term, the index and the checksum of an entry. */
  @Test
  void aSectorMayBeMissingAtEveryByteAroundTheStartOfAnEntry() throws IOException {
    for (int size = 430; size < 490; size++) {
      write(0, size, 1500, 10);
      for (int sector = 0; sector < 2; sector++) {
        byte[] stored = segment.padded();
        int from = sector == 0 ? Math.min(segment.offset(1), SECTOR) : SECTOR;
        Arrays.fill(stored, from, (sector + 1) * SECTOR, (byte) 0);
        Files.write(file, stored);

        assertThat(acceptedEntries())
            .as("%s bytes, sector %s", size, sector)
            .isEqualTo(intactEntries(stored));
      }
    }
  }

  @Test
  void aStartRemovesTheWholeTornWriteAndAnOfflineCheckAgrees() throws IOException {
    write(1, 100, 2000, 100, 100);
    Files.write(file, withoutSectorOf(1));
    try (OfflineData offline = OfflineData.open(directory, LongSteps.logged())) {
      assertThat(offline.contents().lastIndex()).isEqualTo(FIRST);
    }

    assertThat(acceptedEntries()).isOne();
    start();

    assertThat(RatisSegment.read(file)).isEqualTo(segment.entries().subList(0, 1));
    assertThat(file).hasSize(segment.offset(1));
  }

  @Test
  void aMissingSectorIsRejectedWhereverALaterEntryShowsThatItWasCommitted() throws IOException {
    for (int round = 0; round < TestSeed.trials(100); round++) {
      int[] sizes = random.ints(8, 0, 2000).toArray();
      write(sizes.length, sizes);
      for (int at = SECTOR; at + SECTOR <= segment.offset(sizes.length - 1); at += SECTOR) {
        byte[] damaged = segment.padded();
        Arrays.fill(damaged, at, at + SECTOR, (byte) 0);
        Files.write(file, damaged);

        assertThatThrownBy(() -> raft.readLog(entry -> {}), "offset %s, seed %s", at, seed)
            .isInstanceOf(DataDirectoryException.class);
      }
    }
  }

  @Test
  void theEndOfADamagedEntryAlsoShowsThatAnEarlierOneWasCommitted() throws IOException {
    write(4, 700, 100, 100, 1500);
    byte[] damaged = segment.padded();
    Arrays.fill(damaged, SECTOR, 4 * SECTOR, (byte) 0);

    assertRejected(damaged);
  }

  @Test
  void aMissingSectorIsRejectedIfTheRecordCoversItsEntry() throws IOException {
    write(1, 100, 2000, 100);
    new CommitRecord(raft).raiseTo(FIRST + 1);

    assertRejected(withoutSectorOf(1));
    assertThatThrownBy(this::start).hasMessageContainingAll("sectors of zeros", "ignores flushes");
  }

  @Test
  void aRecordOfAnEarlierEntryDoesNotPreventTheRepair() throws IOException {
    write(1, 100, 2000, 100);
    new CommitRecord(raft).raiseTo(FIRST);
    Files.write(file, withoutSectorOf(1));

    assertThat(acceptedEntries()).isOne();
    start();

    assertThat(file).hasSize(segment.offset(1));
  }

  /** The log would otherwise seem to end before the snapshot, and be deleted. */
  @Test
  void aMissingSectorIsRejectedIfASnapshotCoversItsEntry() throws IOException {
    write(1, 100, 2000, 100);
    writeSnapshot(FIRST + 1);

    assertRejected(withoutSectorOf(1));
  }

  @Test
  void anIntactEntryShowsACommitEvenIfItHasNeitherTimeNorTerm() throws IOException {
    byte[] early =
        LogEntry.newBuilder()
            .setCheck(DigestCheck.newBuilder().setIndex(FIRST))
            .build()
            .toByteArray();
    segment = RatisSegment.of(List.of(entry(0, -1, 2000), RatisSegment.entry(FIRST + 1, early)));

    assertRejected(withoutSectorOf(0));
  }

  @Test
  void aMissingSectorInAClosedSegmentIsRejected() throws IOException {
    write(1, 100, 2000);
    file = file.resolveSibling("log_1000-1001");

    assertRejected(withoutSectorOf(1));
  }

  @Test
  void zerosThatFillNoSectorAreRejected() throws IOException {
    write(1, 100, 2000);
    byte[] damaged = segment.padded();
    Arrays.fill(damaged, SECTOR + 1, 3 * SECTOR - 1, (byte) 0);
    damaged[2 * SECTOR] = 1;

    assertRejected(damaged);
  }

  @Test
  void aMissingSectorExcusesNoOtherDamage() throws IOException {
    write(1, 100, 2000, 100, 100);
    // The tag of the torn entry's term, and a byte in each of the later entries.
    for (int at : new int[] {segment.offset(1) + 2, segment.offset(2) + 50, segment.end() - 50}) {
      byte[] damaged = withoutSectorOf(1);
      damaged[at] ^= 0x10;

      assertRejected(damaged);
    }
  }

  @Test
  void aCorruptLengthIsRejectedEvenIfItReachesOverAValueOfZeros() throws IOException {
    segment =
        RatisSegment.of(
            List.of(entry(0, -1, new byte[200]), entry(1, -1, new byte[2000]), entry(2, -1, 10)));
    byte[] damaged = segment.padded();
    damaged[segment.offset(0) + 1] |= 0x20;

    assertRejected(damaged);
  }

  /**
   * Writes entries with values of these sizes. Each of the first ones is applied before the next.
   */
  private void write(int applied, int... sizes) throws IOException {
    List<LogEntryProto> entries = new ArrayList<>();
    for (int i = 0; i < sizes.length; i++) {
      entries.add(entry(i, Math.min(i, applied) - 1, sizes[i]));
    }
    segment = RatisSegment.of(entries);
  }

  private LogEntryProto entry(int number, int lastApplied, int size) {
    byte[] value = new byte[size];
    random.nextBytes(value);
    return entry(number, lastApplied, value);
  }

  private static LogEntryProto entry(int number, int lastApplied, byte[] value) {
    Batch.Builder batch = Batch.newBuilder().setOperations(ByteString.copyFrom(value));
    return RatisSegment.entry(
        FIRST + number,
        LogEntry.newBuilder()
            .addCommands(Command.newBuilder().setBatch(batch))
            .setCheck(DigestCheck.newBuilder().setIndex(FIRST + lastApplied).setDigest(-1))
            .setTerm(SmallState.TERM)
            .build()
            .toByteArray());
  }

  private byte[] withoutSectorOf(int entry) {
    byte[] stored = segment.padded();
    int at = (segment.offset(entry) / SECTOR + 2) * SECTOR;
    Arrays.fill(stored, at, at + SECTOR, (byte) 0);
    return stored;
  }

  private int intactEntries(byte[] stored) {
    int difference = Arrays.mismatch(stored, segment.padded());
    int count = 0;
    while (count < segment.count() && (difference < 0 || segment.offset(count + 1) <= difference)) {
      count++;
    }
    return count;
  }

  private void writeSnapshot(long index) throws IOException {
    BackupFile.write(
        raft.snapshots().resolve(SnapshotFile.name(SmallState.TERM, index)),
        out -> SnapshotWriter.write(KvState.empty().view(SmallState.TERM, index), out),
        LongSteps.logged());
  }

  /** Returns how many entries a start accepts. A salvage must end with the same entry. */
  private long acceptedEntries() throws IOException {
    long entries = raft.readLog(entry -> {}).entries();
    try (Salvage salvage = Salvage.open(directory, LongSteps.logged())) {
      assertThat(salvage.findIntact().index())
          .as("the last index of a salvage, seed %s", seed)
          .isEqualTo(FIRST - 1 + entries);
    }
    return entries;
  }

  private void start() throws IOException {
    Peer self = new Peer("n1", "h:1", "h:2");
    raft.prepare(self, List.of(self), false);
  }

  /** Asserts that the server and the offline commands refuse the log, and leave it unchanged. */
  private void assertRejected(byte[] content) throws IOException {
    Files.write(file, content);
    assertThatThrownBy(this::start)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContainingAll(file.toString(), "rejoin", "backup", "--drop-damaged");
    try (OfflineData offline = OfflineData.open(directory, LongSteps.logged())) {
      assertThatThrownBy(offline::contents).isInstanceOf(DataDirectoryException.class);
    }
    assertThat(file).hasBinaryContent(content);
  }

  /** Counts the bytes that the searches for an intact entry pass over. */
  private static final class CountedSearches extends SegmentBytes {
    long searched;

    CountedSearches(byte[] data) {
      super(data);
    }

    @Override
    @Nullable Intact findIntact(int entry, long index) {
      Intact found = super.findIntact(entry, index);
      searched += (found == null ? written() : found.end()) - entry;
      return found;
    }
  }
}
