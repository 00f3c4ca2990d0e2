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
import java.util.Collection;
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
  private final Consumer<String> notes;

  /** The first position to report; null for the oldest. */
  private final @Nullable Limit since;

  /** The first position that is no longer reported. */
  private final Limit end;

  /** An end that the log has not reached yet. It may do so while it is being replayed. */
  private final long endMillis;

  private @Nullable ExpiryListener expiryListener;

  private @Nullable Sequel sequel;

  /** Whether all entries up to the last point are replayed. */
  private boolean isPastEnd;

  /** Learns who gave a key its TTL or lease, after the changes of the same batch. */
  public interface ExpiryListener {
    void expirySet(Bytes key, long valueVersion, Origin origin);
  }

  /** Learns what happened to the keys besides the reported changes, up to the end of the log. */
  public interface Sequel {
    /** Returns whether the log after the last point is of any interest. */
    boolean isNeeded();

    /** Receives a change after the last point. */
    void changedAfterEnd(PastChange change);

    /** Receives a value that got or lost a TTL or lease, after the changes of the same batch. */
    void expiryChanged(Bytes key, long valueVersion, Origin origin, boolean isAfterEnd);
  }

  private record NewExpiry(Bytes key, long valueVersion, @Nullable Expiry expiry) {}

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
    this.notes = notes;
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

  /** Sets a sequel; null for none. A gap or corruption after the last point is only a warning. */
  public History withSequel(@Nullable Sequel newSequel) {
    sequel = newSequel;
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
    try {
      return new Result(gaps, replay(storage, steps, gaps::add));
    } catch (PointException e) {
      if (!isPastEnd) {
        throw e;
      }
      warnOfSequel(String.valueOf(e.getMessage()));
      return new Result(gaps, null);
    }
  }

  private void warnOfSequel(String problem) {
    notes.accept("warning: an undo of these lines may miss writes after --until: " + problem);
  }

  /** Returns {@link Result#logEnd}. */
  private @Nullable String replay(
      ReplayState.Storage storage, LongSteps steps, Consumer<String> gapsBeforeEnd)
      throws IOException {
    Limit last = sequel == null ? end : Limit.END;
    FullBackup backup =
        since == null && !directory.backups().isEmpty()
            ? directory.backups().get(0)
            : BackupReplay.newestBefore(directory, since == null ? Limit.END : since);
    while (backup != null) {
      try (BackupReplay replay = BackupReplay.from(directory, backup, last, storage, steps)) {
        if (reportUntilEnd(replay)) {
          break;
        }
        ReplayState state = replay.state();
        Consumer<String> gaps = isPastEnd ? this::warnOfSequel : gapsBeforeEnd;
        if (since != null && !since.isReachedBy(state.index(), state.state().version())) {
          throw replay.interruption(
              "the log ends at entry " + state.index() + ", before " + since.name());
        }
        if (replay.isAtEnd()) {
          BackupReplay.Stop logEnd = new BackupReplay.Stop(state.view(), state.millis());
          String tear = replay.tear();
          if (tear != null) {
            gaps.accept(tear);
          }
          return isPastEnd ? null : logEnd.toString();
        }
        gaps.accept(String.valueOf(replay.interruption("").getMessage()));
        backup =
            directory.backups().stream()
                .filter(later -> later.index() > state.index())
                .findFirst()
                .orElse(null);
      }
    }
    return null;
  }

  /** Returns false if an entry before {@link #end}, or one for the sequel, is unavailable. */
  @SuppressWarnings("ReferenceEquality") // A replay replaces its state when it moves to disk.
  private boolean reportUntilEnd(BackupReplay replay) throws IOException {
    ReplayState state = replay.state();
    Watcher watcher = null;
    while (continues(end.isReachedBy(state.index(), state.state().version()))) {
      CopiedEntry entry = replay.next();
      if (entry == null) {
        return false;
      }
      if (!continues(entry.wallMillis() >= endMillis)) {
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

  private boolean continues(boolean hasReachedEnd) {
    isPastEnd |= hasReachedEnd;
    return !isPastEnd || (sequel != null && sequel.isNeeded());
  }

  /** Collects the changes after each step of an entry, when their author is known. */
  private final class Watcher implements EntryListener {
    private final KvState state;
    private final WatchedRanges ranges;
    private final WatchCursor cursor;
    private final List<NewExpiry> newExpiries = new ArrayList<>();
    private CopiedEntry entry;
    private @Nullable LogEntry parsed;

    Watcher(KvState state, CopiedEntry entry) {
      this.state = state;
      this.entry = entry;
      this.ranges = state.history().watched();
      this.cursor = ranges.open(keys, true, WatchedRanges.NO_VERSION, Long.MAX_VALUE, () -> {});
      if (expiryListener != null || sequel != null) {
        state.onExpirySet((key, value) -> {
          if (keys.contains(key)) {
            newExpiries.add(new NewExpiry(key, value.version(), value.expiry()));
          }
        });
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
        newExpiries.forEach(expiry -> reportExpiry(expiry, origin));
      }
      newExpiries.clear();
    }

    private void reportExpiry(NewExpiry change, Origin origin) {
      if (sequel != null) {
        sequel.expiryChanged(change.key(), change.valueVersion(), origin, isPastEnd);
      }
      Expiry expiry = change.expiry();
      if (expiryListener != null && expiry != null && !isPastEnd) {
        Value value = state.get(change.key());
        if (value != null && expiry.equals(value.expiry())) {
          expiryListener.expirySet(change.key(), value.version(), origin);
        }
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
        Collection<PastChange> changes = takeVersion(version, origin).values();
        changes.removeIf(change -> change.value() == null && change.previous() == null);
        if (isPastEnd || !end.isAfter(entry.index(), version)) {
          if (sequel != null) {
            changes.forEach(sequel::changedAfterEnd);
          }
        } else if (since == null || !since.isAfter(entry.index(), version)) {
          changes.forEach(listener);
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
