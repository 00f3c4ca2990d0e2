package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/**
 * The change of one row since the last seal. It extends {@link Value} only to be a leaf of a {@code
 * RadixTree}.
 */
final class RowChange extends Value {
  /** The heap that a change takes besides its row and the bytes of its value. */
  private static final int OVERHEAD_BYTES = 160;

  /** What the lower layers hold for a row, and so what a change has to delete. */
  enum Below {
    NOTHING,
    ROW,
    ROW_AND_LONG_VALUE;

    static Below of(@Nullable Value value) {
      return value == null ? NOTHING : Rows.isLong(value) ? ROW_AND_LONG_VALUE : ROW;
    }
  }

  /** The new value; null for a tombstone. Its stored bytes are those of the value below. */
  final @Nullable Value now;

  final Below below;

  RowChange(@Nullable Value now, Below below) {
    this(Bytes.NONE, now, below);
  }

  private RowChange(byte[] rowEnd, @Nullable Value now, Below below) {
    super(rowEnd);
    this.now = now;
    this.below = below;
  }

  @Override
  protected RowChange moved(byte[] rowEnd, int generation) {
    return new RowChange(rowEnd, now, below);
  }

  /** Returns the estimated heap usage of this change, in bytes. */
  long heapBytes(Bytes row) {
    long value = now == null ? 0 : now.capacity() + (now.expires() ? row.length() : 0);
    return OVERHEAD_BYTES + row.length() + value;
  }

  void addTo(Database.Batch batch, Bytes row) {
    if (now == null) {
      batch.delete(row.array());
    } else {
      batch.put(row.array(), Rows.isData(row) ? Rows.encode(now) : Bytes.NONE);
    }
    if (now == null || !Rows.isLong(now)) {
      if (below == Below.ROW_AND_LONG_VALUE) {
        batch.delete(Rows.longValue(row));
      }
    } else if (now.storedLength() == 0) {
      batch.put(Rows.longValue(row), now.toByteArray());
    } else if (now.storedLength() < now.length()) {
      batch.append(Rows.longValue(row), now.heapPart().toByteArray());
    }
  }
}
