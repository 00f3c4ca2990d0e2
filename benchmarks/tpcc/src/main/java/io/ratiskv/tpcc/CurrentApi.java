package io.ratiskv.tpcc;

import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.MapKeys;
import io.ratiskv.client.ReadView;
import io.ratiskv.client.Tx;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Uses ordered keys, typed scans and snapshots. */
final class CurrentApi implements Api {
  @Override
  public <K> Codec<K> keys(Class<K> type) {
    return Codec.ordered(type);
  }

  @Override
  public Reads reads(Tx tx) {
    return new ViewReads(tx);
  }

  @Override
  public void fetch(Tx tx, List<Table.Rows<?>> rows) {
    tx.fetch(rows.stream().map(CurrentApi::names).toArray(MapKeys[]::new));
  }

  private static <K> MapKeys names(Table.Rows<K> rows) {
    return rows.table().map().keys(rows.keys());
  }

  @Override
  public <R> R readOnly(KvClient kv, Function<Reads, R> function) {
    return kv.read(view -> function.apply(new ViewReads(view)));
  }

  @Override
  public boolean hasSnapshots() {
    return true;
  }

  @Override
  public <R> R report(KvClient kv, Function<Tables, R> function) {
    return kv.read(view -> function.apply(new ViewReads(view)));
  }

  private record ViewReads(ReadView view) implements Reads, Tables {
    @Override
    public <K, V> V get(Table<K, V> table, K key) {
      return requireNonNull(view.map(table.map()).get(key));
    }

    @Override
    public <K, V> List<Map.Entry<K, V>> scan(Table<K, V> table, K from, K end) {
      return view.map(table.map()).scan(from, end);
    }

    @Override
    public <K> Optional<K> first(Table<K, ?> table, Object... leading) {
      return view.map(table.map()).select(leading).first().map(Map.Entry::getKey);
    }

    @Override
    public <K> Optional<K> last(Table<K, ?> table, Object... leading) {
      return view.map(table.map()).select(leading).descending().first().map(Map.Entry::getKey);
    }

    @Override
    public <K, V> void forEach(Table<K, V> table, BiConsumer<K, V> action) {
      view.map(table.map()).stream().forEach(row -> action.accept(row.getKey(), row.getValue()));
    }
  }
}
