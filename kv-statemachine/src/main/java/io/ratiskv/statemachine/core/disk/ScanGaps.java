package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.RadixNode;
import io.ratiskv.statemachine.core.map.RadixWalk;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Gaps} with which scans skip the tombstones in the trees. A scan reads a frozen view on
 * another thread, so a range that it finds empty may have new rows by then. It therefore only
 * reports the range. The next freeze subtracts the new rows, which are all in the active tree.
 *
 * <p>Only the thread that uses the {@link Layers} may call this class; any may use a {@link View}.
 */
final class ScanGaps {
  /** The heap for the gaps that the scans of one view have found. Many views can be open. */
  private static final long MAX_VIEW_BYTES = 64 << 10;

  /** Finds the tombstones of the trees. */
  interface Tombstones {
    /**
     * Passes as many tombstones of an empty range as are worth a gap, and returns the last of them;
     * null if the range has fewer.
     */
    @Nullable Bytes passMany(KeyRange rows, boolean descending);
  }

  private final Tombstones tombstones;

  /** The ranges that are empty now. */
  private Gaps current = new Gaps();

  /** The ranges that were empty at some time since the last seal began. Guarded by {@code this}. */
  private final Gaps reported = new Gaps();

  /** The number of seals that have begun. Guarded by {@code this}. */
  private long seals;

  ScanGaps(Tombstones tombstones) {
    this.tombstones = tombstones;
  }

  /**
   * Splits the gap around a new row. A gap slows the puts into it, so the parts leave out the
   * tombstones next to the row, where a run of puts continues. A part with no others is dropped.
   */
  void split(Bytes row) {
    KeyRange gap = current.around(row);
    if (gap == null) {
      return;
    }
    current.remove(gap.from());
    Bytes below = tombstones.passMany(new KeyRange(gap.from(), row), true);
    if (below != null) {
      current.add(gap.from(), below.successor());
    }
    Bytes above = tombstones.passMany(new KeyRange(row.successor(), gap.end()), false);
    if (above != null) {
      current.add(above, gap.end());
    }
  }

  /** Ignores the reports of all existing views, because their new rows leave the active tree. */
  synchronized void sealBegun() {
    seals++;
    var _ = reported.removeAll();
  }

  /** Forgets all gaps, because the sealed tombstones are now those of a {@link GapBase}. */
  void sealFinished() {
    current = new Gaps();
  }

  /** Returns the gaps for a view of the present state, whose active tree is given. */
  View freeze(RadixNode active) {
    List<KeyRange> ranges;
    long sealsNow;
    synchronized (this) {
      ranges = reported.removeAll();
      sealsNow = seals;
    }
    ranges.forEach(rows -> adopt(rows, active));
    return new View(current.freeze(), sealsNow);
  }

  /** Adds what is still empty of a reported range. Passes only changes outside the known gaps. */
  private void adopt(KeyRange rows, RadixNode active) {
    KeyRange unknown = current.firstStretch(rows, false);
    while (unknown.reaches(unknown.from())) {
      current.add(unknown.from(), unknown.end());
      for (RadixWalk changes = new RadixWalk(active, unknown, false); changes.next(); ) {
        if (((RowChange) changes.value()).now != null) {
          split(changes.key());
        }
      }
      unknown = current.firstStretch(new KeyRange(unknown.end(), rows.end()), false);
    }
  }

  private synchronized void report(KeyRange rows, long sealsOfView) {
    if (sealsOfView == seals) {
      reported.add(rows.from(), rows.end());
    }
  }

  /** The gaps of one frozen view. Thread-safe. */
  final class View {
    private final Gaps.Frozen inherited;
    private final long sealsOfView;

    /** Guarded by {@code this}. */
    private final Gaps found = new Gaps(MAX_VIEW_BYTES);

    private View(Gaps.Frozen inherited, long sealsOfView) {
      this.inherited = inherited;
      this.sealsOfView = sealsOfView;
    }

    /** Returns a gap that contains a row; null if none is known. */
    synchronized @Nullable KeyRange around(Bytes row) {
      KeyRange gap = found.around(row);
      return gap == null ? inherited.around(row) : gap;
    }

    /** Records that the view has no row in a range. */
    synchronized void add(KeyRange rows) {
      found.add(rows.from(), rows.end());
      report(rows, sealsOfView);
    }
  }
}
