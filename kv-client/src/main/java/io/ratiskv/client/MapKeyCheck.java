package io.ratiskv.client;

import io.ratiskv.internal.KeyEncoding;
import io.ratiskv.internal.KeyText;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Detects stored keys that a map's codec now encodes differently, so that lookups would miss them.
 * It samples each map of one client once. Thread-safe.
 */
final class MapKeyCheck {
  /** Read from each end of a map, because keys of a newer form may sort before or after them. */
  static final int SAMPLE_KEYS = 100;

  private static final int MAX_PASSED = 10_000;

  /** The types whose text never changes. Another program's {@code 042} must not stop a map. */
  private static final Set<String> STABLE_TYPES =
      Stream.of(String.class, byte[].class, Long.class, Integer.class, UUID.class)
          .map(Class::getTypeName)
          .collect(Collectors.toUnmodifiableSet());

  /** Identifies a map without retaining its codec, which a program may create for each request. */
  private record MapId(KeyRange range, Class<?> codec, String keyType) {}

  private final Set<MapId> passed = ConcurrentHashMap.newKeySet();

  /** Throws if a lookup would miss one of the first or last keys of a map. */
  void check(KeyRange range, Codec<?> keys, Function<Scan, List<Entry>> read) {
    MapId id = new MapId(range, keys.getClass(), keys.typeName());
    if (isStable(keys) || passed.contains(id)) {
      return;
    }
    for (Entry entry : sample(range, read)) {
      check(entry.keyBytes(), range.from(), keys);
    }
    if (passed.size() >= MAX_PASSED) {
      passed.clear();
    }
    passed.add(id);
  }

  private static boolean isStable(Codec<?> keys) {
    return keys instanceof OrderedCodec
        || (keys instanceof FunctionCodec && STABLE_TYPES.contains(keys.typeName()));
  }

  private static List<Entry> sample(KeyRange range, Function<Scan, List<Entry>> read) {
    Scan scan = Scan.of(range).keysOnly().limit(SAMPLE_KEYS);
    try {
      List<Entry> first = read.apply(scan);
      return first.size() < SAMPLE_KEYS
          ? first
          : Stream.concat(first.stream(), read.apply(scan.descending()).stream()).toList();
    } catch (AccessDeniedException | ClientClosedException _) {
      // A principal may own only a part of the map, and a transaction may use another client.
      return List.of();
    }
  }

  private static void check(ByteString name, ByteString prefix, Codec<?> keys) {
    byte[] stored = name.substring(prefix.size()).toByteArray();
    byte[] current = encodeAgain(keys, stored);
    // A codec that cannot invert its own keys, such as a hash, proves nothing.
    if (!Arrays.equals(current, stored) && Arrays.equals(encodeAgain(keys, current), current)) {
      throw new IllegalStateException(
          ("the map's key codec encodes the stored key %s as %s, so a lookup would miss it. Use the"
                  + " codec that wrote it, or copy the entries with putAll to a map with another"
                  + " prefix and Codec.ordered")
              .formatted(
                  KeyText.quote(name), KeyText.quote(prefix.concat(ByteString.copyFrom(current)))));
    }
  }

  /** Returns the same bytes if they are no key of this codec. */
  private static <K> byte[] encodeAgain(Codec<K> keys, byte[] bytes) {
    try {
      return KeyEncoding.run(() -> keys.encode(keys.decode(bytes.clone(), "")));
    } catch (RuntimeException _) {
      return bytes;
    }
  }
}
