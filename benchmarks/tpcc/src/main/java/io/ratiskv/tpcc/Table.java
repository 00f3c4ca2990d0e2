package io.ratiskv.tpcc;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.KvMap;
import io.ratiskv.client.MapKeys;
import io.ratiskv.client.ReadView;
import io.ratiskv.client.Tx;
import io.ratiskv.client.TxMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** A typed map, with the calls that the transactions make on its rows. */
record Table<K, V>(KvMap<K, V> map) {
  MapKeys rows(List<K> wanted) {
    return map.keys(wanted);
  }

  /** Reads a row that must exist. */
  V get(ReadView view, K key) {
    return requireNonNull(view.map(map).get(key));
  }

  List<Map.Entry<K, V>> scan(ReadView view, K from, K end) {
    return view.map(map).scan(from, end);
  }

  /** Returns the lowest key with these first components. */
  Optional<K> first(ReadView view, Object... leading) {
    return view.map(map).select(leading).first().map(Map.Entry::getKey);
  }

  /** Returns the highest key with these first components. */
  Optional<K> last(ReadView view, Object... leading) {
    return view.map(map).select(leading).descending().first().map(Map.Entry::getKey);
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
