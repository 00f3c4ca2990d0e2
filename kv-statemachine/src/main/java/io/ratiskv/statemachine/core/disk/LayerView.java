package io.ratiskv.statemachine.core.disk;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.RadixNode;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/**
 * The three layers of a disk engine at one moment. A row in an upper layer hides the same row in
 * the lower ones.
 *
 * <p>A long value in a tree may hold only the bytes that were appended to the value below it. Seals
 * replace the lower layers, so each lookup binds such a value to the layers of this view.
 *
 * @param active the {@link RowChange}s since the last seal
 * @param sealed the changes that are being written to the database; empty between seals
 */
record LayerView(RadixNode active, RadixNode sealed, Base base) implements FrozenValues {
  static final RadixNode NO_CHANGES = new RadixTree().freeze();

  @Override
  public KeyWalk walk(KeyRange range, boolean descending) {
    return new MergedWalk(this, Rows.data(range), descending, false);
  }

  @Override
  public @Nullable Value get(Bytes key) {
    Bytes row = Rows.data(key);
    return RadixTree.get(active, row) instanceof RowChange change
        ? fromActive(row, change)
        : below(row);
  }

  /** Returns the value of a data row in the two lower layers; null if there is none. */
  @Nullable Value below(Bytes row) {
    if (RadixTree.get(sealed, row) instanceof RowChange change) {
      return fromSealed(row, change);
    }
    return read(base, row);
  }

  /** Returns the value of a data row in a base; null if there is none. */
  static @Nullable Value read(Base base, Bytes row) {
    byte[] encoded = base.get(row.array());
    return encoded == null ? null : Rows.decode(row, encoded, base);
  }

  /** Returns the value that a change in the active tree sets; null for a tombstone. */
  @Nullable Value fromActive(Bytes row, RowChange change) {
    Value value = change.now;
    if (value == null || value.storedLength() == 0) {
      return value;
    }
    return RadixTree.get(sealed, row) instanceof RowChange lower
        ? value.storedIn(onBase(row, requireNonNull(lower.now)).asSource())
        : onBase(row, value);
  }

  /**
   * Returns the value that a change in the sealed tree sets; null for a tombstone. All bytes of a
   * long value count as stored, as they will be once the tree is written.
   */
  @Nullable Value fromSealed(Bytes row, RowChange change) {
    Value value = change.now;
    return value == null || !Rows.isLong(value)
        ? value
        : Value.stored(
            value.version(), value.length(), value.expiry(), onBase(row, value).asSource());
  }

  private Value onBase(Bytes row, Value value) {
    int stored = value.storedLength();
    return stored == 0 ? value : value.storedIn(Rows.reader(row, stored, base));
  }
}
