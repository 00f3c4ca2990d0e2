package io.ratiskv.cli.diagnose;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.protocol.v1.AdminGrpc;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.GetStatusRequest;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.protocol.v1.Welcome;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands against a leader that is too old for them. */
class OlderServerTest {
  private Server server;
  private String endpoint;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new OldAdmin())
            .addService(new OldKv())
            .build()
            .start();
    endpoint = "127.0.0.1:" + server.getPort();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"clients", "top", "leases"})
  void theOperatorIsToldToUpgrade(String command) {
    Run run = Run.kv(command, "--endpoints", endpoint);

    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("too old for the command; upgrade all servers");
  }

  @Test
  void aCommandThatReadsDataIsRefusedToo() {
    Run run = Run.kv("du", "--endpoints", endpoint);

    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains("runs a release before 0.11.0");
  }

  private static final class OldAdmin extends AdminGrpc.AdminImplBase {
    @Override
    public void getStatus(GetStatusRequest request, StreamObserver<ServerStatus> out) {
      out.onNext(ServerStatus.newBuilder().setRole(ServerStatus.Role.LEADER).build());
      out.onCompleted();
    }
  }

  private final class OldKv extends KvGrpc.KvImplBase {
    @Override
    public StreamObserver<ClientMessage> connect(StreamObserver<ServerMessage> out) {
      Welcome.Builder welcome =
          Welcome.newBuilder()
              .setProtocolVersion(1)
              .setServer("n1")
              .setEpoch(1)
              .setLeader(Leader.newBuilder().setServer("n1").setEndpoint(endpoint).setTerm(1));
      return new StreamObserver<>() {
        @Override
        public void onNext(ClientMessage message) {
          if (message.hasHello()) {
            out.onNext(ServerMessage.newBuilder().setWelcome(welcome).build());
          }
        }

        @Override
        public void onError(Throwable cause) {}

        @Override
        public void onCompleted() {
          out.onCompleted();
        }
      };
    }
  }
}
