package io.ratiskv.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServerNamesTest {
  @Test
  void aHostNameMayHaveAnUnderscore() {
    assertThat(ServerNames.target("kv_1:7001")).isEqualTo("ratiskv:///kv_1:7001");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "host", "host:", ":1", "host:port", "host:123456"})
  void anEndpointWithoutAHostOrAPortIsRejected(String endpoint) {
    assertThatThrownBy(() -> ServerNames.target(endpoint))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("not host:port: " + endpoint);
  }

  @Test
  void aBracketedIpv6AddressResolvesWithItsPort() throws IOException {
    assertThat(HostNames.addresses("[::1]:7001"))
        .singleElement()
        .extracting(InetSocketAddress::getPort)
        .isEqualTo(7001);
  }

  @Test
  void theErrorForAnUnknownHostNamesTheHost() {
    assertThatThrownBy(() -> HostNames.addresses("no_host.invalid:1"))
        .hasMessage("cannot resolve the host name no_host.invalid");
  }
}
