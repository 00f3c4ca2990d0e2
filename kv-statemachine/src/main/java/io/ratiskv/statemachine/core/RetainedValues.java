package io.ratiskv.statemachine.core;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Counts the replaced values that open views still see. A value counts once, however many views see
 * it, and not at all if it was written and replaced between two views. The counts are not part of
 * the replicated state. Thread-safe.
 */
public final class RetainedValues {
  private static final long NO_VIEW = -1;

  private final Store store;

  /** The open views by the version that they show. Guarded by this. */
  private final NavigableMap<Long, Views> open = new TreeMap<>();

  /** The last key of {@link #open}, so that most writes need no lock. */
  private volatile long newest = NO_VIEW;

  /** The open views of one version, with the values that no later open view sees. */
  private static final class Views {
    /**
     * The size of these values, by the version of the oldest view that saw them. That view was open
     * when these were, so the map is no larger than the number of views at that time.
     */
    private final Map<Long, Long> bytesByOldest = new HashMap<>();

    /** {@link Store#replacedBytes} and the heap usage of the data, when the first view opened. */
    private final long initiallyReplaced;

    private final long initialHeapBytes;
    private long bytes;
    private int count;

    private Views(long initiallyReplaced, long initialHeapBytes) {
      this.initiallyReplaced = initiallyReplaced;
      this.initialHeapBytes = initialHeapBytes;
    }

    private void add(long oldest, long more) {
      bytesByOldest.merge(oldest, more, Long::sum);
      bytes += more;
    }
  }

  RetainedValues(Store store) {
    this.store = store;
  }

  /** Starts counting for a view of the current version. The state must not change meanwhile. */
  public synchronized void opened(long version) {
    long heapBytes = store.values().heapBytes(store.dataBytes());
    open.computeIfAbsent(version, first -> new Views(store.replacedBytes(), heapBytes)).count++;
    newest = open.lastKey();
  }

  /** Ends one {@link #opened}. The preceding view takes over the values that it sees too. */
  public synchronized void closed(long version) {
    Views views = open.get(version);
    if (views == null || --views.count > 0) {
      return;
    }
    open.remove(version);
    newest = open.isEmpty() ? NO_VIEW : open.lastKey();
    Map.Entry<Long, Views> previous = open.lowerEntry(version);
    if (previous != null) {
      views.bytesByOldest.forEach((oldest, bytes) -> {
        if (oldest <= previous.getKey()) {
          previous.getValue().add(oldest, bytes);
        }
      });
    }
  }

  /** Records that a value of this version and size was overwritten or deleted. */
  void replaced(long version, long bytes) {
    if (version > newest) {
      return;
    }
    synchronized (this) {
      Long oldest = open.ceilingKey(version);
      if (oldest != null) {
        open.lastEntry().getValue().add(oldest, bytes);
      }
    }
  }

  /**
   * Returns an upper bound for the heap that the open views of this or a later version retain
   * beyond the current data. With a disk engine, the old values are mostly on disk. A view retains
   * only what was on the heap when it opened, and has since been replaced or moved to disk.
   */
  public synchronized long bytesFrom(long version) {
    long sum = 0;
    for (Views views : open.tailMap(version, true).values()) {
      sum +=
          store.values().isOnDisk()
              ? Math.min(store.replacedBytes() - views.initiallyReplaced, views.initialHeapBytes)
              : views.bytes;
    }
    return sum;
  }
}
