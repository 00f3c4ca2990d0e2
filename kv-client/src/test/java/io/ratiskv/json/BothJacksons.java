package io.ratiskv.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.ratiskv.client.Codec;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;

/** Checks an update with both versions of Jackson. In JSON, an apostrophe stands for a quote. */
final class BothJacksons {
  static final ObjectMapper JACKSON_2 =
      new ObjectMapper()
          .findAndRegisterModules()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
  static final JsonMapper JACKSON_3 = new JsonMapper();

  private BothJacksons() {}

  static <T> List<Codec<T>> codecs(Class<T> type) {
    return List.of(Jackson2Codec.of(JACKSON_2, type), Jackson3Codec.of(JACKSON_3, type));
  }

  static byte[] json(String text) {
    return text.replace('\'', '"').getBytes(UTF_8);
  }

  static String text(byte[] json) {
    return new String(json, UTF_8).replace('"', '\'');
  }

  static <T> String update(Codec<T> codec, String stored, T value) {
    return text(codec.encodeUpdate(value, json(stored)));
  }

  static <T> void assertUpdate(Class<T> type, String stored, T value, String expected) {
    for (Codec<T> codec : codecs(type)) {
      assertThat(update(codec, stored, value)).as("%s", codec.getClass()).isEqualTo(expected);
    }
  }

  static <T> void assertRejected(Class<T> type, String stored, T value, String property) {
    codecs(type).forEach(codec -> assertRejected(codec, stored, value, property));
  }

  static <T> void assertRejected(Codec<T> codec, String stored, T value, String property) {
    assertThatIllegalArgumentException()
        .as("%s of %s to %s", codec.getClass(), stored, value)
        .isThrownBy(() -> update(codec, stored, value))
        .withMessageContainingAll('"' + property + '"', "@JsonIgnoreProperties", "set()");
  }
}
