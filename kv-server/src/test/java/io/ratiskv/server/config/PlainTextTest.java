package io.ratiskv.server.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PlainTextTest {
  private static final TlsFiles FILES = new TlsFiles(Path.of("a"), Path.of("b"), Path.of("c"));

  private static ServerConfig.Builder config(String client, String raft, SecurityConfig security) {
    Member self =
        new Member("n1", new Member.Endpoint(client, 7001), new Member.Endpoint(raft, 7101));
    return ServerConfig.builder("kv", "n1", List.of(self), Path.of("d")).security(security);
  }

  private static void check(ServerConfig.Builder config) {
    PlainText.check(config.build());
  }

  private static SecurityConfig security(
      @Nullable TlsFiles clients, @Nullable TlsFiles peers, boolean plainText) {
    return new SecurityConfig(clients, peers, null, plainText, ClientLimits.DEFAULT);
  }

  @Test
  void plainTextIsAllowedOnLoopback() {
    for (String loopback : new String[] {"127.0.0.1", "localhost", "127.1.2.3", "[::1]"}) {
      assertThatCode(() -> check(config(loopback, loopback, SecurityConfig.NONE)))
          .doesNotThrowAnyException();
    }
  }

  @Test
  void plainTextIsRejectedOnANetworkAddress() {
    for (String open : new String[] {"0.0.0.0", "10.1.2.3", "[::]"}) {
      assertThatThrownBy(() -> check(config(open, "127.0.0.1", SecurityConfig.NONE)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining(open + ":7001")
          .hasMessageNotContaining(":7101")
          .hasMessageContaining("--insecure-plain-text");
    }
    assertThatThrownBy(() -> check(config("10.1.2.3", "10.1.2.3", security(FILES, null, false))))
        .hasMessageContaining("10.1.2.3:7101")
        .hasMessageNotContaining("7001");
  }

  @Test
  void plainTextIsRejectedForHttpOnANetworkAddress() {
    Member.Endpoint open = new Member.Endpoint("10.1.2.3", 7201);
    assertThatThrownBy(
            () -> check(config("127.0.0.1", "127.0.0.1", SecurityConfig.NONE).http(open)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("10.1.2.3:7201")
        .hasMessageNotContaining("7001");
    assertThatThrownBy(
            () -> check(config("127.0.0.1", "127.0.0.1", security(null, FILES, false)).http(open)))
        .hasMessageContaining("10.1.2.3:7201");
    assertThatCode(
            () -> {
              check(config("10.1.2.3", "127.0.0.1", security(FILES, null, false)).http(open));
              check(
                  config("127.0.0.1", "127.0.0.1", SecurityConfig.NONE)
                      .http(new Member.Endpoint("127.0.0.1", 7201)));
            })
        .doesNotThrowAnyException();
  }

  @Test
  void theRedisPortIsRejectedOnANetworkAddressAndWithTls() {
    Member.Endpoint open = new Member.Endpoint("10.1.2.3", 6379);
    assertThatThrownBy(
            () -> check(config("127.0.0.1", "127.0.0.1", SecurityConfig.NONE).redis(open)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("10.1.2.3:6379");
    Member.Endpoint loopback = new Member.Endpoint("127.0.0.1", 6379);
    assertThatThrownBy(() ->
            check(config("127.0.0.1", "127.0.0.1", security(FILES, FILES, true)).redis(loopback)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("kv redis");
  }

  @Test
  void tlsWithoutClientCertificatesIsRejectedOnANetworkAddress() {
    TlsFiles noAuthority = new TlsFiles(Path.of("a"), Path.of("b"), null);
    assertThatThrownBy(
            () -> check(config("10.1.2.3", "10.1.2.3", security(noAuthority, FILES, false))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("10.1.2.3:7001")
        .hasMessageContaining("--tls-ca")
        .hasMessageContaining("--insecure-plain-text");
    Member.Endpoint http = new Member.Endpoint("10.1.2.3", 7201);
    assertThatThrownBy(() ->
            check(config("127.0.0.1", "10.1.2.3", security(noAuthority, FILES, false)).http(http)))
        .hasMessageContaining("10.1.2.3:7201")
        .hasMessageContaining("--tls-ca");
    assertThatCode(
            () -> check(config("127.0.0.1", "10.1.2.3", security(noAuthority, FILES, false))))
        .doesNotThrowAnyException();
    assertThatCode(() -> check(config("10.1.2.3", "10.1.2.3", security(noAuthority, FILES, true))))
        .doesNotThrowAnyException();
  }

  @Test
  void theInsecureOptionAllowsPlainTextOnAnyAddress() {
    assertThatCode(() -> check(config("10.1.2.3", "10.1.2.3", security(null, null, true))))
        .doesNotThrowAnyException();
    assertThatCode(() -> check(config("10.1.2.3", "10.1.2.3", security(FILES, FILES, false))))
        .doesNotThrowAnyException();
  }
}
