package io.ratiskv.spring;

import java.util.NavigableMap;
import java.util.TreeMap;

/** A histogram of the sizes of keys by their versions, in bounded memory. Not thread-safe. */
final class SizesByAge {
  private static final int MAX_GROUPS = 4_096;

  /** The bytes of each group. Its key is the version shifted right by {@link #shift}. */
  private NavigableMap<Long, Long> groups = new TreeMap<>();

  private int shift;
  private long bytes;

  long bytes() {
    return bytes;
  }

  void add(long version, long size) {
    bytes += size;
    groups.merge(version >> shift, size, Long::sum);
    while (groups.size() > MAX_GROUPS) {
      NavigableMap<Long, Long> coarser = new TreeMap<>();
      groups.forEach((age, sum) -> coarser.merge(age >> 1, sum, Long::sum));
      groups = coarser;
      shift++;
    }
  }

  /**
   * Removes the oldest groups until at most the given bytes remain.
   *
   * @return the version below which all keys were removed; 0 if none was
   */
  long trimTo(long targetBytes) {
    long end = 0;
    while (bytes > targetBytes && !groups.isEmpty()) {
      long oldest = groups.firstKey();
      bytes -= groups.pollFirstEntry().getValue();
      end = (oldest + 1) << shift;
    }
    return end;
  }
}
