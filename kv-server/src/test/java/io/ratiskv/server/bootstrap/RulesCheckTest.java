package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the start of n1, which requires client certificates and has no access rules. */
class RulesCheckTest {
  private static final long EPOCH = 7;

  @TempDir Path directory;

  private StubPeer n2;
  private StubPeer n3;
  private ServerConfig config;

  @BeforeEach
  void startPeers() throws IOException {
    n2 = new StubPeer("n2");
    n3 = new StubPeer("n3");
    n2.state = BootstrapState.newBuilder().setCluster("c").setEpoch(EPOCH).build();
    n3.state = n2.state;
    Member n1 = Member.of("n1", "127.0.0.1:" + FreePorts.next(), "127.0.0.1:1");
    TlsFiles unread = new TlsFiles(Path.of("n1.crt"), Path.of("n1.key"), Path.of("ca.crt"));
    config =
        ServerConfig.builder("c", "n1", List.of(n1, n2.member, n3.member), directory)
            .security(new SecurityConfig(unread, unread, null, false, ClientLimits.DEFAULT))
            .build();
  }

  @AfterEach
  void stopPeers() {
    n2.close();
    n3.close();
  }

  @Test
  void aMemberThatLostItsDataRejoinsOnlyAClusterThatReportsOpenRules() throws IOException {
    var _ =
        DataDirectory.setAside(
            directory, new ServerIdentity("c", "n1"), new ServerIdentity("c", "n1"), EPOCH, true);
    await().untilAsserted(() -> assertThatCode(this::start).doesNotThrowAnyException());

    n3.rules = AccessRules.parse(List.of("client/a read a/"));
    await()
        .untilAsserted(
            () -> assertThatThrownBy(this::start).hasMessageContaining("n3 has access rules"));

    stopPeers();
    assertThatThrownBy(this::start).hasMessageContaining("cannot join yet");
  }

  @Test
  @Timeout(60)
  void aHungServerIsAbandonedOnceAnotherHasResponded() {
    List<String> replies =
        PeerAdminClient.askOthersPatiently(
            config, Duration.ZERO, server -> server.id().equals("n2") ? hang() : server.id());

    assertThat(replies).containsExactly("n3");
  }

  /** Ends like a call of gRPC that is interrupted. */
  private static String hang() {
    try {
      new CountDownLatch(1).await();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    throw Status.CANCELLED.asRuntimeException();
  }

  private void start() throws IOException {
    try (Security plain = Security.open(SecurityConfig.NONE);
        DataDirectory data = DataDirectory.open(directory, ServersSetting.identity(config))) {
      FirstStart.run(config, data, plain, _ -> {});
    }
  }
}
