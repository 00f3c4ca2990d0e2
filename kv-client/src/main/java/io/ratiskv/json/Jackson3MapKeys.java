package io.ratiskv.json;

import java.util.Set;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.deser.ContextualKeyDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;

/** Collects the keys that Jackson 3 reads into the maps that a class has as properties. */
final class Jackson3MapKeys extends KeyDeserializer implements ContextualKeyDeserializer {
  /** The attribute of a reader whose value is the set that receives the keys. */
  static final Object ATTRIBUTE = new Object();

  private final KeyDeserializer original;

  Jackson3MapKeys(KeyDeserializer original) {
    this.original = original;
  }

  /** Other maps do not count, because a creator or a deserializer may pick from them. */
  @Override
  public KeyDeserializer createContextual(DeserializationContext context, BeanProperty property) {
    KeyDeserializer own =
        original instanceof ContextualKeyDeserializer contextual
            ? contextual.createContextual(context, property)
            : original;
    return property instanceof SettableBeanProperty ? new Jackson3MapKeys(own) : own;
  }

  @Override
  @SuppressWarnings("unchecked") // See ATTRIBUTE.
  public Object deserializeKey(String key, DeserializationContext context) {
    if (context.getAttribute(ATTRIBUTE) instanceof Set<?> keys) {
      ((Set<String>) keys).add(key);
    }
    return original.deserializeKey(key, context);
  }
}
