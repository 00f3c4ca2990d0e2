package io.ratiskv.client;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The readers and the writers of each key, in one order. A lookup visits only the queues of its own
 * keys, and empty queues are removed. Not thread-safe.
 *
 * @param <T> a member, whose footprint and order must not change while it is queued
 */
final class KeyQueues<T> {
  private final Comparator<T> order;
  private final Function<T, Footprint> footprints;
  private final Map<ByteString, NavigableSet<T>> readers = new HashMap<>();
  private final NavigableMap<ByteString, NavigableSet<T>> writers = new TreeMap<>(KeyRange.ORDER);

  /** The readers of ranges, by the common prefix of a range's bounds, grouped by its length. */
  private final Map<Integer, Map<ByteString, NavigableSet<T>>> scanners = new HashMap<>();

  KeyQueues(Comparator<T> order, Function<T, Footprint> footprints) {
    this.order = order;
    this.footprints = footprints;
  }

  void add(T member) {
    update(member, true);
  }

  void remove(T member) {
    update(member, false);
  }

  private void update(T member, boolean adds) {
    Footprint footprint = footprints.apply(member);
    footprint.keys().forEach(key -> update(readers, key, member, adds));
    footprint.written().forEach(key -> update(writers, key, member, adds));
    for (KeyRange range : footprint.ranges()) {
      ByteString prefix = commonPrefix(range.from(), range.end());
      var queues = scanners.computeIfAbsent(prefix.size(), length -> new HashMap<>());
      update(queues, prefix, member, adds);
      if (queues.isEmpty()) {
        scanners.remove(prefix.size());
      }
    }
  }

  private void update(
      Map<ByteString, NavigableSet<T>> queues, ByteString key, T member, boolean adds) {
    if (adds) {
      queues.computeIfAbsent(key, same -> new TreeSet<>(order)).add(member);
    } else {
      queues.computeIfPresent(
          key, (same, queue) -> queue.remove(member) && queue.isEmpty() ? null : queue);
    }
  }

  private static ByteString commonPrefix(ByteString one, ByteString other) {
    int length = 0;
    while (length < Math.min(one.size(), other.size())
        && one.byteAt(length) == other.byteAt(length)) {
      length++;
    }
    return one.substring(0, length);
  }

  /** Returns an earlier member that reads a key which this one writes; null if there is none. */
  @Nullable T readerAhead(T member) {
    for (ByteString key : footprints.apply(member).written()) {
      T reader = ahead(readers.get(key), member);
      reader = reader == null ? scannerAhead(key, member) : reader;
      if (reader != null) {
        return reader;
      }
    }
    return null;
  }

  private @Nullable T scannerAhead(ByteString key, T member) {
    for (var group : scanners.entrySet()) {
      var queue = group.getValue().get(key.substring(0, Math.min(key.size(), group.getKey())));
      for (T each = ahead(queue, member); each != null; each = ahead(queue, each)) {
        if (footprints.apply(each).scans(key)) {
          return each;
        }
      }
    }
    return null;
  }

  /** Returns an earlier member that writes a key which this one reads; null if there is none. */
  @Nullable T writerAhead(T member) {
    Footprint footprint = footprints.apply(member);
    for (ByteString key : footprint.keys()) {
      T writer = ahead(writers.get(key), member);
      if (writer != null) {
        return writer;
      }
    }
    for (KeyRange range : footprint.ranges()) {
      for (var queue : writers.tailMap(range.from()).entrySet()) {
        if (!range.contains(queue.getKey())) {
          break;
        }
        T writer = ahead(queue.getValue(), member);
        if (writer != null) {
          return writer;
        }
      }
    }
    return null;
  }

  private @Nullable T ahead(@Nullable NavigableSet<T> queue, T member) {
    return queue == null ? null : queue.lower(member);
  }
}
