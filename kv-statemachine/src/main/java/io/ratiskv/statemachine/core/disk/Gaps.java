package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.RadixNode;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.RadixWalk;
import io.ratiskv.statemachine.core.map.Value;
import java.util.ArrayList;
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

  /** A copy of {@link #gaps} that can be frozen, but is slower. Null until it is first needed. */
  private @Nullable RadixTree freezable;

  private final long maxBytes;
  private long uses;
  private long bytes;

  /**
   * The gaps at one moment. Immutable.
   *
   * @param ends the end of each gap, by its first row
   */
  record Frozen(RadixNode ends) {
    /** Returns the gap that contains a row; null if there is no such gap. */
    @Nullable KeyRange around(Bytes row) {
      RadixWalk below = new RadixWalk(ends, new KeyRange(Bytes.EMPTY, row.successor()), true);
      return below.next()
          ? ifAround(row, below.key(), Bytes.wrap(below.value().toByteArray()))
          : null;
    }
  }

  Gaps() {
    this(MAX_BYTES);
  }

  /** Creates an empty set whose {@link #bytes} stay within a limit. */
  Gaps(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns the gap that contains a row; null if there is no such gap. */
  @Nullable KeyRange around(Bytes row) {
    Map.Entry<Bytes, Gap> gap = gaps.floorEntry(row);
    return gap == null ? null : ifAround(row, gap.getKey(), gap.getValue().end());
  }

  private static @Nullable KeyRange ifAround(Bytes row, Bytes from, Bytes end) {
    return row.compareTo(end) < 0 ? new KeyRange(from, end) : null;
  }

  /** Returns the present gaps. Only the first call copies them, which about doubles their heap. */
  Frozen freeze() {
    if (freezable == null) {
      freezable = new RadixTree();
      gaps.forEach(this::copy);
    }
    return new Frozen(freezable.freeze());
  }

  private void copy(Bytes from, Gap gap) {
    if (freezable != null) {
      freezable.put(from, Value.of(gap.end(), 0));
    }
  }

  /** Removes all gaps, and returns them. */
  List<KeyRange> removeAll() {
    List<KeyRange> all = new ArrayList<>();
    gaps.forEach((from, gap) -> all.add(new KeyRange(from, gap.end())));
    all.forEach(gap -> remove(gap.from()));
    return all;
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
    KeyRange atStart = around(from);
    from = atStart == null ? from : min(atStart.end(), end);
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
    while (!gaps.isEmpty() && bytes + heapBytes(from, gap) > maxBytes) {
      long median = gaps.values().stream().mapToLong(Gap::used).sorted().toArray()[gaps.size() / 2];
      List<Bytes> old =
          gaps.entrySet().stream()
              .filter(each -> each.getValue().used() <= median)
              .map(Map.Entry::getKey)
              .toList();
      old.forEach(this::remove);
    }
    gaps.put(from, gap);
    copy(from, gap);
    bytes += heapBytes(from, gap);
  }

  /** Removes the gap that starts at a row, which must exist. */
  void remove(Bytes from) {
    bytes -= heapBytes(from, requireNonNull(gaps.remove(from)));
    if (freezable != null) {
      freezable.remove(from);
    }
  }

  private static long heapBytes(Bytes from, Gap gap) {
    return (long) OVERHEAD_BYTES + from.length() + gap.end().length();
  }

  /** Returns the estimated heap usage, in bytes. */
  long bytes() {
    return bytes;
  }
}
