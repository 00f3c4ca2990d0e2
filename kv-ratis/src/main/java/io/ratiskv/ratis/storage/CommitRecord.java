package io.ratiskv.ratis.storage;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code committed}: a log index that was committed, and on this disk, when the server
 * stopped. Without it, a log that has lost its last files looks like a shorter log.
 *
 * <p>A committed entry leaves the log only for a snapshot. So an old record stays true, even after
 * a crash or a run of a release that does not know the file. The file holds no data, and a missing
 * or unreadable one only disables the check.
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

  private final Path file;

  /** Creates the record of a server's directory. Reads and writes nothing yet. */
  public CommitRecord(DataDirectory directory) {
    this(directory.raftDirectory());
  }

  CommitRecord(RaftDirectory raft) {
    this.file = raft.path().resolve("committed");
  }

  /**
   * Records an index durably, unless the record is as high already: after a restart, a server's
   * commit index begins at its snapshot. Creates no directory. A failure is only logged, and leaves
   * the earlier record.
   */
  public synchronized void raiseTo(long index) {
    if (index <= read()) {
      return;
    }
    Path temporary = file.resolveSibling("committed.tmp");
    try {
      DurableFiles.replace(file, temporary, text(index).getBytes(US_ASCII));
    } catch (IOException e) {
      LOG.warn("Cannot record the commit index {} in {}: {}", index, file, e.toString());
      boolean unused = temporary.toFile().delete();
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
      LOG.warn("Ignoring {}, which is corrupt or has a newer format than 1", file);
    } catch (NoSuchFileException e) {
      // The server has never stopped, or only with an earlier release.
    } catch (IOException e) {
      LOG.warn("Ignoring {}, which cannot be read: {}", file, e.toString());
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
          ("%s: expected a log or a snapshot up to entry %s, which the server had when it stopped,"
                  + " found %s. Acknowledged writes are missing: files such as current/log_* were"
                  + " deleted, cut short or replaced by older ones. Put them back, or let the server"
                  + " rejoin the cluster. %s")
              .formatted(
                  file,
                  committed,
                  end < 0 ? "neither" : "data only up to entry " + end,
                  DamagedSnapshotsException.LAST_COPY),
          true);
    }
  }
}
