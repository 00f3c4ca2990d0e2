package io.ratiskv.statemachine.core.watch;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The changes of one watched range, which all its watches share. Changes have consecutive indices.
 * They are discarded only as whole operations. Not thread-safe.
 */
final class RangeHistory {
  /** The heap that an {@link Item} takes, in bytes. */
  static final int ITEM_BYTES = 40;

  /** What a change adds to the lag besides a written key and value, in bytes. */
  private static final int LAG_OVERHEAD_BYTES = 64;

  /**
   * How much is kept of what was sent, measured like a lag. It may be in flight when a stream ends.
   */
  static final long IN_FLIGHT_BYTES = 8 << 20;

  /** What watches must have in common to share a history. */
  record Key(KeyRange range, boolean withPrevious) {}

  /** The heap that several histories use together, in bytes. */
  static final class Usage {
    long bytes;
  }

  /**
   * The key and the new value of a change, which its forms with and without the old value share.
   */
  private static final class Written {
    private int histories;
  }

  /** A change that may be in several histories, and is counted once. */
  private static final class Shared {
    private final Change change;
    private final Written written;
    private final long nanos;
    private int histories;

    /** Wraps a change that arrived at {@code nanos}. */
    Shared(Change change, boolean withPrevious, Written written, long nanos) {
      this.written = written;
      this.change = withPrevious ? change : change.withoutPrevious();
      this.nanos = nanos;
    }
  }

  /** A new change, which the histories that get it share. */
  static final class Arrival {
    final Change change;
    private final long nanos;
    private final Written written = new Written();
    private @Nullable Shared plain;
    private @Nullable Shared full;

    Arrival(Change change, long nanos) {
      this.change = change;
      this.nanos = nanos;
    }

    /** Returns what the change adds to {@link RangeHistory#bytes()}. */
    long bytes(boolean withPrevious) {
      return ITEM_BYTES + shared(withPrevious).change.heapBytes();
    }

    private Shared shared(boolean withPrevious) {
      if (withPrevious) {
        full = full == null ? new Shared(change, true, written, nanos) : full;
        return full;
      }
      plain = plain == null ? new Shared(change, false, written, nanos) : plain;
      return plain;
    }
  }

  /** A change, with the running total of the lag before it. */
  private record Item(Shared shared, long lagOffset) {
    long version() {
      return shared.change.version();
    }
  }

  final Key key;

  /** The open cursors that have not lost their position. */
  final Set<WatchCursor> cursors = new LinkedHashSet<>();

  /** Whether a watch of this range has lost its stream without being closed. */
  boolean isSuspended;

  /** When that last happened. */
  long suspendedNanos;

  /** Whether the range is suspended only for a watch that has yet to start. */
  boolean isExpected;

  private final Usage usage;

  /** The item with index i is at i − {@link #offset}. Those before {@link #first} are null. */
  private List<@Nullable Item> items = new ArrayList<>();

  private long offset;
  private long first;
  private long lagEnd;
  private long bytes;

  /** The history contains every change of its range after this version. */
  private long since;

  RangeHistory(Key key, long since, Usage usage) {
    this.key = key;
    this.since = since;
    this.usage = usage;
  }

  /** Returns whether the range has neither an open nor a suspended watch. */
  boolean isClosed() {
    return cursors.isEmpty() && !isSuspended;
  }

  long since() {
    return since;
  }

  /** Returns the heap usage in bytes, including changes that other histories also have. */
  long bytes() {
    return bytes;
  }

  long end() {
    return offset + items.size();
  }

  private Item at(long index) {
    return requireNonNull(items.get((int) (index - offset)));
  }

  @Nullable Change changeAt(long index) {
    return index < end() ? at(index).shared.change : null;
  }

  /** Returns the index of the first change after a version. */
  long after(long version) {
    return search(item -> item.version() > version);
  }

  /** Returns the index of the first item that passes a test, which all later ones pass too. */
  private long search(Predicate<Item> test) {
    long low = first;
    long high = end();
    while (low < high) {
      long middle = low + (high - low) / 2;
      if (test.test(at(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  void add(Arrival arrival) {
    append(arrival.shared(key.withPrevious));
  }

  private void append(Shared shared) {
    items.add(new Item(shared, lagEnd));
    lagEnd += lagBytes(shared.change);
    count(shared, 1);
  }

  /** Extends the history back to a version, given at least the changes of the range after it. */
  void extend(long version, List<Change> changes, long nanos) {
    List<Shared> missing =
        changes.stream()
            .filter(change -> change.version() <= since && key.range.contains(change.key()))
            .map(change -> new Shared(change, key.withPrevious, new Written(), nanos))
            .toList();
    since = version;
    if (missing.isEmpty()) {
      return;
    }
    List<@Nullable Item> later = items.subList((int) (first - offset), items.size());
    long oldLagEnd = lagEnd;
    lagEnd -= lag(first) + missing.stream().mapToLong(each -> lagBytes(each.change)).sum();
    first -= missing.size();
    offset = first;
    items = new ArrayList<>();
    missing.forEach(this::append);
    items.addAll(later);
    lagEnd = oldLagEnd;
  }

  /**
   * Returns how far a cursor at an index is behind, in bytes written. What is deleted or replaced
   * does not count, because a single log entry can delete any amount.
   */
  long lag(long index) {
    return index < end() ? lagEnd - at(index).lagOffset : 0;
  }

  private static long lagBytes(Change change) {
    return LAG_OVERHEAD_BYTES + (change.value() == null ? 0 : change.writtenBytes());
  }

  /** Returns the index of the next change of the slowest cursor. */
  long slowest() {
    long slowest = end();
    for (WatchCursor cursor : cursors) {
      slowest = Math.min(slowest, cursor.next);
    }
    return slowest;
  }

  /**
   * Discards the operations that all cursors have taken, except those that a client may request
   * again.
   *
   * @param absentLag how far a watch without a cursor may be behind; 0 if there is none
   */
  void trim(long absentLag) {
    long slowest = slowest();
    long kept = IN_FLIGHT_BYTES + Math.max(absentLag, lag(slowest));
    discardBefore(Math.min(slowest, search(item -> lagEnd - item.lagOffset <= kept)));
  }

  /** Discards the operations that all cursors have taken, and that arrived before a time. */
  void trimOlderThan(long nanos) {
    long slowest = slowest();
    long index = first;
    while (index < slowest && at(index).shared.nanos - nanos < 0) {
      index++;
    }
    discardBefore(index);
  }

  /** Discards the operations that end before an index. */
  void discardBefore(long index) {
    long keptVersion = index < end() ? at(index).version() : Long.MAX_VALUE;
    while (first < index && at(first).version() < keptVersion) {
      since = at(first).version();
      count(at(first).shared, -1);
      items.set((int) (first++ - offset), null);
    }
    if (first - offset > items.size() / 2) {
      items = new ArrayList<>(items.subList((int) (first - offset), items.size()));
      offset = first;
    }
  }

  private void count(Shared shared, int sign) {
    long size = shared.change.heapBytes();
    long written = shared.change.writtenBytes();
    int alone = sign > 0 ? 0 : 1;
    long onlyHere =
        (shared.histories == alone ? size - written : 0)
            + (shared.written.histories == alone ? written : 0);
    shared.histories += sign;
    shared.written.histories += sign;
    bytes += sign * (ITEM_BYTES + size);
    usage.bytes += sign * (ITEM_BYTES + onlyHere);
  }

  /** Returns the index of the first operation from which on no change needs a replaced base. */
  long firstWithout(ChangeInbox.OldBase base) {
    long index = search(item -> item.shared.change.position() >= base.end());
    while (--index >= first && at(index).shared.change.position() >= base.from()) {
      if (at(index).shared.change.isStored()) {
        return after(at(index).version());
      }
    }
    return first;
  }

  /** Returns whether one of the changes needs a replaced base. */
  boolean needs(ChangeInbox.OldBase base) {
    long index = search(item -> item.shared.change.position() >= base.from());
    for (; index < end() && at(index).shared.change.position() < base.end(); index++) {
      if (at(index).shared.change.isStored()) {
        return true;
      }
    }
    return false;
  }
}
