package io.ratiskv.statemachine.core.disk;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.Value;
import org.jspecify.annotations.Nullable;

/** A frozen {@link LayerView} whose walks skip long runs of recent deletions. Thread-safe. */
record ScanView(LayerView layers, ScanGaps.View gaps) implements FrozenValues {
  @Override
  public KeyWalk walk(KeyRange range, boolean descending) {
    return new ScanWalk(layers, gaps, Rows.data(range), descending);
  }

  @Override
  public @Nullable Value get(Bytes key) {
    return layers.get(key);
  }
}
