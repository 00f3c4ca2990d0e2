package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Base} whose cursors pass each long run of tombstones only once. A base is immutable, so
 * its {@link Gaps} stay valid, and apply and all scans share them. Thread-safe.
 */
final class GapBase extends ForwardingBase<Base> {
  /** The database passes fewer tombstones in about the time that another cursor takes to start. */
  static final int MIN_TOMBSTONES = 256;

  /** Null once the base is retired. Guarded by {@code this}. */
  private @Nullable Gaps gaps = new Gaps();

  GapBase(Base base) {
    super(base);
  }

  /** Forgets all gaps and records no more, because slow readers keep many old bases reachable. */
  synchronized void retire() {
    gaps = null;
  }

  private synchronized KeyRange firstStretch(KeyRange rows, boolean descending) {
    return gaps == null ? rows : gaps.firstStretch(rows, descending);
  }

  private synchronized void addGap(Bytes from, Bytes end) {
    if (gaps != null) {
      gaps.add(from, end);
    }
  }

  @Override
  public byte @Nullable [] get(byte[] row) {
    return base.get(row);
  }

  @Override
  public List<byte @Nullable []> getAll(List<byte[]> rows) {
    return base.getAll(rows);
  }

  @Override
  public Cursor cursor(byte[] from, byte[] end, boolean descending) {
    return new GapCursor(new KeyRange(Bytes.wrap(from), Bytes.wrap(end)), descending);
  }

  /** Uses one cursor of the base for each stretch between two gaps. */
  private final class GapCursor implements Cursor {
    private final KeyRange rows;
    private final boolean descending;

    /** The rows beyond {@link #stretch}. */
    private KeyRange rest;

    private @Nullable Cursor stretch;
    private @Nullable Bytes row;
    private long tombstones;

    GapCursor(KeyRange rows, boolean descending) {
      this.rows = rows;
      this.rest = rows;
      this.descending = descending;
    }

    @Override
    public boolean next() {
      Bytes last = row;
      row = null;
      tombstones = 0;
      while (row == null && (stretch != null || openStretch())) {
        Cursor open = requireNonNull(stretch);
        boolean isFound = open.next();
        tombstones += open.tombstones();
        if (isFound) {
          row = Bytes.wrap(open.row());
        } else {
          close();
        }
      }
      if (tombstones >= MIN_TOMBSTONES) {
        Bytes below = descending ? row : last;
        Bytes above = descending ? last : row;
        addGap(below == null ? rows.from() : below.successor(), above == null ? rows.end() : above);
      }
      return row != null;
    }

    /** Returns false if no rows are left. A gap counts as the least that it may have replaced. */
    private boolean openStretch() {
      if (!rest.reaches(rest.from())) {
        return false;
      }
      KeyRange next = firstStretch(rest, descending);
      boolean isAfterGap =
          descending ? !next.end().equals(rest.end()) : !next.from().equals(rest.from());
      tombstones += isAfterGap ? MIN_TOMBSTONES : 0;
      rest =
          descending
              ? new KeyRange(rest.from(), next.from())
              : new KeyRange(next.end(), rest.end());
      if (next.reaches(next.from())) {
        stretch = base.cursor(next.from().array(), next.end().array(), descending);
      }
      return stretch != null;
    }

    @Override
    public byte[] row() {
      return requireNonNull(row).array();
    }

    @Override
    public byte[] value() {
      return requireNonNull(stretch).value();
    }

    @Override
    public long tombstones() {
      return tombstones;
    }

    @Override
    public void close() {
      if (stretch != null) {
        stretch.close();
        stretch = null;
      }
    }
  }
}
