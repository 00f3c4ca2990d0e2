package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Copies the entries of one {@link KvMap} to another, and loses nothing of them silently. */
final class MapCopy {
  /** The keys that one request looks up, which fit it at any length. */
  private static final int MAX_LOOKUPS = 128;

  private MapCopy() {}

  /**
   * Adds a write for each entry of the source to a batch of the target.
   *
   * @param setsExpiry whether the application has chosen the expiry of the copies
   */
  static <K, V> void copy(
      MapStore<? extends K, ? extends V> source,
      MapStore<K, V> target,
      MapBatch batch,
      boolean setsExpiry) {
    Map<ByteString, ByteString> odd = new LinkedHashMap<>();
    for (Entry stored : MapViews.stored(source, false)) {
      if (!setsExpiry && stored.isExpiryKnown() && stored.expiresAfter().isPresent()) {
        throw new IllegalArgumentException(
            ("putAll: key %s has a TTL or a lease, but its copy would never expire. To keep the"
                    + " TTLs, scan the prefix and set each entry through withExpiry(Expiry.after(...))."
                    + " To drop them, call putAll on withExpiry(Expiry.never())")
                .formatted(KeyText.quote(stored.keyBytes())));
      }
      K key = source.decodeKey(stored.key());
      MapStore.Encoded encoded = source.keyAsEncoded(key);
      ByteString name =
          encoded == null ? stored.keyBytes() : source.prefix().concat(encoded.bytes());
      if (!name.equals(stored.keyBytes())) {
        odd.put(stored.keyBytes(), name);
      }
      if (odd.size() == MAX_LOOKUPS) {
        checkStoredOnce(source, odd);
        odd.clear();
      }
      batch.write(target.encodeKey(key), value(stored, source, target));
    }
    if (!odd.isEmpty()) {
      checkStoredOnce(source, odd);
    }
  }

  /**
   * Throws if a key is also stored in its current form, because one copy would replace the other.
   *
   * @param odd stored keys, and the different form that the codec now gives each
   */
  private static void checkStoredOnce(MapStore<?, ?> source, Map<ByteString, ByteString> odd) {
    List<byte[]> names = odd.values().stream().map(ByteString::toByteArray).toList();
    Iterator<GetResult> found = source.client().getAllBinary(names).iterator();
    odd.forEach((stored, current) -> {
      if (found.next().found()) {
        throw new IllegalArgumentException(
            ("putAll: the stored keys %s and %s stand for the same key, so the copy would lose one"
                    + " of their values. Delete one of them with KvClient.delete, and copy again")
                .formatted(KeyText.quote(stored), KeyText.quote(current)));
      }
    });
  }

  private static <V> byte[] value(
      Entry stored, MapStore<?, ? extends V> source, MapStore<?, V> target) {
    if (source.valueCodec().equals(target.valueCodec())) {
      return stored.value();
    }
    V value = source.decodeValue(stored);
    return target.encodeUpdate(value, readsAs(target, stored, value) ? stored.valueBytes() : null);
  }

  /** Returns false if the maps store their values in different forms. */
  private static <V> boolean readsAs(MapStore<?, V> target, Entry stored, V value) {
    try {
      return target.matches(value, target.decodeValue(stored));
    } catch (DecodingException _) {
      return false;
    }
  }
}
