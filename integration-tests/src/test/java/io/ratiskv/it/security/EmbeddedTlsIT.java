package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tls;
import io.ratiskv.embedded.KvMember;
import io.ratiskv.it.Eventually;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the embedded member n2, which has TLS, beside the server n1, which has access rules. */
@Slow
class EmbeddedTlsIT {
  private static final String OPEN = "read-only/* read *\nclient/* read,write *\n";
  private static final String RESTRICTED = "client/* read,write tenants/{name}/\n";

  @TempDir Path directory;

  private final Member n1 = member("n1");
  private final Member n2 = member("n2");
  private TlsFolder files;
  private Tls ofMember;

  @BeforeEach
  void issueCertificates() throws IOException {
    files = new TlsFolder(directory);
    ofMember = files.client(files.peers, "peer", "n2");
  }

  @Test
  void aMemberJoinsAndRestartsOnlyWhileItsClusterLetsAllClientsUseAllKeys() throws Exception {
    try (KvServer server = startServer(RESTRICTED, n1)) {
      Eventually.until("n1 is ready", () -> server.status().now().getReady());
      assertThatTheMemberRefusesToStart();
      assertThat(server.status().raft().members()).hasSize(1);

      changeRules(server, OPEN);
      try (KvMember member = startMember()) {
        assertThat(member.awaitRunning(Eventually.TIMEOUT)).as(member::status).isTrue();
        member.client().put("k", "v");
        assertThat(member.client().get("k").valueAsString()).isEqualTo("v");
      }

      changeRules(server, RESTRICTED);
      assertThatTheMemberRefusesToStart();
    }
  }

  @Test
  void aMemberDoesNotCreateAClusterWithAServerThatRestrictsItsClients() throws Exception {
    FutureTask<KvServer> server = new FutureTask<>(() -> startServer(RESTRICTED, n1, n2));
    Thread thread = Thread.ofPlatform().start(server);
    try {
      assertThatTheMemberRefusesToStart();
    } finally {
      thread.interrupt();
      thread.join();
      // The server has created the cluster if it saw the member before the member saw it.
      if (server.state() == Future.State.SUCCESS) {
        server.resultNow().close();
      }
    }
  }

  private void assertThatTheMemberRefusesToStart() throws Exception {
    try (KvMember member = startMember()) {
      assertThat(member.awaitRunning(Eventually.TIMEOUT)).isFalse();
      assertThat(member.status()).contains("the server n1 has access rules", "kv server");
    }
  }

  private void changeRules(KvServer server, String rules) throws IOException {
    long digest = AccessRules.parse(rules.lines().toList()).digest();
    Files.writeString(files.path("rules"), rules);
    Eventually.until(
        "n1 has loaded the rules",
        () -> server.status().now().getRulesDigestsList().getLast() == digest);
  }

  private KvMember startMember() throws IOException {
    return KvMember.builder("n2", n1 + "," + n2, directory.resolve("n2"))
        .tls(ofMember)
        .client(KvClient.builder().timeout(Eventually.TIMEOUT))
        .start();
  }

  private KvServer startServer(String rules, Member... members) throws IOException {
    return KvServer.start(
        ServerConfig.builder("kv", "n1", List.of(members), directory.resolve("n1"))
            .security(files.server("n1", Files.writeString(files.path("rules"), rules)))
            .build(),
        (reason, message, cause) -> {
          throw new AssertionError(message, cause);
        });
  }

  private static Member member(String id) {
    return Member.of(id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
  }
}
