package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.x509.Authority;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tls;
import io.ratiskv.embedded.KvMember;
import io.ratiskv.it.Eventually;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an embedded member with the certificates that {@code kv} creates. */
@Slow
class EmbeddedTlsIT {
  @TempDir Path directory;

  @Test
  void withTlsAMemberAndItsClientUseOneCertificate() throws Exception {
    Path ca = directory.resolve("ca.crt");
    Path certificate = directory.resolve("n1.crt");
    Path key = directory.resolve("n1.key");
    Authority authority = Authority.create("ours");
    authority.own().write(ca, directory.resolve("ca.key"));
    authority
        .certify("n1", "ratiskv:peer/n1", List.of("127.0.0.1"), Duration.ofHours(1))
        .write(certificate, key);
    String members = "n1=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next();
    try (KvMember member =
        KvMember.builder("n1", members, directory.resolve("n1"))
            .tls(Tls.trusting(ca).with(certificate, key))
            .client(KvClient.builder().timeout(Eventually.TIMEOUT))
            .start()) {
      member.client().put("k", "v");
      assertThat(member.client().get("k").valueAsString()).isEqualTo("v");
    }
  }
}
