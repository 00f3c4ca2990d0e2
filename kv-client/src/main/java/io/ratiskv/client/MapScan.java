package io.ratiskv.client;

import io.ratiskv.protocol.v1.ScanRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A scan of a typed map, from {@link KvMap#select} or {@link ReadMap#select}. Immutable.
 *
 * <pre>{@code
 * record OrderKey(String customer, Instant placed, long id) {}
 *
 * orders.select("anna").descending().first();              // Her newest order.
 * orders.select("anna").from(monday).until(friday).list();
 * }</pre>
 *
 * <p>Only {@link #list}, {@link #first}, {@link #stream} and {@link #count} read, each from one
 * consistent state. In a transaction, a scan that reaches its limit does not conflict with changes
 * beyond the entries that it has read.
 *
 * <p>If the keys are numbers that sort as text, as with {@link Codec#longs}, the methods that
 * depend on their order throw {@link IllegalArgumentException}: {@link #from}, {@link #until},
 * {@link #after}, {@link #descending}, {@link #limit} and {@link #first}. {@link KvMap#page} still
 * works.
 *
 * @param <K> the type of the keys
 * @param <V> the type of the values
 */
public final class MapScan<K, V> {
  private final MapStore<K, V> store;

  /** Null if the map's own client reads. */
  private final @Nullable ReadView view;

  private final List<Object> leading;
  private final Scan scan;

  private MapScan(MapStore<K, V> store, @Nullable ReadView view, List<Object> leading, Scan scan) {
    this.store = store;
    this.view = view;
    this.leading = leading;
    this.scan = scan;
  }

  static <K, V> MapScan<K, V> of(
      MapStore<K, V> store, @Nullable ReadView view, List<Object> leading) {
    return new MapScan<>(store, view, leading, Scan.of(MapBounds.range(store, leading)));
  }

  private MapScan<K, V> with(Scan changed) {
    return new MapScan<>(store, view, leading, changed);
  }

  /**
   * Returns this scan with an inclusive lower bound, whatever its direction.
   *
   * @param next the component that follows the selected ones; the whole key if the map's keys are
   *     not {@linkplain Codec#ordered ordered}
   * @param more the components after that one, if the bound needs them
   * @throws IllegalArgumentException if the key has no such components
   */
  public MapScan<K, V> from(Object next, Object... more) {
    return with(scan.narrow(range -> range.notBefore(bound(next, more))));
  }

  /**
   * Returns this scan with an exclusive upper bound; see {@link #from}. The scan is empty unless
   * that is above the lower bound.
   */
  public MapScan<K, V> until(Object next, Object... more) {
    return with(scan.narrow(range -> range.before(bound(next, more))));
  }

  /**
   * Returns this scan restricted to the keys whose next component starts with a text. Upper and
   * lower case differ.
   *
   * @param text the start of the component that follows the selected ones, or of the whole key if
   *     the map's keys use {@link Codec#strings}
   * @throws IllegalArgumentException if that component is not a string
   */
  public MapScan<K, V> startingWith(String text) {
    KeyRange keys = MapBounds.startingWith(store, leading, Objects.requireNonNull(text, "text"));
    return with(scan.narrow(range -> range.notBefore(keys.from()).before(keys.end())));
  }

  private ByteString bound(Object next, Object[] more) {
    List<Object> components = new ArrayList<>(leading);
    components.add(next);
    components.addAll(List.of(more));
    return MapBounds.start(store, List.copyOf(components));
  }

  /** Returns this scan in descending key order. */
  public MapScan<K, V> descending() {
    MapBounds.checkOrder(store);
    return with(scan.descending());
  }

  /**
   * Returns this scan continuing after a key, in the scan's direction.
   *
   * @param key the last key of the previous page, which need not exist; null for the first page
   */
  public MapScan<K, V> after(@Nullable K key) {
    MapBounds.checkOrder(store);
    return with(scan.after(key == null ? new byte[0] : store.encodeKey(key)));
  }

  /**
   * Returns this scan limited to a number of entries.
   *
   * @param entries at least 1
   */
  public MapScan<K, V> limit(long entries) {
    MapBounds.checkOrder(store);
    return with(scan.limit(entries));
  }

  /**
   * Returns the stored keys that this scan covers, for example for {@link KvClient#deleteRange} or
   * {@link KvClient#watch}. Reads nothing.
   *
   * @throws IllegalStateException if the scan has a {@link #limit}, which a range cannot express
   */
  public KeyRange range() {
    ScanRequest request = scan.request();
    if (request.getLimit() != 0) {
      throw new IllegalStateException(
          "a key range cannot have the limit of %d entries; call range() before limit()"
              .formatted(request.getLimit()));
    }
    return new KeyRange(request.getFrom(), request.getEnd());
  }

  /**
   * Reads the entries into an unmodifiable list. A lost connection restarts the read, within the
   * timeout.
   */
  public List<Map.Entry<K, V>> list() {
    return view == null ? store.scan(scan) : store.decode(view.scan(scan));
  }

  /** Reads only the first entry in the scan's direction. */
  public Optional<Map.Entry<K, V>> first() {
    return limit(1).list().stream().findFirst();
  }

  /**
   * Streams the entries as {@link ReadView#stream} does. Outside a read view or transaction, the
   * rules of {@link KvClient#scan(Scan)} apply, so close the stream.
   */
  public Stream<Map.Entry<K, V>> stream() {
    return stored(scan).map(store::decode);
  }

  /** Counts the entries, up to the limit, without transferring their values. */
  public long count() {
    if (scan.request().getLimit() == 0) {
      return view == null ? store.client().count(range()) : view.count(range());
    }
    Scan keys = scan.keysOnly();
    return view == null ? store.readAll(keys, Stream::count) : view.stream(keys).count();
  }

  private Stream<Entry> stored(Scan raw) {
    return view == null ? store.client().scan(raw) : view.stream(raw);
  }
}
