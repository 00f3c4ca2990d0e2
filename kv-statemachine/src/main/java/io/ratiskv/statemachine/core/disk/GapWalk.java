package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the current rows of a range in ascending order. It jumps over known {@link Gaps},
 * and records those that it finds. It is invalid once the layers change.
 */
final class GapWalk implements KeyWalk {
  /** Passing fewer tombstones is cheaper than starting another cursor after a gap. */
  static final int MIN_TOMBSTONES = 32;

  private final LayerView view;
  private final Gaps gaps;
  private final Bytes end;

  /** The lowest row that the walk had not passed when {@link #segment} began. */
  private Bytes position;

  /** The row of the last step; null if that step found none. */
  private @Nullable Bytes last;

  /** The walk from one gap to the next, which ends at {@link #segmentEnd}. */
  private @Nullable MergedWalk segment;

  private Bytes segmentEnd;

  GapWalk(LayerView view, Gaps gaps, KeyRange rows) {
    this.view = view;
    this.gaps = gaps;
    this.position = rows.from();
    this.end = rows.end();
    this.segmentEnd = end;
  }

  @Override
  public boolean next() {
    Bytes previous = last;
    Bytes start = position;
    last = null;
    long tombstones = 0;
    while (segment != null || position.compareTo(end) < 0) {
      if (segment == null) {
        KeyRange stretch = gaps.firstStretch(new KeyRange(position, end), false);
        tombstones += stretch.from().equals(position) ? 0 : MIN_TOMBSTONES;
        if (stretch.from().equals(end)) {
          position = end;
          break;
        }
        segmentEnd = stretch.end();
        segment = new MergedWalk(view, stretch, false, true);
      }
      boolean isFound = segment.next();
      tombstones += segment.tombstones();
      if (isFound) {
        last = row();
        passed(previous, start, last, tombstones);
        return true;
      }
      close();
      position = segmentEnd;
    }
    passed(previous, start, end, tombstones);
    return false;
  }

  private void passed(@Nullable Bytes previous, Bytes start, Bytes to, long tombstones) {
    if (tombstones >= MIN_TOMBSTONES) {
      gaps.add(previous == null ? start : previous.successor(), to);
    }
  }

  Bytes row() {
    return requireNonNull(segment).row();
  }

  @Override
  public Bytes key() {
    return requireNonNull(segment).key();
  }

  @Override
  public Value value() {
    return requireNonNull(segment).value();
  }

  @Override
  public void close() {
    if (segment != null) {
      segment.close();
      segment = null;
    }
  }
}
