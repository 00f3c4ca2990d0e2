package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFile.LogRecord;
import io.ratiskv.cli.continuous.LogFormat.Header;
import io.ratiskv.statemachine.DurableFiles;
import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Appends entries to the log files, durably. It never changes what a file has, and never continues
 * a file after a restart or a failure. Not thread-safe.
 */
final class LogWriter implements Closeable {
  private static final long MAX_FILE_BYTES = 16 << 20;
  private static final Duration MAX_FILE_AGE = Duration.ofHours(1);

  private final Path directory;

  /** A stream, because an interrupt would close a channel. Null if the next record needs a file. */
  private @Nullable FileOutputStream file;

  private long fileBytes;
  private long fileStartNanos;

  /** The latest time in the last file. */
  private long fileMillis;

  private @Nullable CopiedEntry last;
  private long lastMillis;

  private LogWriter(Path directory) {
    this.directory = directory;
  }

  /** Continues after the last intact record. Renames the last files if they have no such record. */
  static LogWriter resume(BackupDirectory directory, Consumer<String> warnings) throws IOException {
    LogWriter writer = new LogWriter(directory.path());
    List<LogFile> files = directory.logs();
    for (int i = files.size() - 1; i >= 0 && writer.last == null; i--) {
      Path path = files.get(i).path();
      try (LogFile.Reader reader = files.get(i).open()) {
        for (LogRecord found = reader.next(); found != null; found = reader.next()) {
          found.entries().forEach(writer::count);
        }
      } catch (DamagedLogException e) {
        warnings.accept(e.getMessage() + "; copying the entries from there on again");
      }
      if (writer.last == null) {
        Path aside = path.resolveSibling(path.getFileName() + ".corrupt");
        Files.move(path, aside, StandardCopyOption.ATOMIC_MOVE);
        warnings.accept(path + " has no intact record, and was renamed to " + aside.getFileName());
      }
    }
    if (writer.last != null) {
      // A process that was killed may not have synced its last record.
      Path path = directory.logsFrom(writer.last.index()).get(0).path();
      try (FileOutputStream previous = new FileOutputStream(path.toFile(), true)) {
        previous.getFD().sync();
      }
    }
    return writer;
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
        || System.nanoTime() - fileStartNanos >= MAX_FILE_AGE.toNanos()) {
      close();
    }
    try {
      if (file == null) {
        create(new Header(epoch, firstIndex, lastIndex, fileMillis), encoded);
      } else {
        file.write(encoded);
        file.getFD().sync();
      }
    } catch (IOException e) {
      close();
      throw e;
    }
    fileBytes += encoded.length;
    entries.forEach(this::count);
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
    file = new FileOutputStream(path.toFile(), true);
    fileBytes = Header.BYTES;
    fileStartNanos = System.nanoTime();
    fileMillis = 0;
  }

  private void count(CopiedEntry entry) {
    long millis = entry.wallMillis();
    last = entry;
    lastMillis = millis == 0 ? lastMillis : millis;
    fileMillis = Math.max(fileMillis, millis);
  }

  /** Ends the current file. A later {@link #append} begins another. */
  @Override
  public void close() throws IOException {
    FileOutputStream open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }
}
