package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.protocol.v1.GetBootstrapStateRequest;
import io.ratiskv.ratis.ConnectionFailures;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.SocketAddress;
import java.net.URI;
import java.util.List;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;

class PeerAdminClientTest {
  private final PeerAdminClient client = new PeerAdminClient(null);

  private String failure(String endpoint) {
    return ConnectionFailures.reason(
        catchThrowableOfType(StatusRuntimeException.class, () -> client.bootstrapState(endpoint)));
  }

  @Test
  void aFailureNamesTheHostThatCannotBeResolved() {
    assertThat(failure("no_such_host.invalid:7001"))
        .isEqualTo("cannot resolve the host name no_such_host.invalid");
  }

  @Test
  void aFailureNamesThePortThatRefusedTheConnection() {
    int port = FreePorts.next();
    assertThat(failure("127.0.0.1:" + port)).contains("Connection refused", ":" + port);
  }

  @Test
  void aFailureReportsTheServersErrorMessage() throws IOException {
    Server server = server(Status.PERMISSION_DENIED.withDescription("client/a may not call this"));
    assertThat(failure("127.0.0.1:" + server.getPort())).isEqualTo("client/a may not call this");
    server.shutdownNow();
  }

  /** The JVM's default proxy is meant for web traffic, not for connections between servers. */
  @Test
  void serversDoNotUseAProxy() throws IOException {
    Server server = server(Status.OK);
    ProxySelector before = ProxySelector.getDefault();
    ProxySelector.setDefault(
        new ProxySelector() {
          @Override
          public List<Proxy> select(URI uri) {
            return List.of(
                new Proxy(
                    Proxy.Type.HTTP, new InetSocketAddress(InetAddress.getLoopbackAddress(), 1)));
          }

          @Override
          public void connectFailed(URI uri, SocketAddress address, IOException failure) {}
        });
    try {
      assertThat(client.bootstrapState("127.0.0.1:" + server.getPort()).getServer())
          .isEqualTo("n1");
    } finally {
      ProxySelector.setDefault(before);
      server.shutdownNow();
    }
  }

  private static Server server(Status status) throws IOException {
    return NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
        .addService(
            new AdminGrpc.AdminImplBase() {
              @Override
              public void getBootstrapState(
                  GetBootstrapStateRequest request, StreamObserver<BootstrapState> out) {
                if (status.isOk()) {
                  out.onNext(BootstrapState.newBuilder().setCluster("c").setServer("n1").build());
                  out.onCompleted();
                } else {
                  out.onError(status.asRuntimeException());
                }
              }
            })
        .build()
        .start();
  }
}
