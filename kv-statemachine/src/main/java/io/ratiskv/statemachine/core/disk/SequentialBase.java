package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.database.Base;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Base} for one ascending walk over all keys and values. It reads the data rows and the
 * long values with one {@linkplain Base#bulkCursor bulk cursor} each, instead of looking up every
 * long value. Closing the cursor of the data rows, or releasing the base, closes the other too. Not
 * thread-safe.
 */
final class SequentialBase extends ForwardingBase<Base> {
  private static final byte[] END_OF_LONG_VALUES = Rows.all(Rows.LONG_VALUE).end().array();

  /** At the last long value that was read; null if none has been since the last pause. */
  private @Nullable Cursor longValues;

  SequentialBase(Base base) {
    super(base);
  }

  /** Returns a long value, which is usually the one after the last. */
  @Override
  public byte @Nullable [] get(byte[] row) {
    Cursor rows = longValues == null ? base.bulkCursor(row, END_OF_LONG_VALUES) : longValues;
    longValues = rows;
    if (rows.next() && Arrays.equals(rows.row(), row)) {
      return rows.value();
    }
    closeLongValues();
    return base.get(row);
  }

  private void closeLongValues() {
    if (longValues != null) {
      longValues.close();
      longValues = null;
    }
  }

  @Override
  public Cursor cursor(byte[] from, byte[] end, boolean descending) {
    Cursor rows = descending ? base.cursor(from, end, true) : base.bulkCursor(from, end);
    return new Cursor() {
      @Override
      public boolean next() {
        return rows.next();
      }

      @Override
      public byte[] row() {
        return rows.row();
      }

      @Override
      public byte[] value() {
        return rows.value();
      }

      @Override
      public long tombstones() {
        return rows.tombstones();
      }

      @Override
      public void close() {
        rows.close();
        closeLongValues();
      }
    };
  }

  @Override
  public void release() {
    closeLongValues();
    base.release();
  }
}
