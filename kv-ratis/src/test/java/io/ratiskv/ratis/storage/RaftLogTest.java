package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests the check and repair of a log with several segments. */
class RaftLogTest {
  /** Passed instead of an offset when the file name is at fault. */
  private static final int NAME = -1;

  @TempDir Path directory;

  /** The three segments hold the entries 0 to 3, 4 to 6, and 7 to 8. */
  private RatisSegment first;

  private RatisSegment second;
  private RatisSegment last;

  @BeforeEach
  void writeLog() throws IOException {
    Random random = new Random(1);
    first = RatisSegment.of(RatisSegment.entries(random, 0, 30, 40, 50, 60));
    second = RatisSegment.of(RatisSegment.entries(random, 4, 10, 10, 10));
    last = RatisSegment.of(RatisSegment.entries(random, 7, 20, 300));
    Files.write(file("log_0-3"), first.exact());
    Files.write(file("log_4-6"), second.exact());
    Files.write(file("log_inprogress_7"), last.padded());
    Files.writeString(file("raft-meta"), "term=3\nvotedFor=s0\n");
  }

  @Test
  void anIntactLogIsNotChanged() throws IOException {
    assertThat(repair()).isEqualTo(clean(3, 8, 3));
  }

  @Test
  void aMissingLogIsEmpty() throws IOException {
    assertThat(
            RaftLog.repair(
                directory.resolve("current"), RaftLog.Committed.UNKNOWN, unchanged -> {}))
        .isEqualTo(clean(0, -1, -1));
    assertThat(directory.resolve("current")).doesNotExist();
  }

  /** Simulates a kill between renaming a full segment and creating the next one. */
  @Test
  void aLogWithoutAnOpenSegmentIsIntact() throws IOException {
    Files.delete(file("log_inprogress_7"));
    assertThat(repair()).isEqualTo(clean(2, 6, 3));
  }

  @Test
  void aTornEntryIsRemovedWithAWarning() throws IOException {
    Logger log = (Logger) LoggerFactory.getLogger(RaftLog.class);
    ListAppender<ILoggingEvent> events = new ListAppender<>();
    events.start();
    log.addAppender(events);
    log.setAdditive(false);
    try {
      Path torn = file("log_inprogress_7");
      int offset = last.offset(1);
      Files.write(torn, Arrays.copyOf(Arrays.copyOf(last.exact(), offset + 50), 8192));

      assertThat(repair()).isEqualTo(new RaftLog(3, 0, 7, 3, 50));
      assertThat(torn).hasSize(offset);
      assertThat(events.list).hasSize(1);
      assertThat(events.list.get(0).getLevel()).isEqualTo(Level.WARN);
      assertThat(events.list.get(0).getFormattedMessage())
          .contains("Raft log entry, 8,", "50 bytes from " + torn, "offset " + offset);
      // A second repair finds nothing to remove.
      assertThat(repair()).isEqualTo(clean(3, 7, 3));
    } finally {
      log.setAdditive(true);
      log.detachAppender(events);
    }
  }

  /**
   * A crash may interrupt Ratis while it creates the file, allocates space and writes the header.
   * Ratis deletes such an incomplete segment itself.
   */
  @Test
  void aNewSegmentWithoutEntriesIsNotChanged() throws IOException {
    for (int size : new int[] {0, 1, 4, 7, 8, 4096}) {
      for (int headerBytes = 0; headerBytes <= Math.min(size, 8); headerBytes++) {
        byte[] content = Arrays.copyOf(Arrays.copyOf(last.exact(), headerBytes), size);
        Files.write(file("log_inprogress_7"), content);
        assertThat(repair())
            .as("%d bytes, %d of the header", size, headerBytes)
            .isEqualTo(clean(3, 6, 3));
        if (size > 0) {
          // Ratis removes an empty file before it would read it.
          assertThat(RatisSegment.read(file("log_inprogress_7"))).isEmpty();
        }
      }
    }
  }

  /** Ratis would mistake a segment without a header for a new one and delete it. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 7})
  void aSegmentWithEntriesButNoHeaderIsRejected(int from) throws IOException {
    Path open = file("log_inprogress_7");
    byte[] content = last.padded();
    Arrays.fill(content, from, 8, (byte) 0);
    Files.write(open, content);
    assertRejected(open, 0, "expected the header \"RaftLog1\", found other bytes");
    assertThat(RatisSegment.read(open)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"log_0-3", "log_4-6"})
  void aTornEntryInAClosedSegmentIsRejected(String name) throws IOException {
    Path closed = file(name);
    byte[] content = Files.readAllBytes(closed);
    for (int size = 0; size < content.length; size++) {
      Files.write(closed, Arrays.copyOf(content, size));
      assertCorrupt();
      Files.write(closed, Arrays.copyOf(Arrays.copyOf(content, size), content.length + 4096));
      // Overwriting zeros with zeros corrupts nothing.
      if (!Arrays.equals(content, Arrays.copyOf(Files.readAllBytes(closed), content.length))) {
        assertCorrupt();
      }
    }
    Files.write(closed, content);
    assertThat(repair().entries()).isEqualTo(9);
  }

  /** Ratis would mistake the corrupt length for a torn write and silently drop the entry. */
  @Test
  void aLengthBeyondTheEndOfAClosedSegmentIsRejected() throws IOException {
    Path closed = file("log_4-6");
    byte[] content = second.exact();
    content[second.offset(1)] = 0x7f;
    Files.write(closed, content);
    assertThat(RatisSegment.read(closed)).hasSize(1);

    assertRejected(closed, second.offset(1), "expected entry 5");
  }

  @Test
  void aClosedSegmentWithFewerEntriesThanInItsNameIsRejected() throws IOException {
    Path closed = file("log_4-6");
    Files.write(closed, Arrays.copyOf(second.exact(), second.offset(2)));
    assertRejected(closed, second.offset(2), "expected entry 6, found the end of the file");
    Files.write(closed, Arrays.copyOf(Files.readAllBytes(closed), 4096));
    assertRejected(closed, second.offset(2), "expected entry 6, found zeros");
  }

  /** Ratis also ignores and removes bytes after a closed segment's last entry. */
  @Test
  void bytesAfterTheLastEntryOfAClosedSegmentAreIgnored() throws IOException {
    Path closed = file("log_4-6");
    Files.move(closed, file("log_4-5"));
    Files.move(file("log_inprogress_7"), file("log_inprogress_6"));
    Files.write(
        file("log_inprogress_6"),
        RatisSegment.of(RatisSegment.entries(new Random(2), 6, 30)).padded());
    assertThat(repair()).isEqualTo(clean(3, 6, 3));
  }

  @Test
  void anEntryWithAnUnexpectedIndexIsRejected() throws IOException {
    Files.move(file("log_inprogress_7"), file("log_inprogress_8"));
    Files.move(file("log_4-6"), file("log_4-7"));
    Files.write(
        file("log_4-7"),
        RatisSegment.of(RatisSegment.entries(new Random(2), 4, 30, 30, 30, 30)).exact());
    assertRejected(file("log_inprogress_8"), 8, "expected entry 8, found entry 7");
  }

  @Test
  void aGapBetweenSegmentsIsRejected() throws IOException {
    Files.delete(file("log_4-6"));
    assertRejected(
        file("log_inprogress_7"),
        NAME,
        "expected a segment that continues "
            + file("log_0-3")
            + ", found one that begins with entry 7");
  }

  @Test
  void overlappingSegmentsAreRejectedAsLeftoversOfACopy() throws IOException {
    Files.write(file("log_4-4"), second.exact());
    assertLeftovers("log_4-6", "log_4-4");
  }

  @Test
  void aSegmentAfterTheOpenOneIsRejectedAndNothingIsRemoved() throws IOException {
    byte[] torn = Arrays.copyOf(last.padded(), last.offset(1) + 50);
    Files.write(file("log_inprogress_7"), torn);
    Files.write(file("log_inprogress_9"), last.padded());
    assertLeftovers("log_inprogress_9", "log_inprogress_7");
    assertThat(file("log_inprogress_7")).hasBinaryContent(torn);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "log_inprogress_9.bak",
        "log_3-2",
        "log_1-99999999999999999999",
        "log_inprogress_9."
      })
  void aMalformedNameThatRatisWouldReadAsASegmentIsRejected(String name) throws IOException {
    Files.write(file(name), last.padded());
    assertRejected(file(name), NAME, "found " + name);
  }

  @Test
  void otherFilesInTheDirectoryAreIgnored() throws IOException {
    for (String name :
        new String[] {"raft-meta.conf", "log_0-3.bak", "xlog_0-3", "log_inprogress_"}) {
      Files.write(file(name), new byte[] {1, 2, 3});
    }
    assertThat(repair().entries()).isEqualTo(9);
  }

  @Test
  void aTornEntryIsNotRemovedFromACorruptLog() throws IOException {
    byte[] torn = Arrays.copyOf(last.padded(), last.offset(1) + 50);
    Files.write(file("log_inprogress_7"), torn);
    byte[] corrupt = first.exact();
    corrupt[60] ^= 1;
    Files.write(file("log_0-3"), corrupt);
    assertCorrupt();
    assertThat(file("log_inprogress_7")).hasBinaryContent(torn);
  }

  @Test
  void aCorruptLogIsReportedWithTheFileAndTheRemedy() throws IOException {
    byte[] corrupt = first.exact();
    corrupt[first.offset(2) + 20] ^= 1;
    Files.write(file("log_0-3"), corrupt);
    assertThatThrownBy(this::repair)
        .hasMessageStartingWith(
            file("log_0-3") + ", offset " + first.offset(2) + ": expected entry 2 or ")
        .hasMessageContaining(", found other bytes; nothing was changed")
        .hasMessageContaining("let it rejoin");
  }

  private Path file(String name) {
    return directory.resolve(name);
  }

  /** Returns the expected summary of a log without a torn entry. */
  private static RaftLog clean(int segments, long lastIndex, long lastTerm) {
    return new RaftLog(segments, lastIndex < 0 ? -1 : 0, lastIndex, lastTerm, 0);
  }

  private void assertLeftovers(String later, String earlier) {
    assertThatThrownBy(this::repair)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageContainingAll(file(later) + " overlaps " + earlier, "leftovers", "--delete")
        .hasMessageNotContaining("missing");
  }

  private RaftLog repair() throws IOException {
    return RaftLog.repair(directory, RaftLog.Committed.UNKNOWN, unchanged -> {});
  }

  private void assertCorrupt() {
    assertThatThrownBy(this::repair).isInstanceOf(DataDirectoryException.class);
  }

  private void assertRejected(Path file, int offset, String finding) {
    assertThatThrownBy(this::repair)
        .isInstanceOf(DataDirectoryException.class)
        .hasMessageStartingWith(file + (offset < 0 ? ": " : ", offset " + offset + ": "))
        .hasMessageContaining(finding);
  }
}
