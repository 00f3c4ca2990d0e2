package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.RadixWalk;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/** Iterates over a range of rows in all layers of a {@link LayerView}, and retains its base. */
final class MergedWalk implements KeyWalk {
  /** A tombstone in a tree hides a row that is read, so it counts as this many of the base. */
  static final int TREE_TOMBSTONE_WEIGHT = 4;

  private final LayerView view;
  private final boolean descending;
  private final boolean countsTombstones;
  private TreeHead active;
  private TreeHead sealed;

  /** The rows that the base's cursor has not reached when it is opened; null after its end. */
  private @Nullable KeyRange unread;

  /** Null before the first step, after a pause, and after the end of the base. */
  private Base.@Nullable Cursor cursor;

  /** The next row of the base; null if it must be read first, or if there is none. */
  private @Nullable Bytes baseRow;

  private Bytes lastBaseRow = Bytes.EMPTY;
  private byte[] baseValue = Bytes.NONE;

  /** The tombstones that the base's cursor passed in its last step. */
  private long baseTombstones;

  private long tombstones;
  private Bytes row = Bytes.EMPTY;
  private @Nullable Value value;
  private boolean isClosed;

  /** The next row of one tree. */
  private static final class TreeHead {
    private final RadixWalk walk;
    private @Nullable Bytes row;

    TreeHead(RadixWalk walk) {
      this.walk = walk;
      this.row = walk.next() ? walk.key() : null;
    }

    /** Returns the tree's change of a row, if that row is next; otherwise null. */
    @Nullable RowChange peek(Bytes wanted) {
      return row != null && wanted.equals(row) ? (RowChange) walk.value() : null;
    }

    /** Like {@link #peek}, and advances past the row. */
    @Nullable RowChange take(Bytes wanted) {
      RowChange change = peek(wanted);
      if (change != null) {
        row = walk.next() ? walk.key() : null;
      }
      return change;
    }
  }

  /**
   * Starts a walk, without reading from disk.
   *
   * @param rows a range with both bounds
   * @param countsTombstones whether {@link #tombstones} includes those of the base
   */
  MergedWalk(LayerView view, KeyRange rows, boolean descending, boolean countsTombstones) {
    this.view = view;
    this.descending = descending;
    this.countsTombstones = countsTombstones;
    this.active = new TreeHead(new RadixWalk(view.active(), rows, descending));
    this.sealed = new TreeHead(new RadixWalk(view.sealed(), rows, descending));
    this.unread = rows;
    view.base().retain();
  }

  @Override
  public boolean next() {
    if (isClosed) {
      throw new IllegalStateException("the walk is closed");
    }
    tombstones = 0;
    while (true) {
      readBase();
      Bytes next = earlier(earlier(active.row, sealed.row), baseRow);
      if (next == null) {
        tombstones = Math.max(tombstones, baseTombstones);
        value = null;
        return false;
      }
      row = next;
      value = take(next);
      if (value != null) {
        return true;
      }
      tombstones += TREE_TOMBSTONE_WEIGHT;
    }
  }

  @Override
  public int skipDeleted(int limit) {
    int skipped = 0;
    while (skipped < limit && !isClosed && (active.row != null || sealed.row != null)) {
      readBase();
      Bytes next = requireNonNull(earlier(earlier(active.row, sealed.row), baseRow));
      RowChange change = active.peek(next);
      change = change == null ? sealed.peek(next) : change;
      if (change == null || change.now != null) {
        break;
      }
      row = next;
      var _ = take(next);
      skipped++;
    }
    return skipped;
  }

  /**
   * Continues with a later part of the range. A cursor that has already reached that part is kept,
   * because it may have passed many tombstones and invisible rows to get there.
   */
  void jumpTo(KeyRange rest) {
    active = new TreeHead(new RadixWalk(view.active(), rest, descending));
    sealed = new TreeHead(new RadixWalk(view.sealed(), rest, descending));
    if (unread != null && (baseRow == null || !rest.contains(baseRow))) {
      pause();
      baseRow = null;
      lastBaseRow = Bytes.EMPTY;
      unread = rest;
    }
  }

  @Override
  public boolean isRevoked() {
    return view.base().isRevoked();
  }

  /** Moves all layers past a row, and returns its value in the top one that has it. */
  private @Nullable Value take(Bytes next) {
    RowChange inActive = active.take(next);
    RowChange inSealed = sealed.take(next);
    if (baseRow != null && next.equals(baseRow)) {
      baseRow = null;
      tombstones = Math.max(tombstones, baseTombstones);
    }
    if (inActive != null) {
      return view.fromActive(next, inActive);
    }
    if (inSealed != null) {
      return view.fromSealed(next, inSealed);
    }
    return Rows.isData(next) ? Rows.decode(next, baseValue, view.base()) : Value.EMPTY;
  }

  private @Nullable Bytes earlier(@Nullable Bytes one, @Nullable Bytes other) {
    if (one == null || other == null) {
      return one == null ? other : one;
    }
    return (one.compareTo(other) < 0) != descending ? one : other;
  }

  private void readBase() {
    if (baseRow != null || unread == null) {
      return;
    }
    if (cursor == null) {
      if (!unread.reaches(unread.from())) {
        unread = null;
        return;
      }
      cursor = view.base().cursor(unread.from().array(), unread.end().array(), descending);
    }
    boolean isFound = cursor.next();
    baseTombstones = countsTombstones ? cursor.tombstones() : 0;
    tombstones += baseTombstones;
    if (isFound) {
      lastBaseRow = Bytes.wrap(cursor.row());
      baseRow = lastBaseRow;
      baseValue = cursor.value();
    } else {
      unread = null;
      pause();
    }
  }

  /**
   * Estimates how many tombstones the last step passed. The base's cursor runs ahead of the trees,
   * so its tombstones count both in the step that read past them and in the one that caught up.
   */
  long tombstones() {
    return tombstones;
  }

  /** Returns the row that was last found or skipped. */
  Bytes row() {
    return row;
  }

  @Override
  public Bytes key() {
    return Rows.key(row);
  }

  @Override
  public Value value() {
    if (value == null) {
      throw new IllegalStateException("the walk is not at a key");
    }
    return value;
  }

  @Override
  public void pause() {
    if (cursor == null) {
      return;
    }
    cursor.close();
    cursor = null;
    if (unread != null && lastBaseRow.length() > 0) {
      unread =
          descending
              ? new KeyRange(unread.from(), lastBaseRow)
              : new KeyRange(lastBaseRow.successor(), unread.end());
    }
  }

  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      pause();
      view.base().release();
    }
  }
}
