package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.PastChange.Origin;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import io.ratiskv.statemachine.core.watch.WatchCursor;
import io.ratiskv.statemachine.core.watch.WatchedRanges;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports past changes in order, by watching a replayed state. It reports one change for each key
 * and version, however often a transaction wrote the key. Not thread-safe.
 */
public final class History {
  private final BackupDirectory directory;
  private final KeyRange keys;
  private final Consumer<PastChange> listener;

  /** The first position to report; null for the oldest. */
  private final @Nullable Limit since;

  /** The first position that is no longer reported. */
  private final Limit end;

  /** An end that the log has not reached yet. It may do so while it is being replayed. */
  private final long endMillis;

  private @Nullable ExpiryListener expiryListener;

  /** Learns who gave a key its TTL or lease, after the changes of the same batch. */
  public interface ExpiryListener {
    void expirySet(Bytes key, long valueVersion, Origin origin);
  }

  /**
   * Locates the points, which are both inclusive.
   *
   * @param since null for the oldest full backup
   * @param until null for the end of the log. A later point means the same, but see {@link
   *     HistoryBounds#checkUntil}
   * @throws PointException if the log does not cover a time, or no full backup precedes {@code
   *     since}
   */
  public History(
      BackupDirectory directory,
      KeyRange keys,
      @Nullable Point since,
      @Nullable Point until,
      Consumer<PastChange> listener,
      Consumer<String> notes)
      throws IOException {
    this.directory = directory;
    this.keys = keys;
    this.listener = listener;
    this.since = since == null ? null : HistoryBounds.since(directory, since, notes);
    if (until != null) {
      until.explain(notes);
      HistoryBounds.checkUntil(directory, until);
    }
    boolean isOpen = until == null || isAfterLog(directory, until.next());
    this.end = until == null || isOpen ? Limit.END : Limit.of(directory, until.next(), notes);
    this.endMillis = until != null && isOpen ? until.next().number() : Long.MAX_VALUE;
  }

  /** Sets a listener, which is also called before the first point; null for none. */
  public History onExpirySet(@Nullable ExpiryListener newListener) {
    expiryListener = newListener;
    return this;
  }

  private static boolean isAfterLog(BackupDirectory directory, Point point) throws IOException {
    return point.isTime()
        && TimeSearch.find(directory.logs(), point.number()).outcome()
            == TimeSearch.Outcome.BEYOND_END;
  }

  /**
   * How a history ended.
   *
   * @param gaps describes each part of the log that is unavailable
   * @param logEnd the version and time at which the log ended; null if it went on
   */
  public record Result(List<String> gaps, @Nullable String logEnd) {}

  /**
   * Reports the changes. After a gap it continues with the next full backup.
   *
   * @throws PointException if the first point cannot be restored
   */
  public Result run(ReplayState.Storage storage, LongSteps steps) throws IOException {
    List<String> gaps = new ArrayList<>();
    FullBackup backup =
        since == null && !directory.backups().isEmpty()
            ? directory.backups().get(0)
            : Replay.newestBefore(directory, since == null ? Limit.END : since);
    while (backup != null) {
      try (Replay replay = Replay.from(directory, backup, end, storage, steps)) {
        if (reportUntilEnd(replay)) {
          break;
        }
        ReplayState state = replay.state();
        if (since != null && !since.isReachedBy(state.index(), state.state().version())) {
          throw replay.interruption(
              "the log ends at entry " + state.index() + ", before " + since.name());
        }
        if (replay.isAtEnd()) {
          Replay.Stop logEnd = new Replay.Stop(state.view(), state.millis());
          String tear = replay.tear();
          if (tear != null) {
            gaps.add(tear);
          }
          return new Result(gaps, logEnd.toString());
        }
        gaps.add(String.valueOf(replay.interruption("").getMessage()));
        backup =
            directory.backups().stream()
                .filter(later -> later.index() > state.index())
                .findFirst()
                .orElse(null);
      }
    }
    return new Result(gaps, null);
  }

  /** Returns false if an entry before {@link #end} is unavailable. */
  @SuppressWarnings("ReferenceEquality") // A replay replaces its state when it moves to disk.
  private boolean reportUntilEnd(Replay replay) throws IOException {
    ReplayState state = replay.state();
    Watcher watcher = null;
    while (!end.isReachedBy(state.index(), state.state().version())) {
      CopiedEntry entry = replay.next();
      if (entry == null) {
        return false;
      }
      if (entry.wallMillis() >= endMillis) {
        break;
      }
      if (watcher == null || watcher.state != state.state()) {
        watcher = new Watcher(state.state(), entry);
      }
      watcher.entry = entry;
      watcher.parsed = null;
      replay.apply(entry, watcher);
    }
    return true;
  }

  /** Collects the changes after each step of an entry, when their author is known. */
  private final class Watcher implements EntryListener {
    private final KvState state;
    private final WatchedRanges ranges;
    private final WatchCursor cursor;
    private final List<Expiry> newExpiries = new ArrayList<>();
    private CopiedEntry entry;
    private @Nullable LogEntry parsed;

    Watcher(KvState state, CopiedEntry entry) {
      this.state = state;
      this.entry = entry;
      this.ranges = state.history().watched();
      this.cursor = ranges.open(keys, true, WatchedRanges.NO_VERSION, Long.MAX_VALUE, () -> {});
      if (expiryListener != null) {
        state.onExpirySet(newExpiries::add);
      }
    }

    @Override
    public void expired(KvState now) {
      if (hasChanges()) {
        report(origin("", 0));
      }
    }

    @Override
    public void replied(KvState now, int position, Reply reply) {
      if (reply instanceof Reply.Applied applied && (hasChanges() || !newExpiries.isEmpty())) {
        Origin origin = origin(parsed().getCommands(position).getPrincipal(), applied.session());
        report(origin);
        newExpiries.forEach(expiry -> reportIfInForce(expiry, origin));
      }
      newExpiries.clear();
    }

    private void reportIfInForce(Expiry expiry, Origin origin) {
      Value value = keys.contains(expiry.key()) ? state.get(expiry.key()) : null;
      if (expiryListener != null && value != null && expiry.equals(value.expiry())) {
        expiryListener.expirySet(expiry.key(), value.version(), origin);
      }
    }

    private boolean hasChanges() {
      ranges.dispatch(System.nanoTime(), () -> Long.MAX_VALUE);
      if (cursor.isLost()) {
        throw new AssertionError("bug: a watch without limits has lost its position");
      }
      return cursor.peek() != null;
    }

    private LogEntry parsed() {
      try {
        parsed = parsed == null ? LogEntry.parseFrom(entry.data()) : parsed;
        return parsed;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private Origin origin(String principal, long session) {
      return new Origin(
          state.clusterEpoch(), parsed().getWallMillis(), state.timeMillis(), principal, session);
    }

    private void report(Origin origin) {
      for (Change first = cursor.peek(); first != null; first = cursor.peek()) {
        long version = first.version();
        Map<Bytes, PastChange> byKey = takeVersion(version, origin);
        if (end.isAfter(entry.index(), version)
            && (since == null || !since.isAfter(entry.index(), version))) {
          byKey.values().stream()
              .filter(change -> change.value() != null || change.previous() != null)
              .forEach(listener);
        }
      }
    }

    private Map<Bytes, PastChange> takeVersion(long version, Origin origin) {
      Map<Bytes, PastChange> byKey = new LinkedHashMap<>();
      for (Change next = cursor.peek();
          next != null && next.version() == version;
          next = cursor.peek()) {
        PastChange earlier = byKey.get(next.key());
        var previous = earlier == null ? next.previous() : earlier.previous();
        byKey.put(next.key(), new PastChange(next.key(), version, next.value(), previous, origin));
        cursor.advance();
      }
      return byKey;
    }
  }
}
