package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.Inventory.Bound;
import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds past states: it loads one full backup, and applies the log after it as a server would.
 * Not thread-safe.
 */
public final class BackupReplay implements Closeable {
  /**
   * A state that the cluster had. It is valid until its replay is closed.
   *
   * @param millis when it was reached, in milliseconds since 1970; 0 if that is unknown
   */
  public record Stop(SnapshotView view, long millis) {
    private Bound bound() {
      return new Bound(view.index(), view.summary().version(), millis);
    }

    /** Returns its version and time. */
    @Override
    public String toString() {
      return bound().toString();
    }
  }

  private final BackupDirectory directory;
  private final FullBackup backup;
  private final ReplayState state;
  private final LogCursor log;
  private final Limit limit;

  private BackupReplay(
      BackupDirectory directory, FullBackup backup, ReplayState state, LogCursor log, Limit limit) {
    this.backup = backup;
    this.directory = directory;
    this.state = state;
    this.log = log;
    this.limit = limit;
  }

  /**
   * Loads the newest full backup before a point.
   *
   * @param before null for the end of the log
   * @param notes receives warnings and the progress
   * @throws PointException if there is no such backup, or it is corrupt
   */
  public static BackupReplay before(
      BackupDirectory directory,
      @Nullable Point before,
      ReplayState.Storage storage,
      Consumer<String> notes)
      throws IOException {
    Limit limit = Limit.of(directory, before, notes);
    return from(directory, newestBefore(directory, limit), limit, storage, new LongSteps(notes));
  }

  /**
   * Returns the newest backup before a limit. Only an index can locate one with a corrupt header.
   */
  static FullBackup newestBefore(BackupDirectory directory, Limit limit) throws IOException {
    FullBackup found = null;
    for (FullBackup backup : directory.backups()) {
      SnapshotSummary header = backup.header();
      if (limit.isAfter(backup.index(), header == null ? Long.MAX_VALUE - 1 : header.version())) {
        found = backup;
      }
    }
    if (found == null) {
      String problem =
          directory.path()
              + " has no full backup"
              + (directory.backups().isEmpty() ? "" : " before " + limit.name());
      throw PointException.of(problem, directory, directory.backups(), 0, null);
    }
    return found;
  }

  static BackupReplay from(
      BackupDirectory directory,
      FullBackup backup,
      Limit limit,
      ReplayState.Storage storage,
      LongSteps steps)
      throws IOException {
    ReplayState state = new ReplayState(storage, steps);
    try {
      load(state, backup, directory);
    } catch (IOException | RuntimeException | Error e) {
      state.close();
      throw e;
    }
    List<LogFile> files = directory.logsFrom(state.index() + 1);
    long bytes =
        files.stream()
            .filter(file -> file.firstIndex() < limit.index())
            .mapToLong(file -> file.path().toFile().length())
            .sum();
    LongSteps.Step progress = steps.begin("replaying the log", bytes);
    LogCursor log = new LogCursor(files, state.state().clusterEpoch(), state.index() + 1, progress);
    return new BackupReplay(directory, backup, state, log, limit);
  }

  private static void load(ReplayState state, FullBackup backup, BackupDirectory directory)
      throws IOException {
    String fault;
    try {
      state.load(backup.path());
      if (state.index() == backup.index()) {
        return;
      }
      fault = backup.path() + " was renamed: it ends at entry " + state.index();
    } catch (CorruptSnapshotException e) {
      fault = e.getMessage();
    }
    throw PointException.of(
        fault + "; move it out of the directory to replay from the full backup before it, if any",
        directory,
        directory.backups().stream().filter(other -> !other.equals(backup)).toList(),
        Long.MAX_VALUE,
        null);
  }

  /**
   * Replays up to the point. The operations of one batch are included together or not at all.
   *
   * @throws PointException if the log does not reach the point. A log that ends in a torn record
   *     does not reach its end
   */
  public Stop run() throws IOException {
    LastState last = new LastState();
    long firstVersion = version();
    while (!limit.isReachedBy(state.index(), version())) {
      CopiedEntry entry = next();
      if (entry == null) {
        checkComplete();
        break;
      }
      last.millis = entry.wallMillis();
      apply(entry, limit.version() == Long.MAX_VALUE ? EntryListener.NONE : last);
    }
    Stop stop =
        version() < limit.version() || last.stop == null
            ? new Stop(state.view(), state.millis())
            : last.stop;
    if (stop.millis() == 0 && stop.view().summary().version() == firstVersion) {
      stop = new Stop(stop.view(), backupMillis());
    }
    return stop;
  }

  /** Describes the torn record at which {@link #next} has returned null; null if there is none. */
  @Nullable String tear() {
    String tear = log.tear();
    return tear == null ? null : Inventory.describeTear(tear, reached());
  }

  /**
   * Returns the time of the full backup's last entry if the log has it, and else that of its file.
   */
  private long backupMillis() throws IOException {
    LongSteps.Step silent = new LongSteps(line -> {}).begin("", 0);
    try (LogCursor cursor =
        new LogCursor(
            directory.logsFrom(backup.index()),
            state.state().clusterEpoch(),
            backup.index(),
            silent)) {
      CopiedEntry entry = cursor.next();
      return entry == null || entry.wallMillis() == 0
          ? backup.time().toEpochMilli()
          : entry.wallMillis();
    }
  }

  /** Keeps the last state before the limit's version, which can lie inside an entry. */
  private final class LastState implements EntryListener {
    private @Nullable Stop stop;

    /** The time of the entry that is being applied. */
    private long millis;

    @Override
    public void started(KvState now) {
      keep(state.millis());
    }

    @Override
    public void expired(KvState now) {
      keep(millis);
    }

    @Override
    public void replied(KvState now, int position, Reply reply) {
      keep(millis);
    }

    private void keep(long reachedMillis) {
      long left = limit.version() - version();
      // A view is not free, so take it only if the next step can pass the limit.
      if (left > 0 && left <= Limits.MAX_BATCH_OPERATIONS) {
        stop = new Stop(state.view(), reachedMillis);
      }
    }
  }

  /** Returns the next entry, which the caller must apply; null if it is unavailable. */
  @Nullable CopiedEntry next() throws IOException {
    CopiedEntry entry = log.next();
    if (entry != null) {
      state.makeRoom();
    }
    return entry;
  }

  void apply(CopiedEntry entry, EntryListener listener) throws IOException {
    Bound reached = reached();
    try {
      state.apply(entry, listener);
    } catch (IllegalStateException e) {
      throw PointException.of(
          "entry " + entry.index() + " cannot be applied: " + e.getMessage(),
          directory,
          directory.backups(),
          entry.index(),
          reached);
    }
  }

  /** Throws a {@link PointException} if the log has ended before the limit. */
  private void checkComplete() throws IOException {
    if (!limit.equals(Limit.END)) {
      throw interruption("the log ends at entry " + state.index() + ", before " + limit.name());
    }
    if (!isAtEnd() || log.tear() != null) {
      throw interruption("writes that the cluster has acknowledged may be missing")
          .withAdvice("to accept the loss of all later writes, add --before " + (version() + 1));
    }
  }

  /** Returns whether {@link #next} has returned null because the directory has nothing later. */
  boolean isAtEnd() {
    List<FullBackup> backups = directory.backups();
    return log.isAtEnd() && backups.getLast().index() <= state.index();
  }

  /**
   * Describes why {@link #next} has returned null.
   *
   * @param atEnd the problem if the directory has nothing later
   */
  PointException interruption(String atEnd) throws IOException {
    return PointException.of(
        isAtEnd() ? atEnd : "the log has a gap after entry " + state.index(),
        directory,
        directory.backups(),
        state.index() + 1,
        reached());
  }

  private Bound reached() {
    return new Bound(state.index(), version(), state.millis());
  }

  private long version() {
    return state.state().version();
  }

  ReplayState state() {
    return state;
  }

  @Override
  public void close() throws IOException {
    try (state) {
      log.close();
    }
  }
}
