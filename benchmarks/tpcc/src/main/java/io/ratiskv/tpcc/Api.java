package io.ratiskv.tpcc;

import io.ratiskv.client.Codec;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** The calls that differ between the current client and that of release 0.6.0. */
interface Api {
  /** The reads of a transaction or a snapshot. */
  interface Reads {
    /** Reads a row that must exist. */
    <K, V> V get(Table<K, V> table, K key);

    <K, V> List<Map.Entry<K, V>> scan(Table<K, V> table, K from, K end);

    /** Returns the lowest key with these first components. */
    <K> Optional<K> first(Table<K, ?> table, Object... leading);

    /** Returns the highest key with these first components. */
    <K> Optional<K> last(Table<K, ?> table, Object... leading);
  }

  /** Reads whole tables. */
  interface Tables {
    <K, V> void forEach(Table<K, V> table, BiConsumer<K, V> action);
  }

  /** Returns the implementation for the client on the class path. */
  static Api detect() {
    return KvClient.class.getResource("ReadView.class") == null
        ? new BaselineApi()
        : new CurrentApi();
  }

  <K> Codec<K> keys(Class<K> type);

  Reads reads(Tx tx);

  /** Reads rows in one request, so that the transaction has them when it asks for each. */
  void fetch(Tx tx, List<Table.Rows<?>> rows);

  <R> R readOnly(KvClient kv, Function<Reads, R> function);

  /** Returns whether {@link #report} sees one state while others write. */
  boolean hasSnapshots();

  <R> R report(KvClient kv, Function<Tables, R> function);
}
