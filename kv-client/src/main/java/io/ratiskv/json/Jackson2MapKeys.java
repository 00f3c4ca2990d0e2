package io.ratiskv.json;

import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.deser.ContextualKeyDeserializer;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import java.io.IOException;
import java.util.Set;

/** Collects the keys that Jackson 2 reads into the maps that a class has as properties. */
final class Jackson2MapKeys extends KeyDeserializer implements ContextualKeyDeserializer {
  /** The attribute of a reader whose value is the set that receives the keys. */
  static final Object ATTRIBUTE = new Object();

  private final KeyDeserializer original;

  Jackson2MapKeys(KeyDeserializer original) {
    this.original = original;
  }

  /** Other maps do not count, because a creator or a deserializer may pick from them. */
  @Override
  public KeyDeserializer createContextual(DeserializationContext context, BeanProperty property)
      throws JsonMappingException {
    KeyDeserializer own =
        original instanceof ContextualKeyDeserializer contextual
            ? contextual.createContextual(context, property)
            : original;
    return property instanceof SettableBeanProperty ? new Jackson2MapKeys(own) : own;
  }

  @Override
  @SuppressWarnings("unchecked") // See ATTRIBUTE.
  public Object deserializeKey(String key, DeserializationContext context) throws IOException {
    if (context.getAttribute(ATTRIBUTE) instanceof Set<?> keys) {
      ((Set<String>) keys).add(key);
    }
    return original.deserializeKey(key, context);
  }
}
