package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code committed}: a log index that is committed, and was synced on this disk. Without
 * it, a log that has lost its end looks like a shorter log, and damage there like a torn write.
 *
 * <p>A committed entry leaves the log only for a snapshot. So an old record stays true, even after
 * a crash or a run of a release that does not know the file. The file holds no data, and a missing
 * or unreadable one only disables the check. Failures are therefore only logged, and only once.
 *
 * <pre>
 * format=1
 * index=INDEX
 * crc32c=CHECKSUM
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class CommitRecord {
  private static final Logger LOG = LoggerFactory.getLogger(CommitRecord.class);
  private static final Pattern INDEX = Pattern.compile("index=(\\d{1,18})\n");
  private static final int MAX_FILE_BYTES = 256;

  /** Explains why committed entries can be gone although no file was touched. */
  static final String LOST_BY_DISK =
      "A disk that fails or ignores flushes can lose synced data in a power failure. If a majority"
          + " of the servers reports this, none can rejoin: fork a new cluster from all their"
          + " directories, with --drop-damaged";

  private final Path file;
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** Whether the file was overwritten after its last fsync. Guarded by this. */
  private boolean needsSync;

  /** Creates the record of a server's directory. Reads and writes nothing yet. */
  public CommitRecord(DataDirectory directory) {
    this(directory.raftDirectory());
  }

  CommitRecord(RaftDirectory raft) {
    this.file = raft.path().resolve("committed");
  }

  /**
   * Records an index durably, unless the record is as high already: after a restart, a server's
   * commit index begins at its snapshot. First makes the name of an installed snapshot durable,
   * because the index may be its last one. Creates no directory. A failure leaves the earlier
   * record.
   */
  public synchronized void raiseTo(long index) {
    if (index <= read()) {
      sync();
      return;
    }
    Path temporary = file.resolveSibling("committed.tmp");
    try {
      DurableFiles.forceParent(file);
      DurableFiles.replace(file, temporary, text(index).getBytes(US_ASCII));
      needsSync = false;
    } catch (IOException e) {
      warnOnce("Cannot record the commit index " + index + " in " + file + ": " + e);
      var _ = temporary.toFile().delete();
    }
  }

  /**
   * Records the index of a synced log entry like {@link #raiseTo}, but usually without an fsync. A
   * power failure before {@link #sync} may leave an earlier record.
   *
   * <p>The file is overwritten in place, which is atomic because it has one sector and keeps its
   * length. An unsynced replacement could leave an empty file instead.
   */
  public synchronized void raiseWithoutSync(long index) {
    long recorded = read();
    if (index > recorded && !overwrite(recorded, index)) {
      raiseTo(index);
    }
  }

  /** Returns false if the file must be replaced instead. */
  private boolean overwrite(long recorded, long index) {
    byte[] content = text(index).getBytes(US_ASCII);
    try {
      if (recorded < 0 || content.length != text(recorded).length() || mayHaveOtherNames()) {
        return false;
      }
      Files.write(file, content, StandardOpenOption.WRITE);
      needsSync = true;
      return true;
    } catch (IOException e) {
      // If the replacement fails too, it reports that.
      return false;
    }
  }

  /** A copy of the directory that has a hard link to the file must keep its own, older record. */
  private boolean mayHaveOtherNames() throws IOException {
    return !file.getFileSystem().supportedFileAttributeViews().contains("unix")
        || (int) Files.getAttribute(file, "unix:nlink") != 1;
  }

  /** Makes the latest record durable. Does not use the disk if it is durable already. */
  public synchronized void sync() {
    if (!needsSync) {
      return;
    }
    needsSync = false;
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.force(false);
    } catch (IOException e) {
      warnOnce("Cannot record the commit index in " + file + ": " + e);
    }
  }

  private void warnOnce(String message) {
    if (!hasWarned.getAndSet(true)) {
      LOG.warn(message);
    }
  }

  /** Returns the recorded index; -1 if there is no usable record. */
  long read() {
    try (InputStream in = Files.newInputStream(file)) {
      String text = new String(in.readNBytes(MAX_FILE_BYTES), US_ASCII);
      Matcher line = INDEX.matcher(text);
      long index = line.find() ? Long.parseLong(line.group(1)) : -1;
      if (text.equals(text(index))) {
        return index;
      }
      warnOnce("Ignoring " + file + ", which is corrupt or has a newer format than 1");
    } catch (NoSuchFileException e) {
      // The server is new, or has run only with an earlier release.
    } catch (IOException e) {
      warnOnce("Ignoring " + file + ", which cannot be read: " + e);
    }
    return -1;
  }

  private static String text(long index) {
    return Incarnation.withChecksum("format=1\nindex=" + index + "\n");
  }

  /**
   * Checks that the log or a snapshot reaches the recorded index.
   *
   * @param snapshots returns the last index of any snapshot. It is called only if the log ends
   *     earlier, because it may open the database
   * @throws DataDirectoryException if neither does
   */
  void check(RaftLog log, RaftLog.Committed snapshots) throws IOException {
    long committed = read();
    if (log.lastIndex() >= committed) {
      return;
    }
    long end = Math.max(log.lastIndex(), snapshots.index());
    if (end < committed) {
      throw new DataDirectoryException(
          ("%s: expected a log or a snapshot up to entry %s, which the server had committed and"
                  + " synced, found %s. Acknowledged writes are missing. If files such as"
                  + " current/log_* were deleted, cut short, replaced by older ones or copied from a"
                  + " running server, put the right ones back; otherwise let the server rejoin the"
                  + " cluster. %s. %s")
              .formatted(
                  file,
                  committed,
                  end < 0 ? "neither" : "data only up to entry " + end,
                  LOST_BY_DISK,
                  DamagedSnapshotsException.LAST_COPY),
          true);
    }
  }
}
