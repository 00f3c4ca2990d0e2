package io.ratiskv.server.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.com.google.gson.JsonPrimitive;

/** Builds a JSON object. Parsers that store numbers as doubles are exact only up to 2^53. */
public final class Json {
  private final StringBuilder text = new StringBuilder("{");

  public Json put(String name, String value) {
    return add(name, quoted(value));
  }

  public Json put(String name, long value) {
    return add(name, Long.toString(value));
  }

  /** Adds bytes as a string or, if they are not UTF-8, in Base64 with the name suffix "Base64". */
  public Json put(String name, byte[] value) {
    String text = new String(value, UTF_8);
    return Arrays.equals(text.getBytes(UTF_8), value)
        ? put(name, text)
        : put(name + "Base64", Base64.getEncoder().encodeToString(value));
  }

  /** Adds a number, rounded to three decimals. */
  public Json put(String name, double value) {
    return add(name, String.format(Locale.ROOT, "%.3f", value));
  }

  public Json put(String name, boolean value) {
    return add(name, Boolean.toString(value));
  }

  public Json put(String name, Json value) {
    return add(name, value.toString());
  }

  /** Adds an array. Each element must be a {@link Json}, its text, or a number. */
  public Json put(String name, List<?> values) {
    return add(
        name, values.stream().map(String::valueOf).collect(Collectors.joining(",", "[", "]")));
  }

  private Json add(String name, String json) {
    text.append(text.length() == 1 ? "" : ",").append(quoted(name)).append(':').append(json);
    return this;
  }

  private static String quoted(String value) {
    return new JsonPrimitive(value).toString();
  }

  @Override
  public String toString() {
    return text + "}";
  }
}
