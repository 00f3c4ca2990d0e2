package io.ratiskv.spring;

import io.ratiskv.client.Codec;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import org.jspecify.annotations.Nullable;
import org.springframework.integration.metadata.ConcurrentMetadataStore;

/** Spring Integration's metadata, such as the files or messages that it has already processed. */
final class KvMetadataStore implements ConcurrentMetadataStore {
  private final String prefix;
  private final KvMap<String, String> map;

  KvMetadataStore(KvClient kv, String prefix) {
    this.prefix = prefix;
    this.map = KvMap.of(kv, prefix, Codec.strings(), Codec.strings());
  }

  @Override
  public void put(String key, String value) {
    map.set(StoreKeys.fit(prefix, key), value);
  }

  @Override
  public @Nullable String get(String key) {
    return map.get(StoreKeys.fit(prefix, key));
  }

  @Override
  public @Nullable String remove(String key) {
    return map.remove(StoreKeys.fit(prefix, key));
  }

  @Override
  public @Nullable String putIfAbsent(String key, String value) {
    return map.putIfAbsent(StoreKeys.fit(prefix, key), value);
  }

  @Override
  public boolean replace(String key, String oldValue, String newValue) {
    return map.replace(StoreKeys.fit(prefix, key), oldValue, newValue);
  }
}
