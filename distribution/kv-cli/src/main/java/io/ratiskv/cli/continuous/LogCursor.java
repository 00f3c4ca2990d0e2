package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFile.LogRecord;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads consecutive entries across log files, until one is unavailable. Not thread-safe. */
final class LogCursor implements Closeable {
  private final Deque<LogFile> files;
  private final Deque<CopiedEntry> entries = new ArrayDeque<>();
  private final long epoch;
  private final LongSteps.Step progress;
  private LogFile.@Nullable Reader reader;
  private long nextIndex;
  private boolean isDamaged;

  /**
   * Creates a cursor, which closes {@code progress}.
   *
   * @param files see {@link BackupDirectory#logsFrom}
   */
  LogCursor(List<LogFile> files, long epoch, long nextIndex, LongSteps.Step progress) {
    this.files = new ArrayDeque<>(files);
    this.epoch = epoch;
    this.nextIndex = nextIndex;
    this.progress = progress;
  }

  /** Returns the next entry; null at the end of the log, at a gap, and at a damaged file. */
  @Nullable CopiedEntry next() throws IOException {
    try {
      while (entries.isEmpty() && !isDamaged) {
        LogRecord found = nextRecord();
        if (found == null) {
          return null;
        }
        progress.advance(found.body().length);
        if (found.frame().lastIndex() >= nextIndex) {
          found.entries().stream().filter(each -> each.index() >= nextIndex).forEach(entries::add);
        }
      }
    } catch (DamagedLogException e) {
      isDamaged = true;
    }
    if (isDamaged) {
      return null;
    }
    nextIndex++;
    return entries.remove();
  }

  /** Returns whether {@link #next} has returned null because the directory has nothing further. */
  boolean isAtEnd() {
    return !isDamaged && files.isEmpty();
  }

  /** Describes the torn record at which {@link #next} has returned null; null if there is none. */
  @Nullable String tear() {
    return reader == null ? null : reader.tear();
  }

  /** Changes files as early as possible, and so never reads what a killed writer left behind. */
  private @Nullable LogRecord nextRecord() throws IOException {
    if (!files.isEmpty() && files.element().firstIndex() <= nextIndex) {
      closeFile();
      LogFile file = files.remove();
      reader = file.open();
      reader.checkEpoch(epoch);
    }
    return reader == null ? null : reader.next();
  }

  private void closeFile() throws IOException {
    if (reader != null) {
      reader.close();
      reader = null;
    }
  }

  @Override
  public void close() throws IOException {
    progress.close();
    closeFile();
  }
}
