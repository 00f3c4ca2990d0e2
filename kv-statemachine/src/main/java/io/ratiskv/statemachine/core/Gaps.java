package io.ratiskv.statemachine.core;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Ranges of rows that are known to be empty. Walks jump over them; otherwise finding the head of a
 * queue would pass the tombstones of all finished jobs. Gaps never affect a result, so replicas may
 * know different ones. Not thread-safe.
 */
final class Gaps {
  static final int MAX_GAPS = 1024;

  /** The {@link Gap#used} of the upper part of a split gap, until a walk crosses it. */
  private static final long UNUSED = 0;

  /**
   * The exclusive end of a gap.
   *
   * @param used the value of {@link #uses} when a walk last found or crossed the gap
   */
  private record Gap(Bytes end, long used) {}

  /** The gaps by first row. They neither overlap nor touch. */
  private final NavigableMap<Bytes, Gap> gaps = new TreeMap<>();

  private long uses;

  /** Returns the end of the gap that contains a row; null if there is no such gap. */
  @Nullable Bytes endAround(Bytes row) {
    Map.Entry<Bytes, Gap> gap = gaps.floorEntry(row);
    return gap != null && row.compareTo(gap.getValue().end()) < 0 ? gap.getValue().end() : null;
  }

  /** Returns the start of the first gap after a row; null if there is none. */
  @Nullable Bytes startAfter(Bytes row) {
    return gaps.higherKey(row);
  }

  /** Records that there is no row from {@code from} up to, but not including, {@code end}. */
  void add(Bytes from, Bytes end) {
    Bytes first = from;
    Bytes last = end;
    for (Map.Entry<Bytes, Gap> touched = gaps.floorEntry(end);
        touched != null && touched.getValue().end().compareTo(from) >= 0;
        touched = gaps.floorEntry(end)) {
      first = touched.getKey().compareTo(first) < 0 ? touched.getKey() : first;
      last = touched.getValue().end().compareTo(last) > 0 ? touched.getValue().end() : last;
      gaps.remove(touched.getKey());
    }
    put(first, last, ++uses);
  }

  /**
   * Splits the gap around a new row. If no walk has crossed the gap since it was last split, only
   * its upper part is kept, so that a run of puts does not create a gap for each.
   */
  void split(Bytes row) {
    Map.Entry<Bytes, Gap> around = gaps.floorEntry(row);
    if (around == null || row.compareTo(around.getValue().end()) >= 0) {
      return;
    }
    Gap gap = around.getValue();
    gaps.remove(around.getKey());
    if (gap.used() != UNUSED) {
      put(around.getKey(), row, gap.used());
    }
    put(row.successor(), gap.end(), UNUSED);
  }

  /** Adds a gap unless it is empty. At the limit, first drops the less recently used half. */
  private void put(Bytes from, Bytes end, long used) {
    if (from.compareTo(end) >= 0) {
      return;
    }
    if (gaps.size() >= MAX_GAPS) {
      long median = gaps.values().stream().mapToLong(Gap::used).sorted().toArray()[MAX_GAPS / 2];
      gaps.values().removeIf(gap -> gap.used() <= median);
    }
    gaps.put(from, new Gap(end, used));
  }

  int size() {
    return gaps.size();
  }
}
