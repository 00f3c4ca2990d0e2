package io.ratiskv.json;

import com.fasterxml.jackson.databind.ObjectMapper;

/** Copies a Jackson 2 mapper, even one whose class does not support {@code copy()}. */
@SuppressWarnings("serial") // Serializable only by inheritance.
final class Jackson2Copy extends ObjectMapper {
  private Jackson2Copy(ObjectMapper mapper) {
    super(mapper);
  }

  static ObjectMapper of(ObjectMapper mapper) {
    try {
      return mapper.copy();
    } catch (IllegalStateException _) {
      return new Jackson2Copy(mapper);
    }
  }
}
