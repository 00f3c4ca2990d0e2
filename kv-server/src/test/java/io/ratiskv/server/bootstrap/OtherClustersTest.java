package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.ListMembersRequest;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.server.FormerCluster;
import io.ratiskv.ratis.server.FormerCluster.Verdict;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.grpc.ClusterCheck;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.core.MemoryShare;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when server n2 of cluster "prod" trusts a leader n1, which is a stub. */
class OtherClustersTest {
  private static final long EPOCH = 7;

  @TempDir Path directory;

  private volatile String cluster = "prod";
  private volatile MemberList members = list(EPOCH, "n1", "n2");
  private volatile boolean hasQuorum = true;
  private volatile long dataBytes;
  private final AtomicInteger listings = new AtomicInteger();
  private Server leader;
  private ServerConfig config;
  private Security security;

  @BeforeEach
  void start() throws IOException {
    leader =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new AdminGrpc.AdminImplBase() {
                  @Override
                  public void getBootstrapState(
                      GetBootstrapStateRequest request, StreamObserver<BootstrapState> out) {
                    out.onNext(BootstrapState.newBuilder().setCluster(cluster).build());
                    out.onCompleted();
                  }

                  @Override
                  public void getStatus(
                      GetStatusRequest request, StreamObserver<ServerStatus> out) {
                    out.onNext(ServerStatus.newBuilder().setBytes(dataBytes).build());
                    out.onCompleted();
                  }

                  @Override
                  public void listMembers(
                      ListMembersRequest request, StreamObserver<MemberList> out) {
                    listings.incrementAndGet();
                    if (hasQuorum) {
                      out.onNext(members);
                      out.onCompleted();
                    } else {
                      out.onError(Status.ABORTED.asRuntimeException());
                    }
                  }
                })
            .intercept(new ClusterCheck(() -> new ClusterIdentity(cluster, 0)))
            .build()
            .start();
    Member n1 = Member.of("n1", "127.0.0.1:" + leader.getPort(), "127.0.0.1:1");
    Member n2 = Member.of("n2", "127.0.0.1:" + FreePorts.next(), "127.0.0.1:2");
    config =
        ServerConfig.builder("prod", "n2", List.of(n1, n2), directory).autoRejoin(true).build();
    security = Security.open(config.security());
  }

  @AfterEach
  void stop() {
    security.close();
    leader.shutdownNow();
  }

  @Test
  void aMembershipClaimNeedsALeaderWithAQuorumThatHasThisClusterNameAndListsThisServer() {
    await().until(() -> verify("prod") == Verdict.CONFIRMED);
    members = list(EPOCH, "n1", "n2-0123abcd");
    assertThat(verify("prod")).as("after a rejoin").isEqualTo(Verdict.CONFIRMED);

    members = list(EPOCH, "n1", "n2-2");
    assertThat(verify("prod")).as("after a manual rejoin").isEqualTo(Verdict.CONFIRMED);

    members = list(EPOCH, "n1", "n3");
    assertThat(verify("prod")).as("not a member").isEqualTo(Verdict.REFUTED);
    members = list(EPOCH + 1, "n1", "n2");
    assertThat(verify("prod")).as("not the sender's cluster").isEqualTo(Verdict.UNKNOWN);

    members = list(EPOCH, "n1", "n2");
    hasQuorum = false;
    assertThat(verify("prod")).as("no quorum").isEqualTo(Verdict.UNKNOWN);
    hasQuorum = true;
    cluster = "staging";
    assertThat(verify("staging")).as("another name").isEqualTo(Verdict.REFUTED);
  }

  @Test
  void aServerDoesNotJoinOrRejoinAClusterWithAnotherName() {
    cluster = "staging";
    assertThatThrownBy(() -> Rejoin.asked(config, security, Duration.ZERO).makeRoom("n4"))
        .hasMessageContaining("no leader");
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aServerDoesNotRejoinWithAHeapThatIsSmallerThanTheData() throws IOException {
    Rejoin rejoin = Rejoin.asked(config, security, Duration.ofSeconds(30));
    dataBytes = MemoryShare.HEAP_BYTES + 1;
    assertThatThrownBy(() -> rejoin.makeRoom("n4")).hasMessageContaining("needs a heap of");
    assertThat(directory).isEmptyDirectory();

    dataBytes = MemoryShare.HEAP_BYTES;
    assertThat(rejoin.makeRoom("n4")).isEmpty();
    assertThat(directory).isNotEmptyDirectory();
  }

  @Test
  void aServerDoesNotJoinWithAHeapThatIsSmallerThanTheData() throws IOException {
    ServerConfig joining =
        ServerConfig.builder("prod", "n2", config.members(), directory).joins(true).build();
    members = list(EPOCH, "n1");
    dataBytes = MemoryShare.HEAP_BYTES + 1;
    try (DataDirectory data = DataDirectory.open(directory, new ServerIdentity("prod", "n2"))) {
      assertThatThrownBy(() -> FirstStart.run(joining, data, security, status -> {}))
          .hasMessageContaining("needs a heap of");
      assertThat(data.incarnation().isMember()).isFalse();
    }
  }

  @Test
  void anEmptyServerDoesNotJoinUnderARandomIdOfItsRetiredName() throws IOException {
    members = list(EPOCH, "n1", "n2-89ef4567").toBuilder().addRetired("n2").build();
    ServerConfig joining =
        ServerConfig.builder("prod", "n2", config.as("n2-0123abcd").members(), directory)
            .joins(true)
            .build();
    try (DataDirectory data =
        DataDirectory.open(directory, new ServerIdentity("prod", "n2-0123abcd"))) {
      assertThatThrownBy(() -> FirstStart.run(joining, data, security, status -> {}))
          .hasMessageContaining("was a member of the cluster before");
    }
  }

  @Test
  void anEmptyServerOfARestoredClusterDoesNotJoinWhileItsListedIdIsAMember() throws IOException {
    // A restore keeps the ids of the servers setting, and retires none.
    members = list(EPOCH, "n1", "n2-2");
    ServerConfig joining =
        ServerConfig.builder("prod", "n2", config.as("n2-2").members(), directory)
            .joins(true)
            .build();
    try (DataDirectory data = DataDirectory.open(directory, ServersSetting.identity(joining))) {
      assertThatThrownBy(() -> FirstStart.run(joining, data, security, status -> {}))
          .isInstanceOf(MemberDataLostException.class)
          .hasMessageContaining("n2-2 is already a member");
    }
  }

  @Test
  void aListedMemberThatStillCatchesUpDoesNotKeepAskingTheLeader() throws IOException {
    AtomicInteger checks = new AtomicInteger();
    AtomicInteger listingsOfJoin = new AtomicInteger();

    Rejoin.automatic(config, security, status -> {})
        .join(
            config.self(),
            ServerStatus::getDefaultInstance,
            () -> false,
            () -> {
              listingsOfJoin.compareAndSet(0, listings.get());
              return checks.incrementAndGet() > 3;
            });

    assertThat(listings.get()).isPositive().isEqualTo(listingsOfJoin.get());
  }

  @Test
  void aRejoinEndsOnceTheChangeIsAppliedEvenIfTheLeaderIsGone() throws IOException {
    hasQuorum = false;

    Rejoin.asked(config, security, Duration.ZERO)
        .join(
            config.self(), ServerStatus::getDefaultInstance, () -> false, () -> listings.get() > 0);

    assertThat(listings.get()).isPositive();
  }

  @Test
  void aRejoinUnderAnotherNameThanTheMembersIsToldThatName() {
    members =
        list(EPOCH, "n1").toBuilder()
            .addMembers(
                ClusterMember.newBuilder()
                    .setServer("kv-3-3fa94c21")
                    .setEndpoint(config.self().client().toString())
                    .setRaftEndpoint(config.self().raft().toString()))
            .build();

    assertThatThrownBy(Rejoin.asked(config, security, Duration.ofSeconds(30))::nextId)
        .isInstanceOf(MemberDataLostException.class)
        .hasMessageContaining("If this server is kv-3, set id");
  }

  @Test
  void aListedMemberThatNeverReceivesTheChangeGivesUp() {
    Rejoin rejoin = Rejoin.asked(config, security, Duration.ZERO);

    assertThatThrownBy(() ->
            rejoin.join(config.self(), ServerStatus::getDefaultInstance, () -> false, () -> false))
        .isInstanceOf(MemberDataLostException.class)
        .hasMessage("n2 cannot rejoin: it has not received the change that adds it");
  }

  @Test
  void aServerDoesNotFollowARedirectToAnotherClusterWithTheSameName() throws IOException {
    ServerStatus redirect =
        ServerStatus.newBuilder()
            .setEpoch(EPOCH + 1)
            .setLeaderEndpoint("127.0.0.1:" + leader.getPort())
            .build();
    Server follower =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new AdminGrpc.AdminImplBase() {
                  @Override
                  public void getStatus(
                      GetStatusRequest request, StreamObserver<ServerStatus> out) {
                    out.onNext(redirect);
                    out.onCompleted();
                  }
                })
            .build()
            .start();
    try {
      Member n3 = Member.of("n3", "127.0.0.1:" + follower.getPort(), "127.0.0.1:3");
      ServerConfig redirected =
          ServerConfig.builder("prod", "n2", List.of(config.self(), n3), directory).build();
      PeerAdminClient peers = new PeerAdminClient(null);

      members = list(EPOCH + 1, "n1", "n2", "n3");
      await().until(() -> peers.awaitLeader(redirected, Duration.ZERO, status -> {}).isPresent());

      members = list(EPOCH, "n1", "n2", "n3");
      assertThat(peers.awaitLeader(redirected, Duration.ZERO, status -> {})).isEmpty();
    } finally {
      follower.shutdownNow();
    }
  }

  @Test
  void onlyTheClusterOfItsOwnEpochCanDeclareAServersDataStale() throws IOException {
    ServerConfig alone =
        ServerConfig.builder("prod", "n2", List.of(config.self()), directory).build();
    Rejoin rejoin = Rejoin.automatic(config, security, status -> {});
    try (DataDirectory data = DataDirectory.open(directory, new ServerIdentity("prod", "n2"))) {
      FirstStart.run(alone, data, security, status -> {});
      long epoch = data.incarnation().epoch();
      members = list(epoch, "n1", "n2-0123abcd");
      await()
          .untilAsserted(
              () -> assertThatThrownBy(() -> rejoin.check(data)).hasMessageContaining("is stale"));

      members = list(epoch + 1, "n1", "n2-0123abcd");
      assertThatCode(() -> rejoin.check(data)).doesNotThrowAnyException();
    }
  }

  @Test
  void aClaimFromAServerWithoutAClientAddressIsRefuted() {
    Peer sender = new Peer("n1", "", "127.0.0.1:1");
    FormerCluster claim = new FormerCluster("n1", List.of(sender), new UUID(1, 2));

    assertThat(new ClaimCheck(config, new PeerAdminClient(null)).verify(claim))
        .isEqualTo(Verdict.REFUTED);
  }

  private Verdict verify(String sendersCluster) {
    return new ClaimCheck(config, new PeerAdminClient(null))
        .verify(
            new FormerCluster(
                "n1",
                RatisMapping.peers(config.members()),
                Incarnation.raftGroup(sendersCluster, EPOCH).getUuid()));
  }

  private static MemberList list(long epoch, String... ids) {
    MemberList.Builder list = MemberList.newBuilder().setEpoch(epoch);
    for (String id : ids) {
      list.addMembers(ClusterMember.newBuilder().setServer(id));
    }
    return list.build();
  }
}
