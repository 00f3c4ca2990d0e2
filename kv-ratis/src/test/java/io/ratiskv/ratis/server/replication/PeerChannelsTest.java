package io.ratiskv.ratis.server.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.ServerNames;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.RaftServers;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.transport.PeerRpcType;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc.RaftServerProtocolServiceStub;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpcWithProxy;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.NameResolverRegistry;
import org.apache.ratis.thirdparty.io.grpc.internal.DnsNameResolverProvider;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeerChannelsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** gRPC's default resolver throws an exception for a host name with an underscore. */
  @Test
  void aPeerMayHaveAnUnderscoreInItsHostName() {
    ManagedChannel channel = channel(PeerChannels.target("kv_1:7101"));
    assertThat(channel.authority()).isEqualTo("kv_1:7101");
    channel.shutdownNow();
  }

  @Test
  void otherUsersOfRatisKeepTheDefaultResolver() {
    assertThat(PeerChannels.target("h:1")).isEqualTo("ratiskv-peer:///h:1");

    NameResolverRegistry registry = NameResolverRegistry.getDefaultRegistry();
    assertThat(registry.asFactory().getDefaultScheme()).isEqualTo("dns");
    assertThat(registry.getProviderForScheme("dns")).isInstanceOf(DnsNameResolverProvider.class);
  }

  @Test
  @SuppressWarnings("try") // The connections only have to be open.
  void onlyCallsToPeersAreIntercepted() throws IOException {
    PeerLink link = new PeerLink(System::nanoTime);
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout((int) TIMEOUT.toMillis());
      String address = "127.0.0.1:" + server.getLocalPort();
      for (String target : new String[] {address, ServerNames.target(address)}) {
        ManagedChannel other = call(target, link);
        try (Socket connection = server.accept()) {
          assertThat(link.unacknowledgedBytes()).isZero();
        } finally {
          other.shutdownNow();
        }
      }

      ManagedChannel peer = call(PeerChannels.target(address), link);
      try (Socket connection = server.accept()) {
        await().atMost(TIMEOUT).until(() -> link.unacknowledgedBytes() > 0);
      } finally {
        peer.shutdownNow();
      }
    }
  }

  @Test
  @Slow
  void theReplicationStreamsOfALeaderAreIntercepted(@TempDir Path directory) throws IOException {
    try (RaftServers servers = RaftServers.start(directory, 3, true, settings -> {})) {
      RaftServer leader = servers.awaitLeader(TIMEOUT);
      RaftPeerId follower =
          servers.running().stream()
              .map(RaftServer::getId)
              .filter(id -> !id.equals(leader.getId()))
              .findAny()
              .orElseThrow();
      PeerLink link = PeerRpcType.ports(leader).links.to(follower);

      // A link knows only the streams that the interceptor reports.
      await().atMost(TIMEOUT).until(() -> !link.reconnecting().isEmpty());
    }
  }

  /**
   * A new channel buffers its first call. Its own interceptor is absent if the name has no address,
   * as an invalid name has without a lookup.
   */
  @Slow
  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "invalid..name"})
  void theSenderOfASnapshotAndItsListenerLearnThatANewChannelHasFailed(
      String host, @TempDir Path directory) throws IOException {
    try (RaftServers servers = RaftServers.start(directory, 3, true, settings -> {})) {
      var transport = (RaftServerRpcWithProxy<?, ?>) servers.awaitLeader(TIMEOUT).getServerRpc();
      RaftPeer stopped =
          RaftPeer.newBuilder().setId("stopped").setAddress(host + ":" + FreePorts.next()).build();
      transport.addRaftPeers(List.of(stopped));
      Object client = transport.getProxies().getProxy(stopped.getId());
      CompletableFuture<Throwable> closed = new CompletableFuture<>();
      StreamObserver<InstallSnapshotRequestProto> stream =
          ((RaftServerProtocolServiceStub) RatisInternals.get(client, "asyncStub"))
              .installSnapshot(
                  new StreamObserver<>() {
                    @Override
                    public void onNext(InstallSnapshotReplyProto reply) {}

                    @Override
                    public void onError(Throwable failure) {
                      closed.complete(failure);
                    }

                    @Override
                    public void onCompleted() {}
                  });

      // Ratis would wait for its timeout if it could send more than the window.
      assertThatThrownBy(
              () -> {
                for (int i = 0; i <= RaftSettings.SNAPSHOT_WINDOW; i++) {
                  stream.onNext(InstallSnapshotRequestProto.getDefaultInstance());
                }
              })
          .hasMessageContaining("the snapshot transfer has ended");
      assertThat(closed).succeedsWithin(TIMEOUT).asString().contains("UNAVAILABLE");
    }
  }

  /** Starts a call as a log appender does. */
  private static ManagedChannel call(String target, PeerLink link) {
    ManagedChannel channel = channel(target);
    RequestVoteRequestProto request = RequestVoteRequestProto.newBuilder().setPreVote(true).build();
    Context.current()
        .withValue(ReplicationCalls.LINK, link)
        .run(() -> {
          var _ = RaftServerProtocolServiceGrpc.newFutureStub(channel).requestVote(request);
        });
    return channel;
  }

  private static ManagedChannel channel(String target) {
    return NettyChannelBuilder.forTarget(target)
        .proxyDetector(address -> null)
        .usePlaintext()
        .build();
  }
}
