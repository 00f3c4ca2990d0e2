package io.ratiskv.server.bootstrap;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.ratis.storage.InitPermission;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a cluster on a network is created only after {@code kv init}. */
class InitTest {
  @TempDir Path directory;

  private final String client = "127.0.0.1:" + FreePorts.next();

  /** No test starts Raft with this member, so nothing connects to its peer address. */
  private final Member onNetwork = Member.of("n1", client, "192.0.2.1:7101");

  private final Member onLoopback = Member.of("n1", client, "127.0.0.1:" + FreePorts.next());
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private volatile String status = "";

  @AfterEach
  void stop() throws InterruptedException {
    thread.shutdownNow();
    assertThat(thread.awaitTermination(60, TimeUnit.SECONDS)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "n2=localhost:2/[::1]:3, false",
    "n2=127.0.0.1:2/192.0.2.1:3, true",
    "n2=192.0.2.1:2/127.0.0.1:3, true",
    "n2=0.0.0.0:2, true",
    // This address is invalid, so it stays unresolved without a DNS query.
    "n2=[1:2]:2, true"
  })
  void anyAddressThatIsNotLoopbackMakesAServerNeedInit(String other, boolean needsInit) {
    assertThat(FirstStart.needsInit(config(onLoopback, Member.parse(other)))).isEqualTo(needsInit);
  }

  @Test
  void aServerWithoutDataWaitsAndSaysWhyUntilItHasThePermission() throws Exception {
    Future<Incarnation> start = firstStart(config(onNetwork));
    awaitInitAdvice();
    assertThatThrownBy(() -> new PeerAdminClient(null).status(client))
        .hasMessageContainingAll("UNAVAILABLE", "kv init");
    assertThat(Incarnation.of(directory).orElseThrow().isMember()).isFalse();

    InitPermission.grant(directory);

    assertThat(start.get(60, TimeUnit.SECONDS).isMember()).isTrue();
  }

  @Test
  void aServerNeedsNoPermissionOnceAPeerHasCreatedTheCluster() throws Exception {
    try (StubPeer n2 = new StubPeer("n2")) {
      BootstrapState.Builder state = stateOfN2();
      Stream.of(onNetwork, n2.member).forEach(member -> state.addMembers(member.toString()));
      n2.state = state.build();
      Future<Incarnation> start = firstStart(config(onNetwork, n2.member));
      awaitInitAdvice();

      Map<String, String> founders =
          Map.of("n1", Incarnation.of(directory).orElseThrow().number(), "n2", "2");
      n2.state = stateOfN2().setMember(true).putAllInitialMembers(founders).build();

      assertThat(start.get(60, TimeUnit.SECONDS).initialMembers()).isEqualTo(founders);
    }
  }

  @Test
  void aWaitingServerWritesNothingToAVolumeThatIsMountedLate(@TempDir Path volume)
      throws Exception {
    ServerConfig former = ServerConfig.builder("c", "n1", List.of(onLoopback), volume).build();
    Incarnation member;
    try (DataDirectory data = DataDirectory.open(volume, ServersSetting.identity(former))) {
      member = data.incarnation().asJoined(7);
      data.update(member);
    }
    try (StubPeer n2 = new StubPeer("n2")) {
      BootstrapState.Builder state = stateOfN2();
      Stream.of(onNetwork, n2.member).forEach(each -> state.addMembers(each.toString()));
      n2.state = state.build();
      Future<Incarnation> start = firstStart(config(onNetwork, n2.member));
      awaitInitAdvice();
      Map<String, String> founders =
          Map.of("n1", Incarnation.of(directory).orElseThrow().number(), "n2", "2");

      String identity = "identity.properties";
      Files.move(volume.resolve(identity), directory.resolve(identity), ATOMIC_MOVE);
      n2.state = stateOfN2().setMember(true).putAllInitialMembers(founders).build();

      await().until(start::isDone);
      assertThat(Incarnation.of(directory)).contains(member);
      assertThat(directory.resolve("raft")).isEmptyDirectory();
      assertThatThrownBy(start::get).hasMessageContaining("Start the server again");
    }
  }

  @Test
  void aServerWithThePermissionStillWaitsForItsPeers() throws IOException {
    InitPermission.grant(directory);
    Member down = Member.parse("n2=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:1");

    Future<Incarnation> start = firstStart(config(onNetwork, down));

    await().until(() -> status.contains("waits for n2"));
    assertThat(status).doesNotContain("kv init");
    assertThat(start).isNotDone();
  }

  @Slow
  @Test
  void aMemberKeepsNoPermissionEvenAfterACrashBeforeItsRemoval() throws IOException {
    InitPermission.grant(directory);
    start(config(onLoopback));
    assertThat(InitPermission.isGranted(directory)).isFalse();

    Files.createFile(directory.resolve("init"));
    start(config(onLoopback));
    assertThat(InitPermission.isGranted(directory)).isFalse();
  }

  @Test
  void aServerThatFindsItsClusterRunningDropsAMistakenPermission() throws IOException {
    try (StubPeer n2 = new StubPeer("n2")) {
      n2.state = stateOfN2().setMember(true).build();
      InitPermission.grant(directory);

      assertThatThrownBy(() -> start(config(onLoopback, n2.member)))
          .isInstanceOf(MemberDataLostException.class);

      assertThat(InitPermission.isGranted(directory)).isFalse();
    }
  }

  private void awaitInitAdvice() {
    await().until(() -> status.endsWith("kv init --data " + directory));
  }

  private static BootstrapState.Builder stateOfN2() {
    return BootstrapState.newBuilder()
        .setCluster("c")
        .setServer("n2")
        .setIncarnation("2")
        .setFeatureLevel(FeatureLevel.NEWEST);
  }

  private ServerConfig config(Member... members) {
    return ServerConfig.builder("c", "n1", List.of(members), directory).build();
  }

  private Future<Incarnation> firstStart(ServerConfig config) {
    return thread.submit(() -> {
      try (Security security = Security.open(config.security());
          DataDirectory data = DataDirectory.open(directory, ServersSetting.identity(config))) {
        FirstStart.run(config, data, security, line -> status = line);
        return data.incarnation();
      }
    });
  }

  private static void start(ServerConfig config) throws IOException {
    KvServer.start(config, (reason, message, cause) -> {}).close();
  }
}
