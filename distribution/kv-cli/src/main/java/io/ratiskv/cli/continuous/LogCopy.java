package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.protocol.v1.ReadLogReply;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The position of a continuous backup in the log. It merges the replies of all servers, and decides
 * when the entries that it needs are lost. Thread-safe.
 */
final class LogCopy implements Closeable {
  /** How long to wait for a server that may still have the entries that others have purged. */
  private static final Duration GAP_DELAY = Duration.ofSeconds(15);

  private final BackupDirectory directory;
  private final LogWriter writer;
  private final Consumer<String> warnings;

  /** The servers that have purged the entry at {@link #nextIndex}. */
  private final Set<String> purged = new HashSet<>();

  private long purgedNanos;
  private long copiedNanos = System.nanoTime();
  private OptionalLong epoch;

  /** The next entry to copy; 0 until a server has responded to a new backup. */
  private long nextIndex;

  /** The first of the consecutive entries that end before {@link #nextIndex}. */
  private long runStart;

  /** The last entry of the newest intact full backup; -1 if there is none. */
  private long backupIndex = -1;

  private boolean isClosed;

  /** Resumes where the directory ends. Reads the log after the newest full backup. */
  LogCopy(BackupDirectory directory, Consumer<String> warnings) throws IOException {
    this.directory = directory;
    this.warnings = warnings;
    this.epoch = directory.epoch();
    this.writer = LogWriter.resume(directory, warnings);
    CopiedEntry last = writer.last();
    nextIndex = last == null ? 0 : last.index() + 1;
    runStart = nextIndex;
    List<FullBackup> backups = directory.backups();
    if (!backups.isEmpty()) {
      FullBackup newest = backups.get(backups.size() - 1);
      backupIndex = newest.index();
      nextIndex = last == null ? backupIndex + 1 : nextIndex;
      runStart = reachesEnd(newest) ? Math.min(nextIndex, backupIndex + 1) : nextIndex;
    }
  }

  private boolean reachesEnd(FullBackup backup) throws IOException {
    BackupDirectory now = BackupDirectory.list(directory.path());
    Inventory inventory =
        Inventory.of(now, List.of(backup), now.logsFrom(backup.index() + 1), null);
    return inventory.ranges().stream().anyMatch(range -> range.last().index() >= nextIndex - 1);
  }

  synchronized long nextIndex() {
    return nextIndex;
  }

  /** Returns whether a full backup and the log together restore everything that is copied. */
  synchronized boolean isRestorable() {
    return backupIndex >= 0 && backupIndex + 1 >= runStart;
  }

  /**
   * Returns a lower bound on the leader's time, in milliseconds since 1970. It also advances while
   * nothing is copied, so that pruning can free a full disk.
   */
  synchronized long leaderMillis() {
    return writer.lastMillis() + Duration.ofNanos(System.nanoTime() - copiedNanos).toMillis();
  }

  /** Records a new full backup, and begins a new log file. */
  synchronized void backupWritten(long index) throws IOException {
    backupIndex = index;
    writer.close();
  }

  synchronized void backupIsCorrupt() {
    backupIndex = -1;
  }

  /** Returns whether an epoch is this backup's. A new backup adopts the first that it is given. */
  synchronized boolean admits(long otherEpoch) {
    epoch = epoch.isEmpty() ? OptionalLong.of(otherEpoch) : epoch;
    return epoch.getAsLong() == otherEpoch;
  }

  /** Returns the epoch; 0 if it is not known yet. */
  synchronized long epoch() {
    return epoch.orElse(0);
  }

  /**
   * Appends the entries of a reply that are not copied yet. Its epoch must be {@linkplain #admits
   * admitted}.
   *
   * @param servers the endpoints of all servers that are being asked
   * @throws CommandException if the server's log contradicts the copy
   */
  synchronized void add(String server, ReadLogReply reply, Collection<String> servers)
      throws IOException {
    long first = reply.getFirstIndex();
    if (nextIndex == 0) {
      nextIndex = first;
      runStart = first;
    }
    if (isClosed || first > nextIndex) {
      return;
    }
    checkContinues(server, reply);
    List<CopiedEntry> entries = new ArrayList<>();
    for (long index = nextIndex; index < first + reply.getEntriesCount(); index++) {
      ReadLogReply.Entry entry = reply.getEntries((int) (index - first));
      entries.add(new CopiedEntry(entry.getTerm(), index, entry.getData()));
    }
    if (!entries.isEmpty()) {
      long lastIndex = nextIndex + entries.size() - 1;
      long version = lastIndex == reply.getAppliedIndex() ? reply.getAppliedVersion() : 0;
      purged.clear();
      writer.append(reply.getEpoch(), entries, version);
      nextIndex = lastIndex + 1;
      copiedNanos = System.nanoTime();
    } else if (first == nextIndex && isPurged(reply)) {
      purgedNanos = purged.isEmpty() ? System.nanoTime() : purgedNanos;
      purged.add(server);
      boolean isLost = purged.containsAll(servers) && purged.containsAll(reply.getEndpointsList());
      if (isLost || System.nanoTime() - purgedNanos >= GAP_DELAY.toNanos()) {
        skipTo(backupIndex >= nextIndex ? backupIndex + 1 : reply.getAppliedIndex() + 1);
      }
    }
  }

  /** Returns whether a server no longer has the entry that was requested. */
  static boolean isPurged(ReadLogReply reply) {
    return reply.getEntriesCount() == 0 && reply.getAppliedIndex() >= reply.getFirstIndex();
  }

  private void checkContinues(String server, ReadLogReply reply) {
    CopiedEntry last = writer.last();
    if (last != null
        && reply.getFirstIndex() == last.index() + 1
        && reply.hasPreviousChecksum()
        && reply.getPreviousChecksum() != last.checksum()) {
      throw new CommandException(
          ExitCode.DATA_UNUSABLE,
          ("%s has another entry %d than %s, so its data directory was probably restored from a"
                  + " copy. Keep this directory, and start a continuous backup in a new one")
              .formatted(server, last.index(), directory.path()));
    }
  }

  private void skipTo(long index) {
    warnings.accept(
        ("the log has a gap: the servers have purged the entries %d to %d. Earlier points stay"
                + " restorable, and later ones are from the next full backup on")
            .formatted(nextIndex, index - 1));
    nextIndex = index;
    runStart = index;
    purged.clear();
  }

  @Override
  public synchronized void close() throws IOException {
    isClosed = true;
    writer.close();
  }
}
