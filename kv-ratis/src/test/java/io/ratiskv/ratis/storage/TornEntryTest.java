package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * Truncates a log at every offset of its last entry, flips every bit of an entry, and corrupts it
 * in other ways. A torn entry must be removed so that Ratis reads the rest; any other corruption
 * must be rejected.
 */
class TornEntryTest {
  private static final int RANDOM_CASES = 500;
  private static final int SECTOR = 512;

  /** {@code -Dseed=N} repeats a run. */
  private final long seed = TestSeed.next();

  private final Random random = new Random(seed);

  @TempDir Path directory;

  private Path file;

  /** Its entries have two-byte indexes, and both one-byte and two-byte length prefixes. */
  private RatisSegment segment;

  private final Logger log = (Logger) LoggerFactory.getLogger(RaftLog.class);

  @AfterEach
  void unmute() {
    log.setLevel(null);
  }

  @BeforeEach
  void prepare() throws IOException {
    log.setLevel(Level.ERROR);
    segment = RatisSegment.of(RatisSegment.entries(random, 1000, 40, 0, 200, 90, 17, 60, 140));
    file = directory.resolve("log_inprogress_1000");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anIntactLogIsNotChanged(boolean padded) throws IOException {
    byte[] content = image(padded);
    Files.write(file, content);

    RaftLog found = RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {});

    assertThat(found).isEqualTo(new RaftLog(1, 1000, 1006, 3, 0));
    assertThat(file).hasBinaryContent(content);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLastEntryThatEndsInZerosIsRemoved(boolean padded) throws IOException {
    for (int at = segment.offset(6); at < segment.end(); at++) {
      byte[] torn = zeroFrom(image(padded), at);
      assertTrimmed(torn, "zeros from " + at);
    }
  }

  @Test
  void aLastEntryAtTheEndOfTheFileIsRemovedIfItIsIncomplete() throws IOException {
    for (int at = segment.offset(6); at < segment.end(); at++) {
      assertTrimmed(Arrays.copyOf(segment.exact(), at), "cut at " + at);
    }
  }

  @Test
  void aLastEntryWithZerosUpToTheEndOfTheFileIsRemoved() throws IOException {
    for (int at = segment.offset(6) + 1; at < segment.end() - 1; at++) {
      int size = at + 1 + random.nextInt(segment.end() - at - 1);
      byte[] torn = Arrays.copyOf(zeroFrom(segment.exact(), at), size);
      assertTrimmed(torn, "zeros from " + at + ", cut at " + size + ", seed " + seed);
    }
  }

  /** A crash can destroy several entries that were written together. */
  @Test
  void zeroingTheLogFromAnyOffsetKeepsAllEarlierEntries() throws IOException {
    for (int at = 8; at < segment.end(); at++) {
      assertTrimmed(zeroFrom(segment.padded(), at), "zeros from " + at);
    }
  }

  @Test
  void aLargeEntryWithMissingPagesIsNeverTreatedAsIntact() throws IOException {
    segment = RatisSegment.of(RatisSegment.entries(random, 1000, 40, 200, 30_000));
    for (int at = 512; at < segment.end(); at += 512) {
      assertTrimmed(zeroFrom(segment.padded(), at), "zeros from " + at);
    }
    // A page in the middle of the entry was lost, and so was its end.
    byte[] torn = zeroFrom(segment.padded(), 5 * 4096);
    Arrays.fill(torn, 2 * 4096, 3 * 4096, (byte) 0);
    assertTrimmed(torn, "two places");
    // A page in the middle was lost, but the end was written.
    byte[] hole = segment.padded();
    Arrays.fill(hole, 2 * 4096, 3 * 4096, (byte) 0);
    assertTrimmed(hole, "a hole");
    // The start of the entry was lost.
    byte[] headless = segment.padded();
    Arrays.fill(headless, segment.offset(2), 4096, (byte) 0);
    assertTrimmed(headless, "no beginning");
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyFlippedBitInACompleteEntryIsRejected(boolean padded) throws IOException {
    byte[] original = image(padded);
    for (int i : new int[] {0, 1, 3, 5, 6}) {
      for (int bit = 8 * segment.offset(i); bit < 8 * segment.offset(i + 1); bit++) {
        byte[] flipped = original.clone();
        flipped[bit / 8] ^= (byte) (1 << bit % 8);
        String what = "entry " + i + ", bit " + bit + ", seed " + seed;
        if (isTearOf(flipped, original)) {
          // The last byte became zero, as after a crash.
          assertTrimmed(flipped, what);
        } else {
          assertRejected(flipped, what, segment.offset(i));
        }
      }
    }
  }

  /** A barrier entry is this short, because it has no commands. */
  @Test
  void everyFlippedBitInAShortLastEntryIsRejected() throws IOException {
    segment = RatisSegment.of(RatisSegment.entries(random, 1000, 40, 0));
    byte[] original = segment.padded();
    for (int bit = 8 * segment.offset(1); bit < 8 * segment.end(); bit++) {
      byte[] flipped = original.clone();
      flipped[bit / 8] ^= (byte) (1 << bit % 8);
      if (!isTearOf(flipped, original)) {
        assertRejected(flipped, "bit " + bit, segment.offset(1));
      }
    }
  }

  /** After a sector of zeros, it may be the rest of a torn write. */
  @Test
  void aNonZeroByteInThePreallocatedSpaceIsRejectedUnlessItFollowsAMissingSector()
      throws IOException {
    byte[] torn = zeroFrom(segment.padded(), segment.offset(6) + 20);
    for (int at = segment.end() + 1; at < torn.length; at += 1 + random.nextInt(200)) {
      byte[] corrupt = torn.clone();
      corrupt[at] = (byte) (1 + random.nextInt(255));
      assertRejected(corrupt, "torn, a byte at " + at + ", seed " + seed, segment.offset(6));

      corrupt = segment.padded();
      corrupt[at] = (byte) (1 + random.nextInt(255));
      String what = "whole, a byte at " + at + ", seed " + seed;
      if (at / SECTOR == segment.end() / SECTOR) {
        assertRejected(corrupt, what, segment.end());
      } else {
        assertTrimmed(corrupt, what);
      }
    }
  }

  /** One checksum in 256 ends in a zero byte. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void anEntryWhoseChecksumEndsInZerosIsIntact(int zeros) throws IOException {
    int mask = (1 << (8 * zeros)) - 1;
    searchChecksum(checksum -> (checksum & mask) == 0);
    byte[] original = segment.padded();
    Files.write(file, original);
    assertThat(RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {}).tornBytes())
        .isZero();
    assertThat(RatisSegment.read(file)).isEqualTo(segment.entries());

    // Corrupt content is not mistaken for a torn write: the non-zero checksum bytes reveal it.
    for (int at = segment.offset(1); at < segment.end() - 4; at++) {
      byte[] flipped = original.clone();
      flipped[at] ^= 4;
      assertRejected(flipped, "byte " + at + ", seed " + seed, segment.offset(1));
    }
  }

  /** This corruption is indistinguishable from a crash just before the last byte was written. */
  @Test
  void anEntryWhoseLastByteBecameZeroIsRemoved() throws IOException {
    searchChecksum(checksum -> (checksum & 0xff) == 0x40);
    byte[] flipped = segment.padded();
    flipped[segment.end() - 1] ^= 0x40;
    assertTrimmed(flipped, "seed " + seed);
  }

  /**
   * Creates a segment of two entries, the last of which has a checksum that matches the predicate.
   */
  private void searchChecksum(IntPredicate isGood) throws IOException {
    LogEntryProto last;
    CRC32C checksum = new CRC32C();
    do {
      last = RatisSegment.entries(random, 1001, 30).get(0);
      ByteArrayOutputStream lengthAndContent = new ByteArrayOutputStream();
      last.writeDelimitedTo(lengthAndContent);
      checksum.reset();
      checksum.update(lengthAndContent.toByteArray());
    } while (!isGood.test((int) checksum.getValue()));
    segment = RatisSegment.of(List.of(RatisSegment.entry(1000, new byte[40]), last));
  }

  /** No entry may be removed whose content is intact. */
  @Test
  void aCorruptLengthThatReachesIntoThePreallocatedSpaceIsRejected() throws IOException {
    for (int i = 0; i < segment.count(); i++) {
      for (int length : new int[] {1 << 10, 4 << 10, 1 << 20}) {
        // The second round also corrupts the entry's content.
        for (int extra = 0; extra < 2; extra++) {
          byte[] corrupt = segment.padded();
          int content = segment.offset(i) + varint(corrupt, segment.offset(i)).length;
          byte[] rest = Arrays.copyOfRange(corrupt, content, segment.end());
          byte[] lengthBytes = varint(length);
          int at = segment.offset(i);
          System.arraycopy(lengthBytes, 0, corrupt, at, lengthBytes.length);
          System.arraycopy(rest, 0, corrupt, at + lengthBytes.length, rest.length);
          if (extra == 1) {
            corrupt[at + lengthBytes.length + 12] ^= 1;
          }
          String what = "length " + length + " of entry " + i + ", seed " + seed;
          if (extra == 1 && i == segment.count() - 1) {
            // Nothing intact remains, so it looks like the start of a longer entry.
            assertTrimmed(corrupt, what);
          } else {
            assertRejected(corrupt, what, at);
          }
        }
      }
    }
  }

  @Test
  void aCorruptLengthBeforeATornEntryIsRejected() throws IOException {
    byte[] corrupt = zeroFrom(segment.padded(), segment.offset(6) + 30);
    // The length (60 bytes of data plus 13) grows beyond 200, past the end of the torn entry.
    corrupt[segment.offset(5)] |= (byte) 0x80;
    assertRejected(corrupt, "length", segment.offset(5));
  }

  @Test
  void garbageInACompleteEntryIsRejected() throws IOException {
    for (int i = 0; i < RANDOM_CASES; i++) {
      byte[] original = image(random.nextBoolean());
      byte[] corrupt = original.clone();
      int at = random.nextInt(segment.end());
      int length = 1 + random.nextInt(Math.min(80, corrupt.length - at));
      for (int j = at; j < at + length; j++) {
        corrupt[j] = (byte) (1 + random.nextInt(255));
      }
      if (!Arrays.equals(corrupt, original)) {
        String what = "garbage from " + at + " to " + (at + length) + ", seed " + seed;
        // A random byte may equal the byte that it replaces.
        boolean isInHeader = Arrays.mismatch(corrupt, original) < 8;
        assertRejected(corrupt, what, isInHeader ? 0 : segment.offset(whole(corrupt)));
      }
    }
  }

  /** A zero byte looks the same as a byte that was never written. */
  @Slow
  @Test
  void anEntryWhoseLastByteIsZeroMayBeTornBeforeIt() throws IOException {
    while (segment.padded()[segment.end() - 1] != 0) {
      segment = RatisSegment.of(RatisSegment.entries(random, 1000, 40, 0, 200, 90, 17, 60, 140));
    }
    byte[] torn = segment.padded();
    int at = segment.offset(6) + 30;
    Arrays.fill(torn, at, segment.end() - 1, (byte) 0);
    assertTrimmed(torn, "zeros from " + at + ", seed " + seed);
  }

  @Test
  void aZeroedRangeNeverRemovesEarlierEntries() throws IOException {
    for (int i = 0; i < RANDOM_CASES; i++) {
      byte[] corrupt = image(random.nextBoolean());
      int at = 8 + random.nextInt(segment.end() - 8);
      int end = at + 1 + random.nextInt(Math.min(400, corrupt.length - at));
      Arrays.fill(corrupt, at, end, (byte) 0);
      String what = "zeros from " + at + " to " + end + ", seed " + seed;
      if (isZero(corrupt, at, segment.end())) {
        assertTrimmed(corrupt, what);
      } else if (at <= segment.offset(whole(corrupt)) && at < SECTOR && end >= SECTOR) {
        // The first sector of a write may be missing.
        assertKeeps(whole(corrupt), corrupt, what);
      } else if (!Arrays.equals(corrupt, image(corrupt.length > segment.end()))) {
        assertRejected(corrupt, what, segment.offset(whole(corrupt)));
      }
    }
  }

  @Test
  void garbageAfterTheLastEntryRemovesNoEntry() throws IOException {
    for (int i = 0; i < RANDOM_CASES; i++) {
      byte[] corrupt = segment.padded();
      int length = 1 + random.nextInt(100);
      for (int j = 0; j < length; j++) {
        corrupt[segment.end() + j] = (byte) random.nextInt();
      }
      assertKeeps(7, corrupt, length + " bytes, seed " + seed);
    }
  }

  private static boolean isZero(byte[] bytes, int from, int to) {
    return IntStream.range(from, to).allMatch(i -> bytes[i] == 0);
  }

  private byte[] image(boolean padded) {
    return padded ? segment.padded() : segment.exact();
  }

  private static byte[] zeroFrom(byte[] content, int at) {
    Arrays.fill(content, at, content.length, (byte) 0);
    return content;
  }

  /** Returns whether {@code content} is {@code original} with zeros from some offset on. */
  private static boolean isTearOf(byte[] content, byte[] original) {
    int difference = Arrays.mismatch(content, original);
    return Arrays.equals(content, zeroFrom(original.clone(), difference));
  }

  private static byte[] varint(int value) {
    byte[] bytes = new byte[CodedOutputStream.computeUInt32SizeNoTag(value)];
    for (int i = 0; i < bytes.length; i++) {
      bytes[i] = (byte) (((value >>> (7 * i)) & 0x7f) | (i < bytes.length - 1 ? 0x80 : 0));
    }
    return bytes;
  }

  private static byte[] varint(byte[] content, int offset) {
    int end = offset;
    while (content[end] < 0) {
      end++;
    }
    return Arrays.copyOfRange(content, offset, end + 1);
  }

  /** Returns the number of entries before the first one that has changed. */
  private int whole(byte[] content) {
    int difference = Arrays.mismatch(content, segment.padded());
    int same = difference < 0 ? content.length : difference;
    int whole = 0;
    while (whole < segment.count() && segment.offset(whole + 1) <= same) {
      whole++;
    }
    return whole;
  }

  /** Asserts that the repair keeps exactly the intact entries, and that Ratis reads them. */
  private void assertTrimmed(byte[] content, String what) throws IOException {
    Files.write(file, content);
    int kept = whole(content);
    int offset = segment.offset(kept);
    int written = content.length;
    while (content[written - 1] == 0) {
      written--;
    }

    RaftLog found = RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {});

    assertThat(found.entries()).as(what).isEqualTo(kept);
    assertThat(found.tornBytes()).as(what).isEqualTo(Math.max(0, written - offset));
    if (written > offset) {
      assertThat(file).as(what).hasSize(offset);
    } else {
      // The entries end where the zeros begin.
      assertThat(file).as(what).hasBinaryContent(content);
    }
    assertThat(RatisSegment.read(file)).as(what).isEqualTo(segment.entries().subList(0, kept));
  }

  private void assertRejected(byte[] content, String what, int offset) throws IOException {
    Files.write(file, content);
    assertThat(
            catchThrowable(
                () -> RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {})))
        .as(what)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContaining(file + ", offset " + offset + ": expected ")
        .hasMessageContaining(", found ");
    assertThat(file).as(what).hasBinaryContent(content);
  }

  /** Asserts that the log is either rejected, or keeps exactly its first {@code whole} entries. */
  private void assertKeeps(int whole, byte[] content, String what) throws IOException {
    Files.write(file, content);
    try {
      RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {});
    } catch (DataDirectoryException e) {
      assertThat(file).as(what).hasBinaryContent(content);
      return;
    }
    assertThat(RatisSegment.read(file)).as(what).isEqualTo(segment.entries().subList(0, whole));
  }
}
