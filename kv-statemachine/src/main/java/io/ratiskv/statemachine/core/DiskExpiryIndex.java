package io.ratiskv.statemachine.core;

import org.jspecify.annotations.Nullable;

/** The expiry index of a disk engine. It consists of rows, so the heap does not limit its size. */
final class DiskExpiryIndex implements ExpiryIndex {
  private final Layers layers;

  /** The cached result of {@link #first}; null if it must be looked up. */
  private @Nullable Expiry first;

  DiskExpiryIndex(Layers layers) {
    this.layers = layers;
  }

  @Override
  public void add(Expiry expiry) {
    layers.addRow(Rows.index(expiry));
    if (expiry.lease() == 0 && first != null && expiry.compareTo(first) < 0) {
      first = expiry;
    }
  }

  @Override
  public void remove(Expiry expiry) {
    layers.removeRow(Rows.index(expiry));
    if (expiry.equals(first)) {
      first = null;
    }
  }

  @Override
  public Expiry first() {
    if (first == null) {
      try (GapWalk walk = layers.walkRows(Rows.all(Rows.DEADLINE))) {
        first = walk.next() ? Rows.expiry(walk.row()) : Expiries.NEVER;
      }
    }
    return first;
  }
}
