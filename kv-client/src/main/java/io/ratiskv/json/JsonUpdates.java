package io.ratiskv.json;

import io.ratiskv.client.Codec;
import io.ratiskv.json.JsonTrees.Property;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.common.base.Suppliers;

/**
 * Implements {@link Codec#encodeUpdate} for JSON. The usual update has nothing to keep, so the
 * cheapest ways to prove that come first. Thread-safe.
 */
final class JsonUpdates<T> {
  private final Codec<T> codec;
  private final Supplier<JsonTrees> trees;

  JsonUpdates(Codec<T> codec, Supplier<JsonTrees> trees) {
    this.codec = codec;
    this.trees = Suppliers.memoize(trees::get);
  }

  byte[] encode(T value, byte[] stored) {
    byte[] update = codec.encode(value);
    if (JsonOutline.isSame(stored, update) || JsonOutline.isExtended(stored, update)) {
      return update;
    }
    // A transaction may repair a value that it could not decode.
    T old = JsonForms.attempt(codec::decode, stored);
    if (old == null) {
      return update;
    }
    byte[] known = JsonForms.attempt(codec::encode, old);
    if (known != null && JsonOutline.isSame(stored, known)) {
      return update;
    }
    List<Property> unknown = unknownIn(stored);
    // A property that the class computes is unknown to the reader, but is written again.
    if (unknown.isEmpty() || Set.copyOf(unknownIn(update)).containsAll(unknown)) {
      return update;
    }
    return new JsonMerge(trees.get(), unknown)
        .merge(stored, known == null ? codec.encode(old) : known, update);
  }

  /** The first call copies the mapper, which costs far more than a whole update. */
  private List<Property> unknownIn(byte[] json) {
    List<Property> unknown = JsonForms.attempt(bytes -> trees.get().unknownIn(bytes), json);
    return unknown == null ? List.of() : unknown;
  }
}
