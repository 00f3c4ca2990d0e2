package io.ratiskv.tpcc;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.Tx;
import io.ratiskv.client.TxMap;
import java.util.List;
import java.util.function.UnaryOperator;

/** A typed map, with the parts that {@link BaselineApi} needs for untyped calls. */
record Table<K, V>(KvMap<K, V> map, String prefix, Codec<K> keys) {
  /** Some rows of a table. */
  record Rows<K>(Table<K, ?> table, List<K> keys) {}

  Rows<K> rows(List<K> wanted) {
    return new Rows<>(this, wanted);
  }

  TxMap<K, V> in(Tx tx) {
    return tx.map(map);
  }

  /** Reads a row that must exist, writes its replacement, and returns the old row. */
  V update(Tx tx, K key, UnaryOperator<V> change) {
    V old = requireNonNull(in(tx).get(key));
    in(tx).put(key, change.apply(old));
    return old;
  }
}
