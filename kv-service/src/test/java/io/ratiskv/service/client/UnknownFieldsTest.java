package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.CloseSession;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.security.ClientLimits;
import java.time.Duration;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests messages with unknown fields, as sent by a newer or a malicious client. */
class UnknownFieldsTest {
  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private final KvGrpcService service =
      new KvGrpcService(
          new ServerIdentity("c", "n1"),
          () -> raft.state().clusterEpoch(),
          committer,
          raft,
          raft.clock(),
          new OpenSessions(
              committer,
              raft,
              FleetLimits.of(ClientLimits.DEFAULT),
              new RequestMetrics(new PrometheusRegistry()),
              100,
              System::nanoTime),
          ScanTest.scans(committer, raft, 1),
          WatchTest.watches(committer, raft, 1),
          null);

  @BeforeEach
  void start() {
    committer.start(raft);
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
  }

  private void send(ClientMessage message) {
    var stream = service.connect(new FakeCall<>());
    stream.onNext(
        ClientMessage.newBuilder().setHello(Hello.newBuilder().setProtocolVersion(1)).build());
    stream.onNext(message);
  }

  private static UnknownFieldSet field(int number, UnknownFieldSet.Field.Builder content) {
    return UnknownFieldSet.newBuilder().addField(number, content.build()).build();
  }

  @Test
  void aRequestWithALargeUnknownFieldDoesNotBlockLaterRequests() throws Exception {
    ByteString large = ByteString.copyFrom(new byte[Limits.MAX_MESSAGE_BYTES - 100]);
    CloseSession padded =
        CloseSession.newBuilder()
            .setSession(9)
            .setUnknownFields(
                field(99, UnknownFieldSet.Field.newBuilder().addLengthDelimited(large)))
            .build();
    send(ClientMessage.newBuilder().setClose(padded).build());
    assertThat(raft.next().entry().getCommands(0).getClose())
        .isEqualTo(CloseSession.newBuilder().setSession(9).build());
  }

  @Test
  void anUnknownFieldThatLooksLikeAKnownOneDoesNotGetIntoTheLog() throws Exception {
    Fence fence = Fence.newBuilder().setSession(7).setSequence(1).setFirstUnanswered(1).build();
    Fence twice =
        fence.toBuilder()
            .setUnknownFields(
                field(
                    Fence.SEQUENCE_FIELD_NUMBER, UnknownFieldSet.Field.newBuilder().addFixed64(0)))
            .build();
    send(ClientMessage.newBuilder().setFence(twice).build());
    assertThat(raft.next().entry().getCommands(0).getFence()).isEqualTo(fence);
  }
}
