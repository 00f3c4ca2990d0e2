package io.ratiskv.json;

import io.ratiskv.internal.KeyText;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What an update needs from one version of Jackson. A tree consists of mutable maps and lists, and
 * of scalars that are printed with all their digits. Implementations are thread-safe, and throw an
 * unchecked exception if Jackson fails.
 */
interface JsonTrees {
  /** A name in the JSON of a class. */
  record Property(Class<?> owner, String name) {
    /** Creates a property from the argument of a problem handler: an object or its class. */
    static Property of(Object beanOrClass, String name) {
      return new Property(
          beanOrClass instanceof Class<?> owner ? owner : beanOrClass.getClass(), name);
    }

    /** Returns the exception for an update that would lose or misplace this unknown property. */
    IllegalArgumentException cannotKeep(String reason) {
      return cannotKeep(name, owner.getName(), reason);
    }

    static IllegalArgumentException cannotKeep(String name, String owner, String reason) {
      return new IllegalArgumentException(
          ("Cannot keep the stored JSON property %s, which %s does not know: %s. Declare the property,"
                  + " or name it in @JsonIgnoreProperties if it is obsolete. To replace the whole"
                  + " value, use set(), or delete it before the put")
              .formatted(KeyText.quote(name), owner, reason));
    }
  }

  @Nullable Object parse(byte[] json);

  byte[] print(@Nullable Object tree);

  /**
   * Decodes a value, and returns each occurrence of a property that the mapper does not know. It
   * knows aliases, and the names that it was told to ignore.
   */
  List<Property> unknownIn(byte[] json);

  /** Decodes a value, and returns each key of each map that its classes have as a property. */
  List<String> mapKeysIn(byte[] json);

  /** Returns whether a class that {@link #unknownIn} has met ignores a name on purpose. */
  boolean ignores(String name);
}
