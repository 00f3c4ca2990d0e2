package io.ratiskv.json;

import io.ratiskv.client.Codec;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.common.collect.MapMaker;
import org.jspecify.annotations.Nullable;

/**
 * Shares the codecs that have not been garbage-collected. An application may create a codec for
 * each request, but a new one copies its mapper, and must inspect all classes again. Thread-safe.
 */
final class RecentCodecs {
  private static final ConcurrentMap<List<@Nullable Object>, Codec<?>> CODECS =
      new MapMaker().weakValues().makeMap();

  private RecentCodecs() {}

  /**
   * Returns a codec that was created from equal inputs, or else a new one.
   *
   * @param inputs the type, and everything else that the codec depends on
   */
  @SuppressWarnings("unchecked") // The inputs include the type.
  static <T> Codec<T> get(Supplier<Codec<T>> create, @Nullable Object... inputs) {
    List<@Nullable Object> key = Arrays.asList(inputs);
    Codec<T> codec = (Codec<T>) CODECS.get(key);
    if (codec == null) {
      codec = create.get();
      CODECS.put(key, codec);
    }
    return codec;
  }
}
