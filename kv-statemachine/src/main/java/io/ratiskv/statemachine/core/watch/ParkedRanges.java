package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.watch.RangeHistory.Arrival;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The ranges of closed watches that get their changes in batches, because too many of them overlap
 * to visit each one for every change. Most end before a batch is full, and never get it. Not
 * thread-safe.
 */
final class ParkedRanges {
  /** The heap usage at which a batch is full. It comes on top of the limit for all ranges. */
  private static final long BATCH_BYTES = 1 << 20;

  /** A change, with the heap that all ranges used when it arrived. */
  private record Deferred(Arrival arrival, long usedBytes) {
    Bytes key() {
      return arrival.change.key();
    }
  }

  /**
   * The changes of the batch that a range lacks.
   *
   * @param bytes what they add to {@link RangeHistory#bytes}
   * @param usedBytes the highest of their {@link Deferred#usedBytes}
   */
  private record Missing(RangeHistory range, int first, int count, long bytes, long usedBytes) {}

  /** For each range, the index in {@link #batch} of the first change that it has not seen. */
  private final Map<RangeHistory, Integer> ranges = new LinkedHashMap<>();

  private final RangeIndex<RangeHistory> index = new RangeIndex<>();
  private final List<Deferred> batch = new ArrayList<>();
  private long bytes;

  /** Parks a range that has all changes so far. */
  void park(RangeHistory range) {
    ranges.put(range, batch.size());
    index.add(range.key.range(), range);
  }

  /** Brings a range up to date and releases it. Returns false if it was not parked. */
  boolean unpark(RangeHistory range) {
    Integer first = ranges.get(range);
    if (first == null) {
      return false;
    }
    for (Deferred change : batch.subList(first, batch.size())) {
      if (range.key.range().contains(change.key())) {
        range.add(change.arrival);
      }
    }
    remove(range);
    return true;
  }

  /** Forgets a range, if it is parked. */
  void remove(RangeHistory range) {
    if (ranges.remove(range) != null) {
      index.remove(range.key.range(), range);
      if (ranges.isEmpty()) {
        startBatch();
      }
    }
  }

  /** Keeps a change if a parked range may contain it, given the heap that all ranges use. */
  void add(Arrival arrival, long usedBytes) {
    if (!ranges.isEmpty() && index.hasCandidate(arrival.change.key())) {
      batch.add(new Deferred(arrival, usedBytes));
      bytes += arrival.change.heapBytes();
    }
  }

  boolean isFull() {
    return bytes >= BATCH_BYTES;
  }

  /**
   * Brings the ranges up to date. If memory is short, those that lack the most are given up
   * instead. It is short if the changes do not fit now, or would have exceeded the limit on their
   * arrival.
   *
   * @param limit the limit for the ranges of closed watches, in bytes
   * @param freeBytes the heap that is left for all ranges
   * @param giveUp must {@link #remove} a range, because it has a gap
   * @return whether memory was short
   */
  boolean deliver(long limit, long freeBytes, Consumer<RangeHistory> giveUp) {
    SortedBatch sorted = new SortedBatch();
    List<Missing> all =
        ranges.entrySet().stream()
            .map(each -> sorted.missing(each.getKey(), each.getValue()))
            .filter(missing -> missing.count > 0)
            .sorted(Comparator.comparingLong(Missing::bytes))
            .toList();
    long added = all.stream().mapToLong(Missing::count).sum() * RangeHistory.ITEM_BYTES;
    boolean isShort =
        all.stream().anyMatch(missing -> added > Math.min(freeBytes, limit - missing.usedBytes));
    long sum = 0;
    for (Missing missing : all) {
      sum += missing.bytes;
      if (isShort && sum > limit) {
        giveUp.accept(missing.range);
      } else {
        sorted.addTo(missing.range, missing.first);
      }
    }
    startBatch();
    return isShort;
  }

  private void startBatch() {
    batch.clear();
    bytes = 0;
    ranges.replaceAll((range, first) -> 0);
  }

  /** The batch in the order of its keys, so that each range's changes are adjacent. */
  private final class SortedBatch {
    private final int[] indices =
        IntStream.range(0, batch.size())
            .boxed()
            .sorted(Comparator.comparing(i -> batch.get(i).key()))
            .mapToInt(Integer::intValue)
            .toArray();

    private final long[] withPrevious = sizes(true);
    private final long[] withoutPrevious = sizes(false);
    private final long[] used =
        Arrays.stream(indices).mapToLong(i -> batch.get(i).usedBytes).toArray();

    private long[] sizes(boolean hasPrevious) {
      return Arrays.stream(indices)
          .mapToLong(i -> batch.get(i).arrival.bytes(hasPrevious))
          .toArray();
    }

    Missing missing(RangeHistory range, int first) {
      long[] sizes = range.key.withPrevious() ? withPrevious : withoutPrevious;
      int count = 0;
      long sum = 0;
      long usedBytes = 0;
      for (int i = rank(range.key.range().from()), end = end(range.key.range()); i < end; i++) {
        if (indices[i] >= first) {
          count++;
          sum += sizes[i];
          usedBytes = Math.max(usedBytes, used[i]);
        }
      }
      return new Missing(range, first, count, sum, usedBytes);
    }

    void addTo(RangeHistory range, int first) {
      Arrays.stream(indices, rank(range.key.range().from()), end(range.key.range()))
          .filter(i -> i >= first)
          .sorted()
          .forEach(i -> range.add(batch.get(i).arrival));
    }

    private int end(KeyRange range) {
      return range.end().length() == 0 ? indices.length : rank(range.end());
    }

    /** Returns the number of changes whose keys are below a key. */
    private int rank(Bytes key) {
      int low = 0;
      int high = indices.length;
      while (low < high) {
        int middle = low + (high - low) / 2;
        if (batch.get(indices[middle]).key().compareTo(key) < 0) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }
  }
}
