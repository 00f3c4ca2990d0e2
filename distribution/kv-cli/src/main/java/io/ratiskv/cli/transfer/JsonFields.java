package io.ratiskv.cli.transfer;

import com.fasterxml.jackson.core.JsonToken;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The fields of one JSON object. A field that is null counts as absent. */
public record JsonFields(long line, Map<String, JsonFields.Field> byName) {
  public record Field(JsonToken type, String text) {}

  public @Nullable Field get(String name) {
    Field field = byName.get(name);
    return field == null || field.type == JsonToken.VALUE_NULL ? null : field;
  }

  public boolean has(String name) {
    return get(name) != null;
  }

  public boolean isSet(String name) {
    Field field = get(name);
    return field != null && !field.text.equals("0");
  }

  /** Returns a string field, or an empty string if it is absent. */
  public String text(String name) {
    Field field = get(name);
    if (field != null && field.type != JsonToken.VALUE_STRING) {
      throw bad("\"" + name + "\" must be a JSON string");
    }
    return field == null ? "" : field.text;
  }

  /** Returns an integer field, or 0 if it is absent. */
  public long number(String name) {
    Field field = get(name);
    try {
      return field == null ? 0 : Long.parseLong(field.text);
    } catch (NumberFormatException e) {
      throw bad("\"" + name + "\" must be a 64-bit integer");
    }
  }

  public byte[] base64(String name) {
    try {
      return Base64.getDecoder().decode(text(name));
    } catch (IllegalArgumentException e) {
      throw bad("\"" + name + "\" is not valid Base64");
    }
  }

  public byte[] textOrBase64(String name) {
    if (has(name) == has(name + "Base64")) {
      throw bad("expected exactly one of \"%s\" and \"%sBase64\"".formatted(name, name));
    }
    return has(name) ? Row.utf8(line, text(name)) : base64(name + "Base64");
  }

  public BadFileException bad(String cause) {
    return new BadFileException(line, cause);
  }
}
