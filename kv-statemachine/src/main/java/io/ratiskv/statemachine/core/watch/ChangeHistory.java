package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The latest changes to the store, in order, bounded in bytes. Every server keeps them, so that a
 * watch can resume there. Open watches receive all changes through {@link #watched}, however large.
 * Changes have consecutive positions, which are meaningful only within one history.
 *
 * <p>The applying thread writes; it publishes the changes of a batch together. Any thread may call
 * the public methods, which hold a lock for a short time.
 */
public final class ChangeHistory {
  /** The default size limit, which is enough for the largest value plus the one it replaces. */
  public static final long DEFAULT_BYTES = 4 << 20;

  /**
   * The bytes counted for each change besides its key and values. The real overhead is a quarter of
   * this. It is overstated because many small changes keep replaced values alive for longer, and
   * the garbage collector then copies them like live data.
   */
  private static final int CHANGE_BYTES = 512;

  /** The heap that a change takes besides its key and values, in bytes. */
  private static final int CHANGE_HEAP_BYTES = 160;

  private final ChangeInbox inbox = new ChangeInbox();
  private final WatchedRanges watched;

  private volatile long maxBytes = DEFAULT_BYTES;

  /** The changes that are not published yet. Used only by the applying thread. */
  private final List<Change> unpublished = new ArrayList<>();

  /** How many of them have lost their values, because publishing the rest will evict them. */
  private int dropped;

  /** The counted size of the unpublished changes that still have their values. */
  private long unpublishedBytes;

  /**
   * A ring buffer that grows as needed: position p is stored at p modulo the length, a power of
   * two. Guarded by {@code this}.
   */
  private @Nullable Change[] ring = new Change[16];

  /** The position of the oldest change. Guarded by {@code this}, as are all fields below. */
  private long first;

  /** The position of the next change. Written only by the applying thread. */
  private long end;

  /** The version at which the history began. */
  private long start;

  /** The history contains every change after this version. */
  private long since;

  /** Null until a change is evicted. */
  private @Nullable EvictedPrefixes evicted;

  /** The base that the last seal replaced, until {@link #evictStoredBefore} gives it up. */
  private ChangeInbox.@Nullable OldBase replaced;

  /** The position of the first change since the last seal. */
  private long sealedEnd;

  private long version;
  private long bytes;
  private @Nullable Runnable waiting;

  /** Identifies the value that an append has extended, without retaining it. */
  public record AppendedTo(long version, int length) {}

  /**
   * A change of one key.
   *
   * @param value the new value; null if the key was deleted
   * @param previous the old value; null if the key did not exist
   * @param isExpired whether the key was deleted because its TTL or lease expired
   * @param bytes the size counted for the change in the history
   * @param appendedTo stands in for an omitted old value that the new one {@linkplain
   *     Value#continues continues}; otherwise null
   */
  public record Change(
      long position,
      long version,
      Bytes key,
      @Nullable Value value,
      @Nullable Value previous,
      boolean isExpired,
      long bytes,
      @Nullable AppendedTo appendedTo) {
    Change withoutPrevious() {
      if (previous == null) {
        return this;
      }
      AppendedTo old =
          value != null && value.continues(previous)
              ? new AppendedTo(previous.version(), previous.length())
              : null;
      return new Change(
          position, version, key, value, null, isExpired, bytes - replacedBytes(), old);
    }

    /** Returns the length of the previous value; 0 if the new one shares its bytes. */
    private int replacedBytes() {
      return previous == null || (value != null && value.isAppended()) ? 0 : previous.length();
    }

    /** Returns the length of the key and the new value, or of only what an append added. */
    long writtenBytes() {
      return bytes - CHANGE_BYTES - replacedBytes();
    }

    /** Returns an estimate of the heap that the change retains, in bytes. */
    long heapBytes() {
      int stored = previous == null ? 0 : previous.storedLength();
      return CHANGE_HEAP_BYTES + writtenBytes() + Math.max(0, replacedBytes() - stored);
    }

    /** Returns whether a value has bytes that are read from a base of the disk engine. */
    boolean isStored() {
      return (value != null && value.storedLength() > 0)
          || (previous != null && previous.storedLength() > 0);
    }
  }

  /** Creates a history of the changes after a version. */
  public ChangeHistory(long version) {
    this.start = version;
    this.watched = new WatchedRanges(this, inbox);
    this.since = version;
    this.version = version;
  }

  /** Sets the size limit, which applies from the next change on. */
  public void setMaxBytes(long limit) {
    maxBytes = limit;
  }

  /** Returns the limit on {@link #bytes}. */
  public long maxBytes() {
    return maxBytes;
  }

  /** Returns a copy of the published contents. */
  synchronized SavedHistory save() {
    EvictedPrefixes prefixes = evicted == null ? new EvictedPrefixes() : evicted.copy();
    List<Change> changes = LongStream.range(first, end).mapToObj(this::at).toList();
    return new SavedHistory(start, since, version, prefixes, changes);
  }

  /**
   * Extends a new history back with a saved one, unless that would leave a gap. Later changes are
   * left out, because replaying the log adds them. Returns whether it did.
   */
  synchronized boolean restore(SavedHistory saved) {
    if (saved.start() > version || saved.version() < version) {
      return false;
    }
    start = saved.start();
    since = Math.min(saved.since(), version);
    evicted = saved.evicted();
    for (Change change : saved.changes()) {
      if (change.version() <= version) {
        add(change.key(), change.value(), change.previous(), change.version(), change.isExpired());
      }
    }
    publish(version);
    return true;
  }

  /**
   * Adds a change. Both values count towards its size, since the history may hold the only
   * reference to them. For an append only the added bytes count, because the values share the rest.
   */
  public void add(
      Bytes key, @Nullable Value now, @Nullable Value old, long ofVersion, boolean isExpired) {
    long kept = (long) CHANGE_BYTES + key.length() + (now == null ? 0 : now.length());
    if (old != null) {
      kept += now != null && now.isAppended() ? -old.length() : old.length();
    }
    unpublished.add(
        new Change(end + unpublished.size(), ofVersion, key, now, old, isExpired, kept, null));
    unpublishedBytes += kept;
    // A disk engine reads the old values, and one batch may delete more of them than the heap
    // holds. Watches need them all, which the batch's work limit bounds.
    while (unpublishedBytes > maxBytes && !inbox.isOpen()) {
      Change oldest = unpublished.get(dropped);
      remember(oldest);
      unpublished.set(
          dropped++,
          new Change(
              oldest.position(),
              oldest.version(),
              Bytes.EMPTY,
              null,
              null,
              false,
              oldest.bytes(),
              null));
      unpublishedBytes -= oldest.bytes();
    }
  }

  /** Makes the changes up to a version visible to other threads. */
  public void publish(long upTo) {
    if (inbox.isOpen()) {
      inbox.add(unpublished, upTo);
    }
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
    if (change.version() <= since) {
      // The beginning of this operation was evicted, so the ring is empty.
      first = ++end;
      remember(change);
      return;
    }
    if (end - first == ring.length) {
      // With the old ring in both halves, each position is in its new place, and in one other.
      int half = ring.length;
      ring = Arrays.copyOf(ring, 2 * half);
      System.arraycopy(ring, 0, ring, half, half);
      for (long free = end; free < end + half; free++) {
        ring[index(free)] = null;
      }
    }
    ring[index(end)] = change;
    end++;
    bytes += change.bytes();
    while (bytes > maxBytes) {
      evictOldest();
    }
  }

  /** Evicts the oldest operation. */
  private void evictOldest() {
    since = at(first).version();
    while (first < end && at(first).version() == since) {
      Change oldest = at(first);
      ring[index(first)] = null;
      first++;
      bytes -= oldest.bytes();
      remember(oldest);
    }
  }

  private synchronized void remember(Change change) {
    if (evicted == null) {
      evicted = new EvictedPrefixes();
    }
    evicted.add(change.key(), change.version());
  }

  /** Records that a seal has replaced a base. Later changes have no bytes stored in it. */
  public synchronized void replaced(Base base) {
    replaced = new ChangeInbox.OldBase(base, sealedEnd, end);
    sealedEnd = end;
  }

  /**
   * Evicts the changes up to the last one before {@code position} that has a value with stored
   * bytes, because the caller is about to release the {@link #replaced} base. Open watches take
   * their own reference to it.
   */
  public synchronized void evictStoredBefore(long position) {
    long last = position - 1;
    while (last >= first && !at(last).isStored()) {
      last--;
    }
    while (first <= last) {
      evictOldest();
    }
    if (replaced != null) {
      inbox.add(replaced);
      replaced = null;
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

  /** Returns the position of the next change. */
  public synchronized long end() {
    return end;
  }

  /** Returns the counted size of all changes, an upper bound on their heap usage. */
  public synchronized long bytes() {
    return bytes;
  }

  /** Returns the version up to which the changes are published. */
  synchronized long version() {
    return version;
  }

  /** Returns the changes that open watches have yet to send. */
  public WatchedRanges watched() {
    return watched;
  }

  /**
   * Returns whether the history has all changes of a range after a version. It may return false
   * although it has them, but only if it has evicted some later change.
   */
  public synchronized boolean covers(long known, KeyRange range) {
    return known >= start
        && known <= version
        && (known >= since || (evicted != null && known >= evicted.latest(range.prefix())));
  }

  /**
   * Returns all changes after a version that the history has, also those outside a range; null
   * unless it {@linkplain #covers covers} that range.
   */
  synchronized @Nullable List<Change> changesAfter(long known, KeyRange range) {
    if (!covers(known, range)) {
      return null;
    }
    // No entry is applied meanwhile, so this must not visit each change of a large history.
    Change[] changes = new Change[countAfter(known)];
    int from = index(end - changes.length);
    int head = Math.min(changes.length, ring.length - from);
    System.arraycopy(ring, from, changes, 0, head);
    System.arraycopy(ring, 0, changes, head, changes.length - head);
    return Arrays.asList(changes);
  }

  /** Returns how many changes after a version the history has. */
  synchronized int countAfter(long known) {
    long low = first;
    long high = end;
    while (low < high) {
      long middle = low + (high - low) / 2;
      if (at(middle).version() > known) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return (int) (end - low);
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
