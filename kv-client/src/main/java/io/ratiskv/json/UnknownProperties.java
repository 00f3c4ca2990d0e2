package io.ratiskv.json;

import io.ratiskv.json.JsonTrees.Property;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The stored properties of one object that its class does not know.
 *
 * @param object the object as its class writes it
 * @param values in their stored form and order; not empty
 */
record UnknownProperties(Map<?, ?> object, Class<?> owner, Map<Object, @Nullable Object> values) {
  /** Returns the property to name in an error message. */
  Property first() {
    return new Property(owner, values.keySet().iterator().next().toString());
  }
}
