package io.ratiskv.client;

import io.ratiskv.internal.KeyText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The values that {@link ReadView#fetch} has read. Immutable: it does not show a transaction's
 * later writes, and it remains usable after the view has ended.
 */
public final class Fetched {
  private final Map<ByteString, GetResult> results;

  private Fetched(Map<ByteString, GetResult> results) {
    this.results = results;
  }

  static Fetched read(ReadView view, MapKeys... keys) {
    List<ByteString> names =
        Stream.of(keys).flatMap(each -> each.names().stream()).distinct().toList();
    List<GetResult> read = view.getAllBinary(names.stream().map(ByteString::toByteArray).toList());
    Map<ByteString, GetResult> results = new HashMap<>();
    for (int i = 0; i < names.size(); i++) {
      results.put(names.get(i), read.get(i));
    }
    return new Fetched(results);
  }

  /**
   * Returns the value of a key; null if it has none.
   *
   * @throws IllegalArgumentException if the key was not fetched
   * @throws DecodingException if the map's codec cannot decode the value
   */
  public <K, V> @Nullable V get(KvMap<K, V> map, K key) {
    byte[] name = map.store().nameOf(key);
    GetResult result = results.get(ByteString.copyFrom(name));
    if (result == null) {
      throw new IllegalArgumentException(
          "key " + KeyText.quote(name) + " was not fetched; pass it to fetch()");
    }
    return map.store().decodeValue(name, result);
  }
}
