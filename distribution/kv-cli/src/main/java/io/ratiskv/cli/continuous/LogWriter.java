package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFile.LogRecord;
import io.ratiskv.cli.continuous.LogFormat.Header;
import io.ratiskv.statemachine.runtime.DurableFiles;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends entries to the log files, durably. It never changes what a file has, and never continues
 * a file after a restart or a failure. It opens the file for each append, so that it cannot write
 * to one that has left the directory. Not thread-safe.
 */
final class LogWriter {
  private static final long MAX_FILE_BYTES = 16 << 20;
  private static final Duration MAX_FILE_AGE = Duration.ofHours(1);

  private final Path directory;
  private final BackupClock clock;

  /** The file with the last entry; null if there is none. */
  private @Nullable Path file;

  /** Whether the next record may go into that file. */
  private boolean continuesFile;

  private boolean endsInDamage;
  private long fileBytes;
  private long fileStartNanos;

  /** The latest time in the last file. */
  private long fileMillis;

  private @Nullable CopiedEntry last;
  private @Nullable CopiedEntry lastWrite;
  private long lastMillis;
  private long version;

  private LogWriter(Path directory, BackupClock clock) {
    this.directory = directory;
    this.clock = clock;
  }

  /** Continues after the last intact record. Renames the last files if they have no such record. */
  static LogWriter resume(
      BackupDirectory directory, long epoch, BackupClock clock, Consumer<String> warnings)
      throws IOException {
    LogWriter writer = new LogWriter(directory.path(), clock);
    Deque<LogFile> files = new ArrayDeque<>(directory.logs());
    while (writer.last == null && !files.isEmpty()) {
      LogFile log = files.removeLast();
      writer.read(log, epoch, warnings);
      if (writer.last == null) {
        writer.endsInDamage = false;
        warnings.accept(
            log.path()
                + " has no intact record, and was renamed to "
                + BackupDirectory.setAside(log.path()));
      } else {
        // A process that was killed may not have synced its last record.
        try (FileChannel previous = FileChannel.open(log.path(), StandardOpenOption.WRITE)) {
          previous.force(true);
          writer.file = log.path();
          writer.fileBytes = previous.size();
        }
      }
    }
    while (writer.lastWrite == null && !files.isEmpty()) {
      LogWriter earlier = new LogWriter(directory.path(), clock);
      earlier.read(files.removeLast(), epoch, damage -> {});
      writer.lastWrite = earlier.lastWrite;
    }
    return writer;
  }

  private void read(LogFile log, long epoch, Consumer<String> warnings) throws IOException {
    try (LogFile.Reader reader = log.open()) {
      reader.checkEpoch(epoch);
      for (LogRecord found = reader.next(); found != null; found = reader.next()) {
        count(found.entries(), found.frame().version());
      }
      String tear = reader.tear();
      if (tear != null) {
        endsInDamage = true;
        warnings.accept(tear + "; copying the entries from there on again");
      }
    } catch (DamagedLogException e) {
      endsInDamage = true;
      warnings.accept(e.getMessage() + "; copying the entries from there on again");
    }
  }

  /**
   * Returns whether a replay to the end fails, until the next file supersedes a corrupt or torn
   * record.
   */
  boolean endsInDamage() {
    return endsInDamage;
  }

  /** Returns the last entry on disk that has data; null if there is none. */
  @Nullable CopiedEntry lastWrite() {
    return lastWrite;
  }

  /** Returns a lower bound on the version after the last entry. */
  long version() {
    return version;
  }

  /** Returns the last entry that is on disk; null if there is none. */
  @Nullable CopiedEntry last() {
    return last;
  }

  /** Returns the time of the last entry that has one; 0 if none is known. */
  long lastMillis() {
    return lastMillis;
  }

  /**
   * Appends consecutive entries. They may begin after a gap.
   *
   * @param version the version after the last of them; 0 if it is unknown
   * @throws NoSuchFileException if the last file or the directory is gone
   * @throws DamagedLogException if another process has changed the length of the last file
   */
  void append(long epoch, List<CopiedEntry> entries, long version) throws IOException {
    long millis = 0;
    for (int i = entries.size() - 1; i >= 0 && millis == 0; i--) {
      millis = entries.get(i).wallMillis();
    }
    byte[] encoded = LogFormat.encodeRecord(entries, version, millis);
    long firstIndex = entries.get(0).index();
    long lastIndex = last == null ? 0 : last.index();
    if (firstIndex != lastIndex + 1
        || fileBytes >= MAX_FILE_BYTES
        || clock.hasPassed(MAX_FILE_AGE, fileStartNanos)) {
      close();
    }
    try {
      checkLength();
      if (file != null && continuesFile) {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.APPEND)) {
          Channels.newOutputStream(channel).write(encoded);
          channel.force(true);
        }
      } else {
        create(new Header(epoch, firstIndex, lastIndex, fileMillis), encoded);
      }
    } catch (IOException e) {
      close();
      throw e;
    }
    fileBytes += encoded.length;
    count(entries, version);
  }

  /** A file that has ended can be longer, by what a failed append left. */
  private void checkLength() throws IOException {
    if (file != null) {
      long length = Files.size(file);
      if (length < fileBytes || (continuesFile && length > fileBytes)) {
        throw new DamagedLogException(file, "it has " + length + " bytes instead of " + fileBytes);
      }
    }
  }

  /** Creates a file atomically with its first record. */
  private void create(Header header, byte[] firstRecord) throws IOException {
    Path partial = directory.resolve(BackupDirectory.PARTIAL + "log");
    Path path = BackupDirectory.newLog(directory, header.firstIndex()).path();
    try {
      DurableFiles.write(
          partial,
          out -> {
            out.write(header.encode());
            out.write(firstRecord);
          });
      Files.move(partial, path, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
    DurableFiles.forceDirectory(directory);
    file = path;
    continuesFile = true;
    endsInDamage = false;
    fileBytes = Header.BYTES;
    fileStartNanos = clock.nanos();
    fileMillis = 0;
  }

  private void count(List<CopiedEntry> entries, long versionAfter) {
    version = Math.max(version, versionAfter);
    for (CopiedEntry entry : entries) {
      long millis = entry.wallMillis();
      last = entry;
      lastWrite = entry.data().isEmpty() ? lastWrite : entry;
      lastMillis = millis == 0 ? lastMillis : millis;
      fileMillis = Math.max(fileMillis, millis);
    }
  }

  /** Ends the current file. A later {@link #append} begins another. */
  void close() {
    continuesFile = false;
  }
}
