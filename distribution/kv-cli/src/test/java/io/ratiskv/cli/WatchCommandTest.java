package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.protocol.v1.Change;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.protocol.v1.Welcome;
import java.io.IOException;
import java.util.Map;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.InsecureServerCredentials;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests {@code kv watch} against a fake server that sends a few changes and then an error. */
class WatchCommandTest {
  private Server server;

  @BeforeEach
  void start() throws IOException {
    server =
        Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
            .addService(new Leader())
            .build()
            .start();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  private Run watch(String... arguments) {
    return Run.kv(
        Map.of(Endpoints.VARIABLE, "127.0.0.1:" + server.getPort()), new byte[0], arguments);
  }

  @Test
  void watchPrintsTheStateAndThenEachChange() {
    Run run = watch("watch", "a/");
    assertThat(run.out()).isEqualTo("a/1\tone\na/2\ttwo\na/1\na/2\tthree\n");
    assertThat(run.err()).contains("DENIED");
    assertThat(run.exitCode()).isEqualTo(3);
  }

  @Test
  void jsonLinesOfAWatchHaveNoValueIfTheKeyWasDeleted() {
    assertThat(watch("watch", "a/", "--json").out())
        .contains("{\"key\":\"a/1\",\"version\":1,\"value\":\"one\"}\n")
        .contains("{\"key\":\"a/1\",\"version\":3}\n")
        .endsWith("{\"key\":\"a/2\",\"version\":4,\"value\":\"three\"}\n");
  }

  @Test
  void jsonLinesOfAWatchIncludeThePreviousValueOnRequest() {
    assertThat(watch("watch", "a/", "--json", "--previous").out())
        .contains("{\"key\":\"a/1\",\"version\":1,\"value\":\"one\"}\n")
        .contains(
            "{\"key\":\"a/1\",\"version\":3,\"previousVersion\":1,\"previousValue\":\"one\"}\n");
  }

  @Test
  void onlyJsonOutputDistinguishesAnExpiredKeyFromADeletedKey() {
    assertThat(watch("watch", "--from", "a/", "--to", "a/9", "--json").out())
        .contains("{\"key\":\"a/1\",\"version\":3,\"expired\":true}\n");
    assertThat(watch("watch", "--from", "a/", "--to", "a/9").out()).contains("\na/1\n");
  }

  @Test
  void aLineBreakInAValueOrATabInAKeyDoesNotLookLikeAnotherChange() {
    Run run = watch("watch", "--from", "a/", "--to", "a/8");
    assertThat(run.out()).endsWith("a/2\tthree\na/3\tx\ty\\z\\x0d\\x0aa/2\na/\\x094\n");
    assertThat(run.err()).containsOnlyOnce("--json");
    assertThat(watch("watch", "--from", "a/", "--to", "a/8", "--json").out())
        .doesNotContain("\\x0");
  }

  private static final class Leader extends KvGrpc.KvImplBase {
    /** Announces itself as the leader, and ignores all further messages. */
    @Override
    public StreamObserver<ClientMessage> connect(StreamObserver<ServerMessage> out) {
      Welcome.Builder welcome = Welcome.newBuilder().setProtocolVersion(1).setServer("n1");
      welcome.setAcceptsScanOrder(true).getLeaderBuilder().setServer("n1");
      out.onNext(ServerMessage.newBuilder().setWelcome(welcome).build());
      return new StreamObserver<>() {
        @Override
        public void onNext(ClientMessage message) {}

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {
          out.onCompleted();
        }
      };
    }

    @Override
    public StreamObserver<WatchRequest> pacedWatch(StreamObserver<WatchReply> out) {
      return new StreamObserver<>() {
        private boolean hasStarted;

        @Override
        public void onNext(WatchRequest request) {
          if (!hasStarted) {
            hasStarted = true;
            serve(request, out);
          }
        }

        @Override
        public void onError(Throwable failure) {}

        @Override
        public void onCompleted() {}
      };
    }

    private static void serve(WatchRequest request, StreamObserver<WatchReply> out) {
      assertThat(request.getFrom().toStringUtf8()).isEqualTo("a/");
      WatchReply.Builder state = WatchReply.newBuilder().setIsState(true).setVersion(2);
      state.addStateBuilder().setKey(bytes("a/1")).setValue(bytes("one")).setVersion(1);
      state.addStateBuilder().setKey(bytes("a/2")).setValue(bytes("two")).setVersion(2);
      out.onNext(state.build());
      WatchReply.Builder changes = WatchReply.newBuilder().setVersion(4);
      Change.Builder deletion = changes.addChangesBuilder();
      deletion.setKey(bytes("a/1")).setDeleted(true).setVersion(3);
      deletion.setExpired(request.getEnd().equals(bytes("a/9")));
      if (request.getWithPrevious()) {
        deletion.setPreviousVersion(1).setPreviousValue(bytes("one"));
      }
      changes.addChangesBuilder().setKey(bytes("a/2")).setValue(bytes("three")).setVersion(4);
      if (request.getEnd().equals(bytes("a/8"))) {
        changes
            .addChangesBuilder()
            .setKey(bytes("a/3"))
            .setValue(bytes("x\ty\\z\r\na/2"))
            .setVersion(4);
        changes.addChangesBuilder().setKey(bytes("a/\t4")).setDeleted(true).setVersion(4);
      }
      out.onNext(changes.build());
      out.onNext(
          WatchReply.newBuilder().setRefusal(Refusal.newBuilder().setCode(Code.DENIED)).build());
      out.onCompleted();
    }

    private static ByteString bytes(String text) {
      return ByteString.copyFromUtf8(text);
    }
  }
}
