package io.ratiskv.statemachine.core.map;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** A {@link Lookup} in the memory engine, which finds all values immediately. */
final class TreeLookup implements Lookup {
  private final @Nullable Value[] values;

  TreeLookup(RadixTree tree, List<Bytes> keys) {
    values = new Value[keys.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = tree.get(keys.get(i));
    }
  }

  @Override
  public boolean needsDisk() {
    return false;
  }

  @Override
  public @Nullable Value take(int position) {
    Value value = values[position];
    values[position] = null;
    return value;
  }

  @Override
  public void close() {}
}
