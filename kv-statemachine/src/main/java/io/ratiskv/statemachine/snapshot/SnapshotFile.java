package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A snapshot file on a server's disk, named {@code snapshot.TERM_INDEX}.
 *
 * @param term the term of its last entry, from the file name
 * @param index the index of its last entry, from the file name
 */
public record SnapshotFile(Path file, long term, long index) {
  private static final Pattern NAME = Pattern.compile("snapshot\\.(\\d{1,18})_(\\d{1,18})");

  /** The typical size of an entry's version and two lengths. */
  private static final long ENTRY_OVERHEAD_BYTES = 8;

  public static String name(long term, long index) {
    return "snapshot." + term + "_" + index;
  }

  /** Returns the snapshots in {@code directory}, newest first; none if it does not exist. */
  public static List<SnapshotFile> list(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    List<SnapshotFile> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        Matcher name = NAME.matcher(String.valueOf(file.getFileName()));
        if (name.matches()) {
          long term = Long.parseLong(name.group(1));
          found.add(new SnapshotFile(file, term, Long.parseLong(name.group(2))));
        }
      }
    }
    found.sort(
        Comparator.comparingLong(SnapshotFile::term)
            .thenComparingLong(SnapshotFile::index)
            .reversed());
    return Collections.unmodifiableList(found);
  }

  /**
   * Returns whether the snapshot ends after the given entry, comparing terms first as Raft does.
   */
  public boolean isAfter(long otherTerm, long otherIndex) {
    return term > otherTerm || (term == otherTerm && index > otherIndex);
  }

  /**
   * Verifies the whole file without loading its data, and returns its summary.
   *
   * @throws CorruptSnapshotException if it is corrupt
   */
  public SnapshotSummary check() throws IOException {
    return check(LongSteps.logged());
  }

  /** Verifies the file like {@link #check()}, and reports the progress. */
  public SnapshotSummary check(LongSteps steps) throws IOException {
    SnapshotSummary summary = steps.verify(file);
    checkName(summary.term(), summary.index());
    return summary;
  }

  /**
   * Reads the whole file into memory.
   *
   * @throws CorruptSnapshotException if it is corrupt
   * @throws OutOfMemoryError if the heap is full; names the heap that large data needs
   */
  public SnapshotReader.Loaded load() throws IOException {
    SnapshotReader.Loaded loaded;
    try {
      loaded = SnapshotReader.read(file);
    } catch (OutOfMemoryError e) {
      // What was loaded is garbage by now.
      DataHeap heap = new DataHeap(SnapshotReader.dataBytes(file), MemoryShare.HEAP_BYTES);
      throw heap.isTight() ? new DataHeap.Exceeded(heap) : e;
    }
    checkName(loaded.term(), loaded.index());
    return loaded;
  }

  /** Estimates the length of a snapshot with this many keys, and bytes of keys and values. */
  public static long estimateLength(long keys, long bytes) {
    return bytes + ENTRY_OVERHEAD_BYTES * keys;
  }

  /** Estimates the length of the complete file. Reads only the header. */
  public long estimateLength() throws IOException {
    SnapshotSummary header = SnapshotReader.header(file);
    return estimateLength(header.keys(), header.bytes());
  }

  /**
   * Checks that the heap is at least as large as the data. Reads only the header.
   *
   * @throws IOException if it is not
   */
  public void checkHeap(long heapBytes) throws IOException {
    new DataHeap(SnapshotReader.dataBytes(file), heapBytes).check();
  }

  /**
   * Checks that the disk can hold the complete file. Reads only the header.
   *
   * @throws IOException if it cannot
   */
  public void checkSpace(long freeBytes) throws IOException {
    long needed = estimateLength();
    if (needed > freeBytes) {
      throw new IOException(
          String.format(
              "the snapshot has about %s bytes, but the disk has only %s bytes free. Free twice"
                  + " the snapshot's size, which its import or the next snapshot needs",
              needed, freeBytes));
    }
  }

  /** Checks that the disk of a partial file can hold the rest of it. */
  public void checkSpace() throws IOException {
    // Files.getFileStore fails in a chroot, and some file systems report no size.
    long free = file.toFile().getUsableSpace();
    if (file.toFile().getTotalSpace() > 0) {
      checkSpace(free + Files.size(file));
    }
  }

  public void checkName(long foundTerm, long foundIndex) throws CorruptSnapshotException {
    if (foundTerm != term || foundIndex != index) {
      throw new CorruptSnapshotException(
          file.toString(),
          0,
          "term and index as in the file's name",
          foundTerm + " and " + foundIndex);
    }
  }
}
