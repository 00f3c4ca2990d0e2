package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.internal.net.Endpoint;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the validation of client settings. */
class BuilderTest {
  @Test
  void anEndpointIsAHostAndAPort() {
    assertThat(Endpoint.parse("kv1.example:7001")).isEqualTo(new Endpoint("kv1.example", 7001));
    assertThat(Endpoint.parse("[::1]:80")).isEqualTo(new Endpoint("::1", 80));
    assertThat(Endpoint.parse("[::1]:80")).hasToString("[::1]:80");
    assertThat(Endpoint.parse("h:65535")).hasToString("h:65535");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "h",
        ":1",
        "h:",
        "h:0",
        "h:65536",
        "h:x",
        "h:-1",
        "h:+1",
        "::1:80",
        "http://h:1",
        "a b:1",
        "h:١"
      })
  void aMalformedEndpointIsRejectedAndQuotedInTheError(String wrong) {
    assertThatThrownBy(() -> KvClient.builder().endpoints(wrong))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("\"" + wrong + "\"");
  }

  /** Such characters are pasted from web pages, chats and documents. */
  @ParameterizedTest
  @ValueSource(chars = {'\u00a0', '\u2007', '\u202f', '\u200b', '\ufeff'})
  void anInvisibleCharacterIsStrippedAroundANameAndRejectedInsideIt(char space) {
    assertThat(Endpoint.parse(space + "kv1:7001" + space + ' ')).hasToString("kv1:7001");
    String code = String.format("U+%04X", (int) space);
    for (String wrong : List.of("kv" + space + "1:7001", "kv1:70" + space + "01")) {
      assertThatThrownBy(() -> KvClient.builder().endpoints("kv2:7001", wrong))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(code + " after [kv");
    }
    assertThatThrownBy(() -> KvClient.builder().cluster("my" + space + "shop"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(code);
  }

  @ParameterizedTest
  @ValueSource(chars = {'\u3000', '\t', '\n'})
  void whitespaceIsStrippedAroundAnEndpointAndRejectedInsideIt(char space) {
    assertThat(Endpoint.parse(space + "kv1:7001" + space)).hasToString("kv1:7001");
    assertThatThrownBy(() -> Endpoint.parse("kv" + space + "1:7001"))
        .hasMessageStartingWith("endpoint must be host:port");
  }

  @Test
  void theBuilderRejectsLimitsThatAreTooLow() {
    KvClientBuilder builder = KvClient.builder();
    assertThatThrownBy(builder::build).hasMessageContaining("endpoints");
    assertThatThrownBy(() -> builder.timeout(Duration.ZERO)).hasMessageContaining("timeout");
    assertThatThrownBy(() -> builder.closeTimeout(Duration.ofMillis(-1)))
        .hasMessageContaining("closeTimeout");
    assertThatThrownBy(() -> builder.maxPendingOperations(0)).hasMessageContaining("0");
    assertThatThrownBy(() -> builder.maxPendingBytes(1000)).hasMessageContaining("1000");
  }

  @Test
  void aVeryLongTimeoutIsAccepted() {
    assertThat(KvClientBuilder.positiveNanos(Duration.ofSeconds(Long.MAX_VALUE), "t")).isPositive();
  }
}
