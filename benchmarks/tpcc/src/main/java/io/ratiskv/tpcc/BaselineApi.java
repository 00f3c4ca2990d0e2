package io.ratiskv.tpcc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.ratiskv.client.Codec;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Tx;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads and writes the same keys as {@link CurrentApi}, with only the calls of release 0.6.0. */
final class BaselineApi implements Api {
  /** Supports records of non-negative {@code int} components. */
  @Override
  public <K> Codec<K> keys(Class<K> type) {
    RecordComponent[] fields = type.getRecordComponents();
    Constructor<?> constructor = type.getDeclaredConstructors()[0];
    return Codec.of(
        type,
        key ->
            join(Stream.of(fields).map(field -> reflect(() -> field.getAccessor().invoke(key))))
                .getBytes(UTF_8),
        bytes -> type.cast(reflect(() -> constructor.newInstance(split(bytes)))));
  }

  private static String join(Stream<Object> numbers) {
    return numbers
        .map(Object::toString)
        .map(digits -> (char) ('a' + digits.length() - 1) + digits)
        .collect(Collectors.joining("#"));
  }

  private static Object[] split(byte[] key) {
    return Stream.of(new String(key, UTF_8).split("#", -1))
        .map(text -> Integer.valueOf(text.substring(1)))
        .toArray();
  }

  private static Object reflect(Callable<Object> call) {
    try {
      return call.call();
    } catch (Exception e) {
      throw new IllegalArgumentException("a key must be a record of int components", e);
    }
  }

  @Override
  public Reads reads(Tx tx) {
    return new TxReads(tx);
  }

  @Override
  public void fetch(Tx tx, List<Table.Rows<?>> rows) {
    tx.getAll(rows.stream().flatMap(BaselineApi::names).toList());
  }

  private static <K> Stream<String> names(Table.Rows<K> rows) {
    Table<K, ?> table = rows.table();
    return rows.keys().stream()
        .map(key -> table.prefix() + new String(table.keys().encode(key), UTF_8));
  }

  @Override
  public <R> R readOnly(KvClient kv, Function<Reads, R> function) {
    return kv.transact(tx -> function.apply(reads(tx)));
  }

  @Override
  public boolean hasSnapshots() {
    return false;
  }

  @Override
  public <R> R report(KvClient kv, Function<Tables, R> function) {
    return function.apply(
        new Tables() {
          @Override
          public <K, V> void forEach(Table<K, V> table, BiConsumer<K, V> action) {
            table.map().forEach(action);
          }
        });
  }

  private record TxReads(Tx tx) implements Reads {
    @Override
    public <K, V> V get(Table<K, V> table, K key) {
      return requireNonNull(table.in(tx).get(key));
    }

    @Override
    public <K, V> List<Map.Entry<K, V>> scan(Table<K, V> table, K from, K end) {
      return table.in(tx).scan(from, end);
    }

    @Override
    public <K> Optional<K> first(Table<K, ?> table, Object... leading) {
      return firstKey(table, select(table, leading));
    }

    @Override
    public <K> Optional<K> last(Table<K, ?> table, Object... leading) {
      return firstKey(table, select(table, leading).descending());
    }

    private static Scan select(Table<?, ?> table, Object[] leading) {
      return Scan.of(KeyRange.prefix(table.prefix() + join(Stream.of(leading)) + "#"));
    }

    private <K> Optional<K> firstKey(Table<K, ?> table, Scan scan) {
      return tx.scan(scan.limit(1)).stream()
          .findFirst()
          .map(entry -> entry.keyAsString().substring(table.prefix().length()))
          .map(key -> table.keys().decode(key.getBytes(UTF_8)));
    }
  }
}
