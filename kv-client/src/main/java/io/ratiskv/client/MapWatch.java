package io.ratiskv.client;

import io.ratiskv.internal.ApplicationCode;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a watch for a {@link MapListener}.
 *
 * <p>Several stored keys, such as {@code 042} and {@code 42}, can decode to the same key. The
 * listener can hold only one of them, so the others are reported as undecodable.
 */
final class MapWatch<K, V> implements WatchListener {
  private final MapStore<K, V> store;
  private final MapListener<K, V> listener;

  /** Maps each key that the listener sees, in its canonical encoding, to its stored key. */
  private final Map<ByteString, ByteString> sources = new HashMap<>();

  MapWatch(MapStore<K, V> store, MapListener<K, V> listener) {
    this.store = store;
    this.listener = listener;
  }

  @Override
  public void state(List<Entry> entries) {
    sources.clear();
    Map<K, V> decoded = new LinkedHashMap<>();
    for (Entry entry : entries) {
      K key = decodeKey(entry);
      if (key != null && select(encoded(key, entry), entry.keyBytes())) {
        V value = decodeValue(entry);
        decoded.compute(key, (same, displaced) -> value);
      }
    }
    listener.state(decoded);
  }

  @Override
  public void changed(List<Change> changes) {
    changes.forEach(this::report);
  }

  private void report(Change change) {
    Entry entry = change.entry();
    K key = decodeKey(entry);
    if (key == null) {
      return;
    }
    ByteString encoded = encoded(key, entry);
    V previous = entry.keyBytes().equals(sources.get(encoded)) ? previous(change) : null;
    if (change.deleted()) {
      if (sources.remove(encoded, entry.keyBytes())) {
        listener.changed(key, previous, null);
      }
    } else if (select(encoded, entry.keyBytes())) {
      V current = decodeValue(entry);
      if (current != null) {
        listener.changed(key, previous, current);
      }
    }
  }

  /**
   * Returns whether the listener sees this stored key. The key that {@link KvMap#get} reads takes
   * precedence, and otherwise the first one.
   */
  private boolean select(ByteString encoded, ByteString stored) {
    ByteString other = sources.putIfAbsent(encoded, stored);
    if (other == null || other.equals(stored)) {
      return true;
    }
    boolean takesOver = stored.equals(encoded);
    if (takesOver) {
      sources.put(encoded, stored);
    }
    listener.undecodable(store.duplicate((takesOver ? other : stored).toByteArray()));
    return takesOver;
  }

  private ByteString encoded(K key, Entry entry) {
    try {
      ByteString encoded = ByteString.copyFrom(ApplicationCode.call(() -> store.nameOf(key)));
      return encoded.equals(entry.keyBytes()) ? entry.keyBytes() : encoded;
    } catch (RuntimeException e) {
      // A map that is only watched needs no working encoder.
      return entry.keyBytes();
    }
  }

  private @Nullable K decodeKey(Entry entry) {
    try {
      return store.decodeKey(entry.key());
    } catch (DecodingException e) {
      listener.undecodable(e);
      return null;
    }
  }

  private @Nullable V decodeValue(Entry entry) {
    try {
      return store.decodeValue(entry);
    } catch (DecodingException e) {
      listener.undecodable(e);
      return null;
    }
  }

  private @Nullable V previous(Change change) {
    try {
      return store.decodeValue(change.key(), change.previous());
    } catch (DecodingException e) {
      // The listener was notified when that value arrived.
      return null;
    }
  }

  @Override
  public void ended(KvException reason) {
    listener.ended(reason);
  }
}
