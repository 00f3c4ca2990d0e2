package io.ratiskv.json;

import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import java.util.List;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.deser.ContextualKeyDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;

/** Collects the keys that Jackson 3 reads into the maps that a class has as properties. */
final class Jackson3MapKeys extends KeyDeserializer implements ContextualKeyDeserializer {
  /** The attribute of a reader whose value is the list that receives the keys. */
  static final Object ATTRIBUTE = new Object();

  private final KeyDeserializer original;

  Jackson3MapKeys(KeyDeserializer original) {
    this.original = original;
  }

  /** Other maps do not count, because a creator, a converter or a filter may pick from them. */
  @Override
  public KeyDeserializer createContextual(DeserializationContext context, BeanProperty property) {
    KeyDeserializer own =
        original instanceof ContextualKeyDeserializer contextual
            ? contextual.createContextual(context, property)
            : original;
    boolean isDeclared =
        property instanceof SettableBeanProperty
            && hasMap(property.getType())
            && property.getAnnotation(JsonIncludeProperties.class) == null;
    return isDeclared ? new Jackson3MapKeys(own) : own;
  }

  private static boolean hasMap(JavaType type) {
    return type.isMapLikeType() || (type.getContentType() != null && hasMap(type.getContentType()));
  }

  @Override
  public void resolve(DeserializationContext context) {
    original.resolve(context);
  }

  @Override
  @SuppressWarnings("unchecked") // See ATTRIBUTE.
  public Object deserializeKey(String key, DeserializationContext context) {
    if (context.getAttribute(ATTRIBUTE) instanceof List<?> keys) {
      ((List<String>) keys).add(key);
    }
    return original.deserializeKey(key, context);
  }
}
