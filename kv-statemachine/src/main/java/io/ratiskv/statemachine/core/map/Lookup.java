package io.ratiskv.statemachine.core.map;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.disk.CachedBase;
import io.ratiskv.statemachine.core.disk.LayerView;
import io.ratiskv.statemachine.core.disk.RowChange;
import io.ratiskv.statemachine.core.disk.Rows;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The values of some keys at one log position. Creating it searches only the heap. With a disk
 * engine, another thread can then read the rest while entries are applied, and old data stays on
 * disk until the lookup is closed. Not thread-safe.
 */
public final class Lookup implements AutoCloseable {
  /** Null for the memory engine. */
  private final @Nullable Base base;

  private final @Nullable Value[] values;

  /** The rows that neither the trees nor the cache have; null at the other positions. */
  private final @Nullable Bytes[] missed;

  private boolean needsDisk;
  private boolean isClosed;

  Lookup(RadixTree tree, List<Bytes> keys) {
    base = null;
    values = new Value[keys.size()];
    missed = new Bytes[keys.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = tree.get(keys.get(i));
    }
  }

  public Lookup(LayerView view, CachedBase base, List<Bytes> keys) {
    this.base = base;
    values = new Value[keys.size()];
    missed = new Bytes[keys.size()];
    for (int i = 0; i < values.length; i++) {
      Bytes row = Rows.data(keys.get(i));
      Value value = null;
      if (RadixTree.get(view.active(), row) instanceof RowChange change) {
        value = view.fromActive(row, change);
      } else if (RadixTree.get(view.sealed(), row) instanceof RowChange change) {
        value = view.fromSealed(row, change);
      } else {
        CachedBase.Span cached = base.spanAt(row);
        byte[] encoded = cached == null ? null : cached.valueOf(row);
        value = encoded == null ? null : Rows.decode(row, encoded, base);
        missed[i] = cached == null ? row : null;
      }
      values[i] = value;
      needsDisk |= missed[i] != null || (value != null && value.storedLength() > 0);
    }
    base.retain();
  }

  /** Returns whether reading the values or their bytes may block on the disk. */
  public boolean needsDisk() {
    return needsDisk;
  }

  /**
   * Returns the value of the key at a position, only once; null if the key does not exist. Its
   * bytes must be read before this object is closed.
   *
   * @throws StorageException if the disk cannot be read
   */
  public @Nullable Value take(int position) {
    Bytes row = missed[position];
    Value value = row == null ? values[position] : LayerView.read(requireNonNull(base), row);
    values[position] = null;
    return value;
  }

  /** Releases the data. Idempotent. */
  @Override
  public void close() {
    if (!isClosed && base != null) {
      isClosed = true;
      base.release();
    }
  }
}
