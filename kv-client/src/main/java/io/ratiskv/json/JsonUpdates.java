package io.ratiskv.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Codec;
import io.ratiskv.json.JsonTrees.Property;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.common.base.Suppliers;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@link Codec#encodeUpdate} for JSON. The usual update has nothing to keep, so the
 * cheapest ways to prove that come first. Thread-safe.
 */
final class JsonUpdates<T> {
  private final Codec<T> codec;
  private final @Nullable Function<byte[], T> strictEnumReader;
  private final Supplier<JsonTrees> trees;

  /**
   * Creates the updates of a codec.
   *
   * @param strictEnumReader rejects unknown enum constants; null if the codec does so itself
   */
  JsonUpdates(
      Codec<T> codec, @Nullable Function<byte[], T> strictEnumReader, Supplier<JsonTrees> trees) {
    this.codec = codec;
    this.strictEnumReader = strictEnumReader;
    this.trees = Suppliers.memoize(trees::get);
  }

  byte[] encode(T value, byte[] stored) {
    byte[] update = codec.encode(value);
    rejectUnknownConstants(stored);
    if (JsonOutline.isSame(stored, update) || JsonOutline.isExtended(stored, update)) {
      return update;
    }
    // A transaction may repair a value that it could not decode.
    T old = JsonForms.attempt(codec::decode, stored);
    if (old == null) {
      return update;
    }
    byte[] known = JsonForms.attempt(codec::encode, old);
    if (known != null
        && (JsonOutline.isSame(stored, known) || JsonOutline.isWithin(stored, known))) {
      return update;
    }
    List<Property> skipped = unknownIn(stored);
    boolean isAllWritten = skipped.isEmpty() || writesAll(update, skipped);
    if (known == null && isAllWritten) {
      return update;
    }
    JsonLosses<T> losses =
        new JsonLosses<>(
            codec, trees.get(), stored, known == null ? codec.encode(old) : known, skipped);
    IdentityHashMap<Map<?, ?>, UnknownProperties> unknown =
        losses.unknown(isAllWritten ? List.of() : skipped);
    return unknown.isEmpty()
        ? update
        : new JsonMerge(trees.get(), unknown).merge(losses.knownTree(), update);
  }

  /** A property that the class computes is unknown to the reader, but is written again. */
  private boolean writesAll(byte[] update, List<Property> skipped) {
    return new String(update, UTF_8).contains('"' + skipped.getFirst().name() + '"')
        && Set.copyOf(unknownIn(update)).containsAll(skipped);
  }

  /** The exception has no cause, because Jackson's message would show the stored constant. */
  private void rejectUnknownConstants(byte[] stored) {
    if (strictEnumReader != null
        && JsonForms.attempt(strictEnumReader, stored) == null
        && JsonForms.attempt(codec::decode, stored) != null) {
      throw new IllegalArgumentException(
          ("Cannot update the stored %s: it has an enum constant that the mapper does not know, and"
                  + " reads as null or as the default. Declare the constant. To replace the whole"
                  + " value, use set(), or delete it before the put")
              .formatted(codec.typeName()));
    }
  }

  /** The first call copies the mapper, which costs far more than a whole update. */
  private List<Property> unknownIn(byte[] json) {
    List<Property> unknown = JsonForms.attempt(bytes -> trees.get().unknownIn(bytes), json);
    return unknown == null ? List.of() : unknown;
  }
}
