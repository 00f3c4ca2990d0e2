package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.database.Base;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Lookup;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.Value;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link Lookup} in the disk engine. It retains the base until it is closed. */
final class LayerLookup implements Lookup {
  private final Base base;
  private final @Nullable Value[] values;

  /** The rows that neither the trees nor the cache have; null at the other positions. */
  private final @Nullable Bytes[] missed;

  private boolean needsDisk;
  private boolean isClosed;

  LayerLookup(LayerView view, CachedBase base, List<Bytes> keys) {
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

  @Override
  public boolean needsDisk() {
    return needsDisk;
  }

  @Override
  public @Nullable Value take(int position) {
    Bytes row = missed[position];
    Value value = row == null ? values[position] : LayerView.read(base, row);
    values[position] = null;
    return value;
  }

  @Override
  public void close() {
    if (!isClosed) {
      isClosed = true;
      base.release();
    }
  }
}
