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
import java.util.stream.IntStream;

/**
 * The ranges of closed watches that get their changes in batches, because too many of them overlap
 * to visit each one for every change. Most end before a batch is full, and never get it. Not
 * thread-safe.
 */
final class ParkedRanges {
  /** The heap usage at which a batch is full. It comes on top of the limit for all ranges. */
  private static final long BATCH_BYTES = 1 << 20;

  /** What a range lacks of the batch: how many changes, and the heap that they would take in it. */
  private record Missing(RangeHistory range, int first, int count, long bytes) {}

  /** For each range, the index in {@link #batch} of the first change that it has not seen. */
  private final Map<RangeHistory, Integer> ranges = new LinkedHashMap<>();

  private final RangeIndex<RangeHistory> index = new RangeIndex<>();
  private final List<Arrival> batch = new ArrayList<>();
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
    for (Arrival arrival : batch.subList(first, batch.size())) {
      if (range.key.range().contains(arrival.change.key())) {
        range.add(arrival);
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

  /** Keeps a change if a parked range may contain it. */
  void add(Arrival arrival) {
    if (!ranges.isEmpty() && index.hasCandidate(arrival.change.key())) {
      batch.add(arrival);
      bytes += arrival.change.heapBytes();
    }
  }

  boolean isFull() {
    return bytes >= BATCH_BYTES;
  }

  /**
   * Brings the ranges up to date. If the heap is too short for that, those that lack the most get
   * nothing.
   *
   * @param freeBytes the heap that the ranges may add without a further check
   * @param maxBytes otherwise, the limit on the sum of what each range's {@link RangeHistory#bytes}
   *     gains
   * @return the ranges that now have a gap, which the caller must give up
   */
  List<RangeHistory> deliver(long freeBytes, long maxBytes) {
    SortedBatch sorted = new SortedBatch();
    List<Missing> all =
        ranges.entrySet().stream()
            .map(each -> sorted.missing(each.getKey(), each.getValue()))
            .filter(missing -> missing.count > 0)
            .sorted(Comparator.comparingLong(Missing::bytes))
            .toList();
    boolean isFree =
        all.stream().mapToLong(Missing::count).sum() * RangeHistory.ITEM_BYTES <= freeBytes;
    List<RangeHistory> incomplete = new ArrayList<>();
    long sum = 0;
    for (Missing missing : all) {
      sum += missing.bytes;
      if (isFree || sum <= maxBytes) {
        sorted.addTo(missing.range, missing.first);
      } else {
        incomplete.add(missing.range);
      }
    }
    startBatch();
    return incomplete;
  }

  private void startBatch() {
    batch.clear();
    bytes = 0;
    ranges.replaceAll((range, first) -> 0);
  }

  /** The batch in the order of its keys, so that a range's changes are found without a search. */
  private final class SortedBatch {
    private final int[] indices =
        IntStream.range(0, batch.size())
            .boxed()
            .sorted(Comparator.comparing(i -> batch.get(i).change.key()))
            .mapToInt(Integer::intValue)
            .toArray();

    private final long[] withPrevious = sizes(true);
    private final long[] withoutPrevious = sizes(false);

    private long[] sizes(boolean hasPrevious) {
      return Arrays.stream(indices).mapToLong(i -> batch.get(i).bytes(hasPrevious)).toArray();
    }

    Missing missing(RangeHistory range, int first) {
      long[] sizes = range.key.withPrevious() ? withPrevious : withoutPrevious;
      int count = 0;
      long sum = 0;
      for (int i = rank(range.key.range().from()), end = end(range.key.range()); i < end; i++) {
        if (indices[i] >= first) {
          count++;
          sum += sizes[i];
        }
      }
      return new Missing(range, first, count, sum);
    }

    void addTo(RangeHistory range, int first) {
      Arrays.stream(indices, rank(range.key.range().from()), end(range.key.range()))
          .filter(i -> i >= first)
          .sorted()
          .forEach(i -> range.add(batch.get(i)));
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
        if (batch.get(indices[middle]).change.key().compareTo(key) < 0) {
          low = middle + 1;
        } else {
          high = middle;
        }
      }
      return low;
    }
  }
}
