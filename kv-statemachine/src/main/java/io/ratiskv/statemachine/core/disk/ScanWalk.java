package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over a frozen view in either direction, and uses and extends its {@link ScanGaps}. A
 * jump may need a new cursor of the database, so the walk looks for a gap only once it is inside a
 * run of tombstones.
 */
final class ScanWalk implements KeyWalk {
  /** Passing this many tombstones in the trees costs about as much as a jump. */
  static final int TOMBSTONES_PER_JUMP = 16;

  private final ScanGaps.View gaps;
  private final KeyRange rows;
  private final boolean descending;
  private final MergedWalk walk;

  /** The last row that was found; null before the first. */
  private @Nullable Bytes last;

  /** The tombstones that were passed one by one since {@link #last}. */
  private int tombstones;

  /** Starts a walk over a range with both bounds, without reading from disk. */
  ScanWalk(LayerView view, ScanGaps.View gaps, KeyRange rows, boolean descending) {
    this.gaps = gaps;
    this.rows = rows;
    this.descending = descending;
    this.walk = new MergedWalk(view, rows, descending, false);
  }

  @Override
  public boolean next() {
    var _ = skipDeleted(Integer.MAX_VALUE);
    Bytes row = walk.next() ? walk.row() : null;
    if (tombstones >= 2 * TOMBSTONES_PER_JUMP) {
      gaps.add(descending ? between(row, last) : between(last, row));
    }
    last = row;
    tombstones = 0;
    return row != null;
  }

  private KeyRange between(@Nullable Bytes below, @Nullable Bytes above) {
    return new KeyRange(
        below == null ? rows.from() : below.successor(), above == null ? rows.end() : above);
  }

  @Override
  public int skipDeleted(int limit) {
    int skipped = 0;
    while (skipped < limit && walk.skipDeleted(1) == 1) {
      skipped++;
      tombstones++;
      KeyRange gap = tombstones % TOMBSTONES_PER_JUMP == 0 ? gaps.around(walk.row()) : null;
      if (gap != null) {
        jumpOver(gap);
      }
    }
    return skipped;
  }

  private void jumpOver(KeyRange gap) {
    KeyRange rest =
        descending ? new KeyRange(rows.from(), gap.from()) : new KeyRange(gap.end(), rows.end());
    walk.jumpTo(rest);
  }

  @Override
  public boolean isRevoked() {
    return walk.isRevoked();
  }

  @Override
  public Bytes key() {
    return walk.key();
  }

  @Override
  public Value value() {
    return walk.value();
  }

  @Override
  public void pause() {
    walk.pause();
  }

  @Override
  public void close() {
    walk.close();
  }
}
