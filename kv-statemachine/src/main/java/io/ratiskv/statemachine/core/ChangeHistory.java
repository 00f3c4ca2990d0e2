package io.ratiskv.statemachine.core;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The latest changes to the store, in order, bounded in bytes. Watches read them. Changes have
 * consecutive positions, which are meaningful only within one history.
 *
 * <p>The applying thread writes; it publishes the changes of a batch together. Any thread may call
 * the public methods, which hold a lock for a short time.
 */
public final class ChangeHistory {
  /** The size limit, which is enough for the largest value plus the value that it replaces. */
  static final long MAX_BYTES = 4 << 20;

  /** Returned by {@link #after} for a version that the history does not cover. */
  public static final long UNKNOWN = -1;

  /**
   * The bytes counted for each change besides its key and values. The real overhead is a quarter of
   * this. It is overstated because many small changes keep replaced values alive for longer, and
   * the garbage collector then copies them like live data.
   */
  private static final int CHANGE_BYTES = 512;

  /** After this many changes, a slice ends at the next operation boundary. */
  private static final int SLICE_CHANGES = 1000;

  /** The changes that are not published yet. Used only by the applying thread. */
  private final List<Change> unpublished = new ArrayList<>();

  /** How many of them have lost their values, because publishing the rest will evict them. */
  private int dropped;

  /** The counted size of the unpublished changes that still have their values. */
  private long unpublishedBytes;

  /**
   * A ring buffer: position p is stored at p modulo the length, a power of two. It holds as many
   * changes as can fit in {@link #MAX_BYTES}. Guarded by {@code this}.
   */
  private final @Nullable Change[] ring = new Change[(int) MAX_BYTES / CHANGE_BYTES];

  /** The position of the oldest change. Guarded by {@code this}, as are all fields below. */
  private long first;

  /** The position of the next change. Written only by the applying thread. */
  private long end;

  /** The history contains every change after this version. */
  private long since;

  private long version;
  private long bytes;
  private @Nullable Runnable waiting;

  /**
   * A change of one key.
   *
   * @param value the new value; null if the key was deleted
   * @param previous the old value; null if the key did not exist
   * @param isExpired whether the key was deleted because its TTL or lease expired
   * @param bytes the size counted for the change in the history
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
   * Consecutive changes. A slice never ends inside a transaction.
   *
   * @param end the position after the last change
   * @param version the version up to which the changes are complete
   */
  public record Slice(List<Change> changes, long end, long version) {}

  /** Creates a history of the changes after a version. */
  ChangeHistory(long version) {
    this.since = version;
    this.version = version;
  }

  /**
   * Adds a change. Both values count towards its size, since the history may hold the only
   * reference to them. For an append only the added bytes count, because the values share the rest.
   */
  void add(Bytes key, @Nullable Value now, @Nullable Value old, long ofVersion, boolean isExpired) {
    long kept = (long) CHANGE_BYTES + key.length() + (now == null ? 0 : now.length());
    if (old != null) {
      kept += now != null && now.isAppended() ? -old.length() : old.length();
    }
    unpublished.add(
        new Change(end + unpublished.size(), ofVersion, key, now, old, isExpired, kept));
    unpublishedBytes += kept;
    // A disk engine reads the old values, and one batch may delete more of them than the heap
    // holds.
    while (unpublishedBytes > MAX_BYTES) {
      Change oldest = unpublished.get(dropped);
      unpublished.set(
          dropped++,
          new Change(
              oldest.position(), oldest.version(), Bytes.EMPTY, null, null, false, oldest.bytes()));
      unpublishedBytes -= oldest.bytes();
    }
  }

  /** Makes the changes up to a version visible to other threads. */
  void publish(long upTo) {
    Runnable woken = null;
    synchronized (this) {
      version = upTo;
      for (Change change : unpublished) {
        append(change);
      }
      if (!unpublished.isEmpty()) {
        woken = waiting;
        waiting = null;
      }
    }
    unpublished.clear();
    dropped = 0;
    unpublishedBytes = 0;
    if (woken != null) {
      woken.run();
    }
  }

  private void append(Change change) {
    ring[index(end)] = change;
    end++;
    bytes += change.bytes();
    while (bytes > MAX_BYTES) {
      evictOldest();
    }
  }

  private void evictOldest() {
    Change oldest = at(first);
    ring[index(first)] = null;
    first++;
    bytes -= oldest.bytes();
    since = oldest.version();
  }

  /**
   * Evicts the changes up to the last one before {@code position} that has a value with stored
   * bytes, because those bytes will no longer be readable.
   */
  synchronized void evictStoredBefore(long position) {
    long last = position - 1;
    while (last >= first && !isStored(at(last).value()) && !isStored(at(last).previous())) {
      last--;
    }
    while (first <= last) {
      evictOldest();
    }
  }

  private static boolean isStored(@Nullable Value value) {
    return value != null && value.storedLength() > 0;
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

  /** Returns the position of the next change. */
  public synchronized long end() {
    return end;
  }

  /** Returns the counted size of all changes, an upper bound on their heap usage. */
  public synchronized long bytes() {
    return bytes;
  }

  /** Returns the position of the first change after a version, or {@link #UNKNOWN}. */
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

  /**
   * Returns the next changes, starting at a position; null if that position was already evicted.
   */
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
   * Runs a task once, when a change exists at the position: immediately, or later on the applying
   * thread, so it must be quick. At most one task waits; a new one replaces it.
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
