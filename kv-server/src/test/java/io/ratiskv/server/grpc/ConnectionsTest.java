package io.ratiskv.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.ratis.GrpcConnections;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Security;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.MetadataUtils;
import org.junit.jupiter.api.Test;

/** Tests that the connection limit counts only open connections, and closes excess ones. */
class ConnectionsTest {
  @Test
  void closingAConnectionThatWasNeverReadyDoesNotChangeTheCount() {
    ClientPort.Connections connections = new ClientPort.Connections(2);
    for (int i = 0; i < 10; i++) {
      connections.transportTerminated(null);
      connections.transportTerminated(Attributes.EMPTY);
    }
    Attributes first = connections.transportReady(Attributes.EMPTY);
    connections.transportReady(Attributes.EMPTY);
    assertFull(connections);

    connections.transportTerminated(first);
    connections.transportReady(Attributes.EMPTY);
    assertFull(connections);
  }

  private static void assertFull(ClientPort.Connections connections) {
    assertThatThrownBy(() -> connections.transportReady(Attributes.EMPTY))
        .hasMessageContaining("has 2 connections");
  }

  @Test
  void aConnectionOverTheLimitIsClosedImmediately() throws Exception {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    SecurityConfig two = new SecurityConfig(null, null, null, false, new ClientLimits(2, 1, 0));
    List<ManagedChannel> channels = new ArrayList<>();
    try (Security security = Security.open(two)) {
      Server server = ClientPort.open(anyPort, security).build().start();
      try {
        for (int i = 0; i < 3; i++) {
          channels.add(
              NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build());
        }
        assertThat(channels).map(ConnectionsTest::isRefused).containsExactly(false, false, true);
        channels.get(0).shutdownNow();
        await().until(() -> !isRefused(channels.get(2)));
      } finally {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow().awaitTermination();
      }
    }
  }

  @Test
  void asManyRelayedClientsAsTheLimitAllowsCanEachHaveTwoConnections() throws Exception {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    SecurityConfig two = new SecurityConfig(null, null, null, false, new ClientLimits(2, 1, 0));
    List<ManagedChannel> channels = new ArrayList<>();
    try (Security security = Security.open(two)) {
      Server server =
          ClientPort.open(anyPort, security)
              .addService(new AdminGrpc.AdminImplBase() {})
              .build()
              .start();
      try {
        for (int i = 0; i < 5; i++) {
          Metadata relayed = new Metadata();
          relayed.put(i % 2 == 0 ? Headers.RELAY : Headers.CALLER, "1");
          channels.add(
              NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                  .usePlaintext()
                  .intercept(MetadataUtils.newAttachHeadersInterceptor(relayed))
                  .build());
        }
        assertThat(channels)
            .map(ConnectionsTest::isRefused)
            .containsExactly(false, false, false, false, true);

        // The next call on another connection takes over the exemption.
        channels.get(0).shutdownNow();
        await().until(() -> !isRefused(channels.get(2)) && !isRefused(channels.get(4)));
      } finally {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow().awaitTermination();
      }
    }
  }

  /** Returns whether the server closes the connection; an accepted call gets UNIMPLEMENTED. */
  private static boolean isRefused(ManagedChannel channel) {
    try {
      channel.resetConnectBackoff();
      var _ = AdminGrpc.newBlockingStub(channel).getStatus(GetStatusRequest.getDefaultInstance());
      throw new AssertionError("there is no such service");
    } catch (StatusRuntimeException e) {
      return e.getStatus().getCode() != Status.Code.UNIMPLEMENTED;
    }
  }

  @Test
  void aConnectionWithoutAFileDescriptorIsClosedUntilAnotherReleasesOne() throws Exception {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    FileDescriptors.Quota quota = new FileDescriptors(1024).quota("the port");
    while (quota.tryAcquire()) {
      // Leaves no descriptor.
    }
    quota.release();
    NettyServerBuilder builder = NettyServerBuilder.forAddress(anyPort);
    GrpcConnections.limit(builder, quota);
    Server server = builder.build().start();
    List<ManagedChannel> channels = new ArrayList<>();
    try {
      for (int i = 0; i < 2; i++) {
        channels.add(
            NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build());
      }
      assertThat(channels).map(ConnectionsTest::isRefused).containsExactly(false, true);
      channels.get(0).shutdownNow();
      await().until(() -> !isRefused(channels.get(1)));
    } finally {
      channels.forEach(ManagedChannel::shutdownNow);
      server.shutdownNow().awaitTermination();
    }
  }
}
