package io.ratiskv.client;

import io.ratiskv.internal.KeyText;

/** Copies the entries of one {@link KvMap} to another, and loses nothing of them silently. */
final class MapCopy {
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
    for (Entry stored : MapViews.stored(source, false)) {
      if (!setsExpiry && stored.isExpiryKnown() && stored.expiresAfter().isPresent()) {
        throw new IllegalArgumentException(
            ("putAll: key %s has a TTL or a lease, but its copy would never expire. To keep the"
                    + " TTLs, scan the prefix and set each entry through withExpiry(Expiry.after(...))."
                    + " To drop them, call putAll on withExpiry(Expiry.never())")
                .formatted(KeyText.quote(stored.keyBytes())));
      }
      batch.write(target.encodeKey(source.decodeKey(stored.key())), value(stored, source, target));
    }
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
