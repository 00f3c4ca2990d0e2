package io.ratiskv.client;

import io.ratiskv.internal.KeyEncoding;
import io.ratiskv.internal.KeyText;
import io.ratiskv.protocol.Limits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Translates the leading components of a map's keys into positions among the stored keys. */
final class MapBounds {
  private static final ByteString SEPARATOR =
      ByteString.copyFrom(new byte[] {OrderedCodec.SEPARATOR});

  private MapBounds() {}

  /** Returns the range of the keys whose first components equal the given ones. */
  static KeyRange range(MapStore<?, ?> store, List<Object> leading) {
    if (leading.isEmpty()) {
      return store.range();
    }
    if (!(store.keyCodec() instanceof OrderedCodec<?> codec)) {
      throw noComponents(store);
    }
    ByteString start = start(store, leading);
    // An access rule for a tenant ends with the separator, and must cover the whole range.
    return codec.continuesAfter(leading) && start.size() < Limits.MAX_KEY_BYTES
        ? KeyRange.prefix(start.concat(SEPARATOR).toByteArray())
        : KeyRange.only(start.toByteArray());
  }

  /** Returns the range of the keys whose component after the given ones starts with a text. */
  static KeyRange startingWith(MapStore<?, ?> store, List<Object> leading, String text) {
    Codec<?> codec = store.keyCodec();
    if (!(codec instanceof OrderedCodec) && !storesAsIs(codec, text)) {
      throw new IllegalArgumentException(
          "startingWith needs keys of Codec.strings() or Codec.ordered, but the map %s has others"
              .formatted(KeyText.quote(store.prefix())));
    }
    List<Object> components = new ArrayList<>(leading);
    components.add(text);
    return KeyRange.prefix(start(store, components).toByteArray());
  }

  private static boolean storesAsIs(Codec<?> codec, String text) {
    return codec.typeName().equals(String.class.getName())
        && Arrays.equals(encodeWhole(codec, text), Calls.utf8(text, "text"));
  }

  /** Returns where the keys with these first components start. */
  static <K> ByteString start(MapStore<K, ?> store, List<Object> leading) {
    byte[] suffix;
    if (store.keyCodec() instanceof OrderedCodec<K> codec) {
      suffix = codec.encodeLeading(leading);
    } else if (leading.size() == 1) {
      checkOrder(store);
      suffix = encodeWhole(store.keyCodec(), leading.get(0));
    } else {
      throw noComponents(store);
    }
    ByteString start = store.prefix().concat(ByteString.copyFrom(suffix));
    OperationFactory.checkKey(start.toByteArray(), "key");
    return start;
  }

  @SuppressWarnings("unchecked") // The codec rejects a key of another type.
  private static <K> byte[] encodeWhole(Codec<K> codec, Object bound) {
    Object key = bound;
    if (bound instanceof Integer || bound instanceof Short || bound instanceof Byte) {
      // Kotlin passes the primitive class to Codec.of and to the JSON codecs.
      String type = codec.typeName();
      if (type.equals(Long.class.getName()) || type.equals("long")) {
        key = ((Number) bound).longValue();
      } else if (type.equals(Double.class.getName()) || type.equals("double")) {
        key = ((Number) bound).doubleValue();
      }
    }
    K whole = (K) key;
    try {
      return KeyEncoding.run(() -> codec.encode(whole));
    } catch (ClassCastException e) {
      throw new IllegalArgumentException(
          "a bound must have the type of the map's keys, %s, got %s"
              .formatted(codec.typeName(), bound.getClass().getName()),
          e);
    }
  }

  private static IllegalArgumentException noComponents(MapStore<?, ?> store) {
    return new IllegalArgumentException(
        ("the keys of the map %s have no components; create it with Codec.ordered, or use"
                + " select().from(key).until(key)")
            .formatted(KeyText.quote(store.prefix())));
  }

  /** Rejects a scan that depends on the order of the keys if they are numbers that sort as text. */
  static void checkOrder(MapStore<?, ?> store) {
    if (store.hasNumbersAsTextKeys()) {
      throw new IllegalArgumentException(
          ("a scan of the map %s cannot have a bound, a direction or a limit, because its keys are"
                  + " numbers that sort as text, where 10 precedes 9. For numeric order, copy the"
                  + " entries to a map with another prefix and the key codec Codec.ordered(%s.class)."
                  + " If the order of the text will do, use page(), or Codec.strings() for the keys")
              .formatted(
                  KeyText.quote(store.prefix()),
                  store.keyCodec().typeName().replace("java.lang.", "")));
    }
  }

  /** Tries the codec on 9 and 10, which also reveals a JSON codec or the application's own. */
  static <K> boolean sortsNumbersAsText(Codec<K> codec) {
    if (codec instanceof OrderedCodec) {
      return false;
    }
    try {
      K nine = codec.decode(new byte[] {'9'}, "9");
      K ten = codec.decode(new byte[] {'1', '0'}, "10");
      return nine instanceof Number lower
          && ten instanceof Number higher
          && lower.intValue() == 9
          && higher.intValue() == 10
          && Arrays.compareUnsigned(codec.encode(nine), codec.encode(ten)) > 0;
    } catch (DecodingException | IllegalArgumentException e) {
      return false;
    }
  }
}
