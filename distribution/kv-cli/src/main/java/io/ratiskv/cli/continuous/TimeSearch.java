package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogFile.LogRecord;
import io.ratiskv.cli.continuous.LogFormat.Header;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the first entry whose time is not before a given one. Normally reads two files, and the
 * headers of those before them.
 */
final class TimeSearch {
  enum Outcome {
    FOUND,
    /** The entries before the one that was found are unavailable. */
    IN_GAP,
    /** The entries before the one that was found have no time, so it may lie among them. */
    UNTIMED,
    BEYOND_END
  }

  /** What a search found. The index is {@link Long#MAX_VALUE} if it is beyond the end. */
  record Result(Outcome outcome, long index) {}

  /** The clocks of two leaders may differ by this much before a time counts as repeated. */
  private static final long MAX_SKEW_MILLIS = 1000;

  /** How far beyond a time every record is compared with it. This bounds the reading. */
  private static final long READ_AHEAD_MILLIS = Duration.ofDays(1).toMillis();

  private final long millis;
  private long lastIndex = -1;

  /** The outcome if the next entry is the first that is late enough. */
  private Outcome outcome = Outcome.IN_GAP;

  private TimeSearch(long millis) {
    this.millis = millis;
  }

  static Result find(List<LogFile> files, long millis) throws IOException {
    TimeSearch search = new TimeSearch(millis);
    for (LogFile file : files.subList(firstToRead(files, millis), files.size())) {
      Result found = search.in(file);
      if (found != null) {
        return found;
      }
    }
    return new Result(Outcome.BEYOND_END, Long.MAX_VALUE);
  }

  /**
   * Returns whether an entry after {@code index} is clearly earlier than a time. Looks at the
   * following day of the log, at the newest file, and at the headers between them.
   */
  static boolean returnsTo(BackupDirectory directory, long index, long millis) throws IOException {
    long earlier = millis - MAX_SKEW_MILLIS;
    List<LogFile> files = directory.logsFrom(index);
    for (int i = 0; i < files.size(); i++) {
      try (LogFile.Reader reader = files.get(i).open()) {
        long previous = reader.header().previousMillis();
        if (i > 1 && isBefore(previous, earlier)) {
          return true;
        }
        boolean isRead = i <= 1 || previous < millis + READ_AHEAD_MILLIS || i == files.size() - 1;
        for (LogRecord found = isRead ? reader.next() : null;
            found != null;
            found = reader.next()) {
          if (found.frame().lastIndex() > index && isBefore(found.frame().millis(), earlier)) {
            return true;
          }
        }
      } catch (DamagedLogException e) {
        // A replay reports the damage if it matters.
      }
    }
    return false;
  }

  private static boolean isBefore(long millis, long limit) {
    return millis != 0 && millis < limit;
  }

  /** Returns the position of the last file that is known to have only earlier times, or 0. */
  private static int firstToRead(List<LogFile> files, long millis) throws IOException {
    int earlier = 0;
    for (int i = 1; i < files.size(); i++) {
      Header header = files.get(i).header();
      if (header != null && header.previousMillis() >= millis) {
        break;
      }
      earlier = header == null || header.previousMillis() == 0 ? earlier : i - 1;
    }
    return earlier;
  }

  private @Nullable Result in(LogFile file) throws IOException {
    try (LogFile.Reader reader = file.open()) {
      for (LogRecord found = reader.next(); found != null; found = reader.next()) {
        for (CopiedEntry entry : found.entries()) {
          if (isLateEnough(entry)) {
            return new Result(outcome, entry.index());
          }
        }
      }
    } catch (DamagedLogException e) {
      // The next file shows whether entries are missing.
    }
    return null;
  }

  private boolean isLateEnough(CopiedEntry entry) {
    if (entry.index() > lastIndex + 1) {
      outcome = Outcome.IN_GAP;
    }
    lastIndex = entry.index();
    if (entry.data().isEmpty()) {
      return false;
    }
    long written = entry.wallMillis();
    if (written != 0 && written >= millis) {
      return true;
    }
    outcome = written == 0 ? Outcome.UNTIMED : Outcome.FOUND;
    return false;
  }
}
