package io.ratiskv.json;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.json.JsonMapper;

class JacksonCodecsTest {
  record Order(String item, int count) {}

  static List<Codec<List<Order>>> codecs() {
    return List.of(
        Jackson2Codec.of(new ObjectMapper(), new TypeReference<List<Order>>() {}),
        Jackson3Codec.of(
            new JsonMapper(), new tools.jackson.core.type.TypeReference<List<Order>>() {}));
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void bothVersionsWriteAndReadTheSameJson(Codec<List<Order>> codec) {
    byte[] json = "[{\"item\":\"pears\",\"count\":3}]".getBytes(UTF_8);
    assertThat(codec.decode(json)).containsExactly(new Order("pears", 3));
    assertThat(codec.encode(codec.decode(json))).isEqualTo(json);
  }

  @ParameterizedTest
  @MethodSource("codecs")
  void anythingButOneValueOfTheTypeIsADecodingError(Codec<List<Order>> codec) {
    for (String json : List.of("", "null", "secret", "[] []", "{}")) {
      assertThatThrownBy(() -> codec.decode(json.getBytes(UTF_8), "orders/1"))
          .isInstanceOf(DecodingException.class)
          .hasMessageContainingAll("orders/1", "List<", "Order>")
          .hasMessageNotContaining("secret");
    }
  }
}
