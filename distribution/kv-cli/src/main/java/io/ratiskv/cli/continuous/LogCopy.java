package io.ratiskv.cli.continuous;

import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.protocol.v1.ReadLogReply;
import io.ratiskv.protocol.v1.ReadLogRequest;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The position of a continuous backup in the log. It merges the replies of all servers, and decides
 * when the entries that it needs are lost. Thread-safe.
 */
final class LogCopy {
  /** How long to wait for a server that may still have the entries that others have purged. */
  private static final Duration GAP_DELAY = Duration.ofSeconds(15);

  private final Path directory;
  private final BackupClock clock;
  private final Consumer<String> warnings;
  private final Confirmations confirmations;

  /** The servers that have purged the entry at {@link #nextIndex}. */
  private final Set<String> purged = new HashSet<>();

  private long purgedNanos;
  private long copiedNanos;
  private OptionalLong gapNanos = OptionalLong.empty();
  private OptionalLong epoch;
  private KnownHistory history = KnownHistory.NONE;

  /** Null while the copy is suspended, because the directory is not as it was left. */
  private @Nullable LogWriter writer;

  /** The next entry to copy; 0 until a server has responded to a new backup. */
  private long nextIndex;

  /** The first of the consecutive entries that end before {@link #nextIndex}. */
  private long runStart;

  /** The last entry of the newest intact full backup; -1 if there is none. */
  private long backupIndex = -1;

  /** Whether the last check of the directory could read it. */
  private boolean isReadable = true;

  private boolean hasDiverged;

  /**
   * What the directory must have.
   *
   * @param lastIndex the last entry of its log; -1 if there is none
   * @param backupIndex its newest full backup; -1 if there is none
   * @param runStart the entry from which the log must be complete, for this full backup or the next
   * @param endsInDamage whether a corrupt or torn end of the log is already known
   */
  record Position(long lastIndex, long backupIndex, long runStart, boolean endsInDamage) {}

  /** Creates a suspended copy, which a {@link DirectoryWatch} resumes. */
  LogCopy(BackupDirectory directory, BackupClock clock, Consumer<String> warnings)
      throws IOException {
    this.directory = directory.path();
    this.clock = clock;
    this.warnings = warnings;
    this.confirmations = new Confirmations(clock);
    this.epoch = directory.epoch();
  }

  /** Stops writing, and claims nothing, until {@link #resume} is called. */
  synchronized void suspend() {
    writer = null;
  }

  /**
   * Continues where the directory ends.
   *
   * @param backup its newest full backup; null if it has none
   * @param reach the last entry that this backup and the log after it restore
   */
  synchronized void resume(LogWriter resumed, @Nullable SnapshotSummary backup, long reach) {
    boolean hadBackup = backupIndex >= 0;
    CopiedEntry last = resumed.last();
    writer = resumed;
    history = backup == null ? history.with(resumed) : history.with(resumed).with(backup);
    backupIndex = backup == null ? -1 : backup.index();
    nextIndex = last == null ? backupIndex + 1 : last.index() + 1;
    runStart = reach >= nextIndex - 1 ? Math.min(nextIndex, backupIndex + 1) : nextIndex;
    copiedNanos = clock.nanos();
    purged.clear();
    if (backup == null ? hadBackup : runStart > backupIndex + 1) {
      gapFound("the directory lacks files that its newest points need");
    }
  }

  /** Returns the position; null while the copy is suspended. */
  synchronized @Nullable Position position() {
    if (writer == null) {
      return null;
    }
    CopiedEntry last = writer.last();
    return new Position(
        last == null ? -1 : last.index(),
        backupIndex,
        Math.max(runStart, backupIndex + 1),
        writer.endsInDamage());
  }

  synchronized void setReadable(boolean readable) {
    isReadable = readable;
  }

  synchronized long nextIndex() {
    return nextIndex;
  }

  synchronized KnownHistory history() {
    return history;
  }

  Confirmations confirmations() {
    return confirmations;
  }

  /** Returns whether a full backup and the log together restore everything that is copied. */
  synchronized boolean isRestorable() {
    return writer != null
        && !writer.endsInDamage()
        && backupIndex >= 0
        && backupIndex + 1 >= runStart;
  }

  /** Returns the last entry that the backup claims to restore; -1 if it claims none. */
  synchronized long claimedIndex() {
    long index = Math.max(backupIndex, nextIndex - 1);
    return isReadable && !hasDiverged && isRestorable() && index >= history.index() ? index : -1;
  }

  /**
   * Returns the next request.
   *
   * @param compares whether to ask for copied entries too, if the server's history needs them to be
   *     recognized
   */
  synchronized ReadLogRequest request(boolean compares) {
    return ReadLogRequest.newBuilder()
        .setFirstIndex(compares ? Math.min(nextIndex, history.comparisonIndex()) : nextIndex)
        .setRestorable(claimedIndex() >= 0)
        .setGapAgeMillis(gapNanos.isEmpty() ? 0 : clock.since(gapNanos.getAsLong()).toMillis() + 1)
        .build();
  }

  /**
   * Returns a lower bound on the leader's time, in milliseconds since 1970. It also advances while
   * nothing is copied, so that pruning can free a full disk.
   */
  synchronized long leaderMillis() {
    return writer == null ? 0 : writer.lastMillis() + clock.since(copiedNanos).toMillis();
  }

  /** Records a new full backup, and begins a new log file. */
  synchronized void backupWritten(SnapshotSummary backup) {
    backupIndex = backup.index();
    history = history.with(backup);
    if (writer != null) {
      writer.close();
    }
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
   * @return false if the server is behind the backup, so that it could not be compared
   * @throws CommandException if the server's log contradicts the copy
   */
  synchronized boolean add(String server, ReadLogReply reply, Collection<String> servers)
      throws IOException {
    OptionalLong contradiction = history.contradiction(reply);
    if (contradiction.isPresent()) {
      throw diverged(
          server + " has another entry " + contradiction.getAsLong() + " than " + directory);
    }
    if (history.isAheadOf(reply)) {
      confirmations.behind(server, reply.getReady());
      return false;
    }
    long first = reply.getFirstIndex();
    if (nextIndex == 0) {
      nextIndex = first;
      runStart = first;
    }
    if (writer != null && !hasDiverged && first <= nextIndex) {
      if (!isPurged(reply)) {
        confirmations.confirmed(server, reply.getAppliedIndex());
        append(writer, reply);
      } else if (first == nextIndex) {
        addPurged(server, reply, servers);
      }
    }
    return true;
  }

  private void append(LogWriter log, ReadLogReply reply) throws IOException {
    long first = reply.getFirstIndex();
    List<CopiedEntry> entries = new ArrayList<>();
    for (long index = nextIndex; index < first + reply.getEntriesCount(); index++) {
      ReadLogReply.Entry entry = reply.getEntries((int) (index - first));
      entries.add(new CopiedEntry(entry.getTerm(), index, entry.getData()));
    }
    if (entries.isEmpty()) {
      return;
    }
    long lastIndex = nextIndex + entries.size() - 1;
    long version = lastIndex == reply.getAppliedIndex() ? reply.getAppliedVersion() : 0;
    purged.clear();
    try {
      log.append(reply.getEpoch(), entries, version);
    } catch (NoSuchFileException | DamagedLogException e) {
      suspend();
      return;
    }
    history = history.with(log);
    nextIndex = lastIndex + 1;
    copiedNanos = clock.nanos();
  }

  private void addPurged(String server, ReadLogReply reply, Collection<String> servers) {
    purgedNanos = purged.isEmpty() ? clock.nanos() : purgedNanos;
    purged.add(server);
    boolean isLost = purged.containsAll(servers) && purged.containsAll(reply.getEndpointsList());
    if (isLost || clock.hasPassed(GAP_DELAY, purgedNanos)) {
      long index = backupIndex >= nextIndex ? backupIndex + 1 : reply.getAppliedIndex() + 1;
      gapFound("the servers have purged the entries " + nextIndex + " to " + (index - 1));
      nextIndex = index;
      runStart = index;
      purged.clear();
      // Nothing is left to compare.
      confirmations.confirmed(server, reply.getAppliedIndex());
    }
  }

  /** Returns whether a server no longer has the entry that was requested. */
  static boolean isPurged(ReadLogReply reply) {
    return reply.getEntriesCount() == 0 && reply.getAppliedIndex() >= reply.getFirstIndex();
  }

  /** Reports that some points cannot be restored. */
  synchronized void gapFound(String cause) {
    gapNanos = OptionalLong.of(clock.nanos());
    warnings.accept(
        "the log has a gap: "
            + cause
            + ". Points are restorable again from the next full backup on; 'kv offline inspect' lists the ranges");
  }

  /** Stops writing permanently, and returns the error with which the backup must end. */
  synchronized CommandException diverged(String evidence) {
    hasDiverged = true;
    return new CommandException(
        ExitCode.DATA_UNUSABLE,
        evidence
            + ", so the cluster was probably reset to an older copy of its disks. Keep this directory, which can restore the lost writes, and start a continuous backup in a new one");
  }
}
