package io.ratiskv.client;

import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.Limits;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Translates the leading components of a map's keys into positions among the stored keys. */
final class MapBounds {
  private static final ClientLog LOG = ClientLog.of(KvMap.class);

  /** An application may have a map for each of its tenants. */
  private static final int MAX_WARNINGS = 100;

  private static final Set<ByteString> WARNED_PREFIXES = new HashSet<>();

  private static final ByteString AFTER_SEPARATOR =
      ByteString.copyFrom(new byte[] {OrderedCodec.SEPARATOR + 1});

  private MapBounds() {}

  /** Returns the range of the keys whose first components equal the given ones. */
  static KeyRange range(MapStore<?, ?> store, List<Object> leading) {
    if (leading.isEmpty()) {
      return store.range();
    }
    if (!(store.keyCodec() instanceof OrderedCodec)) {
      throw noComponents(store);
    }
    ByteString start = start(store, leading);
    return start.size() < Limits.MAX_KEY_BYTES
        ? new KeyRange(start, start.concat(AFTER_SEPARATOR))
        : KeyRange.prefix(start.toByteArray());
  }

  /** Returns where the keys with these first components start. */
  static <K> ByteString start(MapStore<K, ?> store, List<Object> leading) {
    byte[] suffix;
    if (store.keyCodec() instanceof OrderedCodec<K> codec) {
      suffix = codec.encodeLeading(leading);
    } else if (leading.size() == 1) {
      warnIfMisordered(store);
      suffix = encodeWhole(store.keyCodec(), leading.get(0));
    } else {
      throw noComponents(store);
    }
    ByteString start = store.range().from().concat(ByteString.copyFrom(suffix));
    OperationFactory.checkKey(start.toByteArray(), "key");
    return start;
  }

  @SuppressWarnings("unchecked") // The codec rejects a key of another type.
  private static <K> byte[] encodeWhole(Codec<K> codec, Object bound) {
    Object key = bound;
    if (bound instanceof Integer || bound instanceof Short || bound instanceof Byte) {
      if (codec.typeName().equals(Long.class.getName())) {
        key = ((Number) bound).longValue();
      } else if (codec.typeName().equals(Double.class.getName())) {
        key = ((Number) bound).doubleValue();
      }
    }
    try {
      return codec.encode((K) key);
    } catch (ClassCastException e) {
      throw new IllegalArgumentException(
          "a bound must have the type of the map's keys, %s, got %s"
              .formatted(codec.typeName(), bound.getClass().getName()),
          e);
    }
  }

  private static IllegalArgumentException noComponents(MapStore<?, ?> store) {
    return new IllegalArgumentException(
        ("the keys of the map \"%s\" have no components; create it with Codec.ordered, or use"
                + " select().from(key).until(key)")
            .formatted(store.range().from().toStringUtf8()));
  }

  /** Warns, once for each prefix, if the keys are numbers that sort as text. */
  static void warnIfMisordered(MapStore<?, ?> store) {
    ByteString prefix = store.range().from();
    if (store.keyCodec() instanceof FunctionCodec<?> codec
        && codec.isNumberAsText()
        && isFirstWarning(prefix)) {
      LOG.warn(
          "A scan of the map \"{}\" depends on the order of its keys, but they sort as text, where"
              + " 10 precedes 9. For numeric order, copy the entries to a map with another prefix"
              + " and the key codec Codec.ordered({}.class)",
          prefix.toStringUtf8(),
          codec.typeName().replace("java.lang.", ""));
    }
  }

  private static synchronized boolean isFirstWarning(ByteString prefix) {
    return WARNED_PREFIXES.size() < MAX_WARNINGS && WARNED_PREFIXES.add(prefix);
  }
}
