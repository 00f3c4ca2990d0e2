package io.ratiskv.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.GetStatusRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServerNamesTest {
  /** The servers to which calls were seen. */
  private static final Set<String> SEEN = ConcurrentHashMap.newKeySet();

  @BeforeAll
  static void findThoseOfRatis() {
    ServerNames.findThoseOfRatis(
        new ClientInterceptor() {
          @Override
          public <Q, A> ClientCall<Q, A> interceptCall(
              MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
            SEEN.add(next.authority());
            return next.newCall(method, options);
          }
        });
  }

  @Test
  void aHostNameMayHaveAnUnderscore() {
    assertThat(ServerNames.target("kv_1:7001")).isEqualTo("ratiskv:///kv_1:7001");
  }

  /** The resolver of gRPC throws an exception. */
  @Test
  void ratisConnectsToServersWhoseNamesHaveAnUnderscore() {
    ManagedChannel channel = NettyChannelBuilder.forTarget("kv_1:7101").usePlaintext().build();
    assertThat(channel.authority()).isEqualTo("kv_1:7101");
    channel.shutdownNow();
  }

  @Test
  void theCallsOfRatisAreSeenAndNoOthers() throws IOException {
    assertThat(SEEN).isEmpty();
    try (ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      String endpoint = "localhost:" + server.getLocalPort();
      call(ServerNames.target(endpoint), server);
      assertThat(SEEN).isEmpty();
      call(endpoint, server);
      assertThat(SEEN).containsExactly(endpoint);
    }
  }

  /** Begins a call, and waits for its connection. */
  private static void call(String target, ServerSocket server) throws IOException {
    ManagedChannel channel = NettyChannelBuilder.forTarget(target).usePlaintext().build();
    var unused = AdminGrpc.newFutureStub(channel).getStatus(GetStatusRequest.getDefaultInstance());
    server.setSoTimeout(20_000);
    server.accept().close();
    channel.shutdownNow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "host", "host:", ":1", "host:port", "host:123456"})
  void anEndpointWithoutAHostOrAPortIsRefused(String endpoint) {
    assertThatThrownBy(() -> ServerNames.target(endpoint))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessage("not host:port: " + endpoint);
  }

  @Test
  void anAddressInBracketsIsFoundWithItsPort() throws IOException {
    assertThat(HostNames.addresses("[::1]:7001"))
        .singleElement()
        .extracting(InetSocketAddress::getPort)
        .isEqualTo(7001);
  }

  @Test
  void anUnknownHostIsNamed() {
    assertThatThrownBy(() -> HostNames.addresses("no_host.invalid:1"))
        .hasMessage("cannot resolve the host name no_host.invalid");
  }
}
