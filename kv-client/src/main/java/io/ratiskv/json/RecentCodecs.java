package io.ratiskv.json;

import io.ratiskv.client.Codec;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Shares the codecs that have not been garbage-collected. An application may create a codec for
 * each request, but a new one copies its mapper, and must inspect all classes again. Thread-safe.
 */
final class RecentCodecs {
  /** The keys are weak too, because they hold a mapper, whose modules may refer to the codec. */
  private static final Map<Object, WeakReference<Codec<?>>> CODECS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private RecentCodecs() {}

  /**
   * Returns a codec that was created from equal inputs, or else a new one.
   *
   * @param create returns a codec that refers to the given key, and so keeps its entry alive
   * @param inputs the type, and everything else that the codec depends on
   */
  @SuppressWarnings("unchecked") // The inputs include the type.
  static <T> Codec<T> get(Function<Object, Codec<T>> create, @Nullable Object... inputs) {
    Object key = Arrays.<@Nullable Object>asList(inputs);
    WeakReference<Codec<?>> recent = CODECS.get(key);
    Codec<T> codec = recent == null ? null : (Codec<T>) recent.get();
    if (codec == null) {
      codec = create.apply(key);
      CODECS.put(key, new WeakReference<>(codec));
    }
    return codec;
  }
}
