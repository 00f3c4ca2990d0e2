package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.Expiries;
import io.ratiskv.statemachine.core.ExpiryIndex;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** The expiry index of a disk engine. It consists of rows, so the heap does not limit its size. */
final class DiskExpiryIndex implements ExpiryIndex {
  static final int MAX_CACHED_DEADLINES = 512;

  private final Layers layers;

  /**
   * The earliest TTLs. Without them, each expired key would start a walk, which may have to pass
   * the tombstones of many renewed TTLs.
   */
  private final NavigableSet<Expiry> earliest = new TreeSet<>();

  /** Whether {@link #earliest} has all TTLs. */
  private boolean isComplete;

  /** The number of keys of each lease that has any. */
  private final Map<Long, Integer> counts = new HashMap<>();

  /** Opens the index, and counts the keys of its leases. */
  DiskExpiryIndex(Layers layers) {
    this.layers = layers;
    try (GapWalk leased = layers.walkRows(Rows.all(Rows.LEASED))) {
      while (leased.next()) {
        counts.merge(Rows.expiry(leased.row()).lease(), 1, Integer::sum);
      }
    }
  }

  @Override
  public void add(Expiry expiry) {
    layers.addRow(Rows.index(expiry));
    if (expiry.lease() != 0) {
      counts.merge(expiry.lease(), 1, Integer::sum);
    } else if (isComplete || earliest.higher(expiry) != null) {
      earliest.add(expiry);
      if (earliest.size() > MAX_CACHED_DEADLINES) {
        earliest.pollLast();
        isComplete = false;
      }
    }
  }

  @Override
  public void remove(Expiry expiry) {
    layers.removeRow(Rows.index(expiry));
    if (expiry.lease() != 0) {
      counts.computeIfPresent(expiry.lease(), (id, count) -> count == 1 ? null : count - 1);
    } else {
      earliest.remove(expiry);
    }
  }

  @Override
  public Expiry first() {
    if (earliest.isEmpty() && !isComplete) {
      try (GapWalk walk = layers.walkRows(Rows.all(Rows.DEADLINE))) {
        while (earliest.size() < MAX_CACHED_DEADLINES && walk.next()) {
          earliest.add(Rows.expiry(walk.row()));
        }
      }
      isComplete = earliest.size() < MAX_CACHED_DEADLINES;
    }
    return earliest.isEmpty() ? Expiries.NEVER : earliest.first();
  }

  @Override
  public List<Bytes> keysOf(long lease) {
    int count = countOf(lease);
    // Most leases are short-lived, so all their rows are still in the active tree.
    List<Bytes> rows = layers.unsealedRows(Rows.ofLease(lease));
    if (rows.size() < count) {
      rows = new ArrayList<>(count);
      try (GapWalk walk = layers.walkRows(Rows.ofLease(lease))) {
        while (rows.size() < count && walk.next()) {
          rows.add(walk.row());
        }
      }
    }
    return rows.stream().map(row -> Rows.expiry(row).key()).toList();
  }

  @Override
  public int countOf(long lease) {
    return counts.getOrDefault(lease, 0);
  }
}
