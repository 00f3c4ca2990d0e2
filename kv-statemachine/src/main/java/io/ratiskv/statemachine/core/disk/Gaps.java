package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Ranges of rows that are known to be empty. Walks jump over them; otherwise finding the head of a
 * queue would pass the tombstones of all finished jobs. Gaps never affect a result, so replicas may
 * know different ones. Not thread-safe.
 */
final class Gaps {
  /** With a heap of 256 MiB, enough for a gap after each key that a selector examines. */
  static final long MAX_BYTES = MemoryShare.DISK_CACHE.bytes();

  /** The heap that a gap takes besides the bytes of its bounds. */
  private static final int OVERHEAD_BYTES = 150;

  /**
   * The exclusive end of a gap.
   *
   * @param used the value of {@link #uses} when a walk last found or crossed the gap
   * @param isSplit whether it is the upper part of a split gap, and no walk has crossed it since
   */
  private record Gap(Bytes end, long used, boolean isSplit) {}

  /** The gaps by first row. They neither overlap nor touch. */
  private final NavigableMap<Bytes, Gap> gaps = new TreeMap<>();

  private long uses;
  private long bytes;

  /** Returns the end of the gap that contains a row; null if there is no such gap. */
  @Nullable Bytes endAround(Bytes row) {
    Map.Entry<Bytes, Gap> gap = gaps.floorEntry(row);
    return gap != null && row.compareTo(gap.getValue().end()) < 0 ? gap.getValue().end() : null;
  }

  /**
   * Returns the part of a range that a walk must read first: from its start, or the end of the gap
   * there, to the next gap. The result is empty if one gap covers the range.
   *
   * @param rows a range with both bounds
   */
  KeyRange firstStretch(KeyRange rows, boolean descending) {
    Bytes from = rows.from();
    Bytes end = rows.end();
    if (descending) {
      Map.Entry<Bytes, Gap> gap = gaps.lowerEntry(end);
      if (gap != null && gap.getValue().end().compareTo(end) >= 0) {
        end = max(from, gap.getKey());
        gap = gaps.lowerEntry(end);
      }
      return new KeyRange(gap == null ? from : min(end, max(from, gap.getValue().end())), end);
    }
    Bytes afterGap = endAround(from);
    from = afterGap == null ? from : min(afterGap, end);
    Bytes nextGap = gaps.higherKey(from);
    return new KeyRange(from, nextGap == null ? end : min(nextGap, end));
  }

  private static Bytes min(Bytes one, Bytes other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private static Bytes max(Bytes one, Bytes other) {
    return one.compareTo(other) < 0 ? other : one;
  }

  /** Records that there is no row from {@code from} up to, but not including, {@code end}. */
  void add(Bytes from, Bytes end) {
    Bytes first = from;
    Bytes last = end;
    for (Map.Entry<Bytes, Gap> touched = gaps.floorEntry(end);
        touched != null && touched.getValue().end().compareTo(from) >= 0;
        touched = gaps.floorEntry(end)) {
      first = min(first, touched.getKey());
      last = max(last, touched.getValue().end());
      remove(touched.getKey());
    }
    put(first, new Gap(last, ++uses, false));
  }

  /**
   * Splits the gap around a new row. A run of puts must not create a gap for each. So if no walk
   * has crossed the gap since it was last split, its lower part is kept only if {@code isCostly}.
   */
  void split(Bytes row, Predicate<KeyRange> isCostly) {
    Map.Entry<Bytes, Gap> around = gaps.floorEntry(row);
    if (around == null || row.compareTo(around.getValue().end()) >= 0) {
      return;
    }
    Gap gap = around.getValue();
    remove(around.getKey());
    if (!gap.isSplit() || isCostly.test(new KeyRange(around.getKey(), row))) {
      put(around.getKey(), new Gap(row, gap.used(), gap.isSplit()));
    }
    put(row.successor(), new Gap(gap.end(), gap.used(), true));
  }

  /** Adds a gap unless it is empty. At the limit, first drops the less recently used half. */
  private void put(Bytes from, Gap gap) {
    if (from.compareTo(gap.end()) >= 0) {
      return;
    }
    while (!gaps.isEmpty() && bytes + heapBytes(from, gap) > MAX_BYTES) {
      long median = gaps.values().stream().mapToLong(Gap::used).sorted().toArray()[gaps.size() / 2];
      List<Bytes> old =
          gaps.entrySet().stream()
              .filter(each -> each.getValue().used() <= median)
              .map(Map.Entry::getKey)
              .toList();
      old.forEach(this::remove);
    }
    gaps.put(from, gap);
    bytes += heapBytes(from, gap);
  }

  private void remove(Bytes from) {
    bytes -= heapBytes(from, requireNonNull(gaps.remove(from)));
  }

  private static long heapBytes(Bytes from, Gap gap) {
    return (long) OVERHEAD_BYTES + from.length() + gap.end().length();
  }

  /** Returns the estimated heap usage, in bytes. */
  long bytes() {
    return bytes;
  }
}
