package io.ratiskv.statemachine.core;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The latest changes to the store, in order, bounded in bytes. Each has a position: the next change
 * has the next one. Positions mean nothing to another history.
 *
 * <p>The applying thread writes; it publishes the changes of a batch together. Any thread may call
 * the public methods, which hold a lock for a short time.
 */
public final class ChangeHistory {
  /** The largest value fits with the one that it replaces. */
  static final long MAX_BYTES = 4 << 20;

  /** Returned if the history doesn't reach back. */
  public static final long UNKNOWN = -1;

  /**
   * What a change counts beside its key and its values. It takes a quarter of that in memory; but
   * the more small changes there are, the longer the values live that they replace, and the garbage
   * collector copies them like data.
   */
  private static final int CHANGE_BYTES = 512;

  /** A slice ends with the first complete operation after so many changes. */
  private static final int SLICE_CHANGES = 1000;

  /** Not published yet. Used only by the applying thread. */
  private final List<Change> fresh = new ArrayList<>();

  /**
   * The change at position p is at p modulo the length, a power of two. There is room for as many
   * as can be in {@link #MAX_BYTES}. Guarded by this.
   */
  private final @Nullable Change[] ring = new Change[(int) MAX_BYTES / CHANGE_BYTES];

  /** The position of the oldest change. Guarded by this, as all below. */
  private long first;

  /** The position of the next change. Written only by the applying thread. */
  private long end;

  /** All changes after this version are known. */
  private long since;

  private long version;
  private long bytes;
  private @Nullable Runnable waiting;

  /**
   * A change of one key.
   *
   * @param value null: the key was deleted
   * @param previous the value before; null: there was no such key
   * @param isExpired whether the key was deleted because its TTL or lease ran out
   * @param bytes what the change takes in the history
   */
  public record Change(
      long position,
      long version,
      Bytes key,
      @Nullable Value value,
      @Nullable Value previous,
      boolean isExpired,
      long bytes) {}

  /**
   * Changes that follow each other. It never ends within a transaction.
   *
   * @param end the position after them
   * @param version there are no other changes up to this version
   */
  public record Slice(List<Change> changes, long end, long version) {}

  /** Creates a history of the changes after a version. */
  ChangeHistory(long version) {
    this.since = version;
    this.version = version;
  }

  /**
   * Adds a change. Both values count, since only the history may still keep them. Of an append,
   * only what it adds counts: the values share their bytes.
   */
  void add(Bytes key, @Nullable Value now, @Nullable Value old, long ofVersion, boolean isExpired) {
    long kept = (long) CHANGE_BYTES + key.length() + (now == null ? 0 : now.length());
    if (old != null) {
      kept += now != null && now.isAppended() ? -old.length() : old.length();
    }
    fresh.add(new Change(end + fresh.size(), ofVersion, key, now, old, isExpired, kept));
  }

  /** Shows the changes up to a version to other threads. */
  void publish(long upTo) {
    Runnable woken = null;
    synchronized (this) {
      version = upTo;
      for (Change change : fresh) {
        append(change);
      }
      if (!fresh.isEmpty()) {
        woken = waiting;
        waiting = null;
      }
    }
    fresh.clear();
    if (woken != null) {
      woken.run();
    }
  }

  private void append(Change change) {
    ring[index(end)] = change;
    end++;
    bytes += change.bytes();
    while (bytes > MAX_BYTES) {
      Change oldest = at(first);
      ring[index(first)] = null;
      first++;
      bytes -= oldest.bytes();
      since = oldest.version();
    }
  }

  private int index(long position) {
    return (int) (position & (ring.length - 1));
  }

  private Change at(long position) {
    Change change = ring[index(position)];
    if (change == null) {
      throw new IllegalStateException("no change at " + position);
    }
    return change;
  }

  /** The position of the next change. */
  public synchronized long end() {
    return end;
  }

  /** What its changes count together, which is at least what they take in memory. */
  public synchronized long bytes() {
    return bytes;
  }

  /** The position of the first change after a version, or {@link #UNKNOWN}. */
  public synchronized long after(long known) {
    if (known < since || known > version) {
      return UNKNOWN;
    }
    long low = first;
    long high = end;
    while (low < high) {
      long middle = (low + high) >>> 1;
      if (at(middle).version() > known) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** The next changes from a position on; null if the first of them is forgotten. */
  public synchronized @Nullable Slice from(long position) {
    if (position < first) {
      return null;
    }
    List<Change> changes = new ArrayList<>();
    long next = position;
    while (next < end
        && (changes.size() < SLICE_CHANGES || at(next).version() == at(next - 1).version())) {
      changes.add(at(next));
      next++;
    }
    return new Slice(changes, next, next == end ? version : at(next - 1).version());
  }

  /**
   * Runs a task once when there is a change at the position: now, or later on the applying thread.
   * So it must be quick. There is one such task at most; a new one replaces it.
   */
  public void await(long position, Runnable task) {
    synchronized (this) {
      if (position >= end) {
        waiting = task;
        return;
      }
    }
    task.run();
  }
}
