package io.ratiskv.json;

import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.deser.ContextualKeyDeserializer;
import com.fasterxml.jackson.databind.deser.ResolvableDeserializer;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import java.io.IOException;
import java.util.List;

/** Collects the keys that Jackson 2 reads into the maps that a class has as properties. */
final class Jackson2MapKeys extends KeyDeserializer
    implements ContextualKeyDeserializer, ResolvableDeserializer {
  /** The attribute of a reader whose value is the list that receives the keys. */
  static final Object ATTRIBUTE = new Object();

  private final KeyDeserializer original;

  Jackson2MapKeys(KeyDeserializer original) {
    this.original = original;
  }

  /** Other maps do not count, because a creator, a converter or a filter may pick from them. */
  @Override
  public KeyDeserializer createContextual(DeserializationContext context, BeanProperty property)
      throws JsonMappingException {
    KeyDeserializer own =
        original instanceof ContextualKeyDeserializer contextual
            ? contextual.createContextual(context, property)
            : original;
    boolean isDeclared =
        property instanceof SettableBeanProperty
            && hasMap(property.getType())
            && property.getAnnotation(JsonIncludeProperties.class) == null;
    return isDeclared ? new Jackson2MapKeys(own) : own;
  }

  private static boolean hasMap(JavaType type) {
    return type.isMapLikeType() || (type.getContentType() != null && hasMap(type.getContentType()));
  }

  @Override
  public void resolve(DeserializationContext context) throws JsonMappingException {
    if (original instanceof ResolvableDeserializer resolvable) {
      resolvable.resolve(context);
    }
  }

  @Override
  @SuppressWarnings("unchecked") // See ATTRIBUTE.
  public Object deserializeKey(String key, DeserializationContext context) throws IOException {
    if (context.getAttribute(ATTRIBUTE) instanceof List<?> keys) {
      ((List<String>) keys).add(key);
    }
    return original.deserializeKey(key, context);
  }
}
