package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.service.security.AccessRules;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Test;

class AnnouncementsTest {
  private static final Principal ALICE = new Principal(Role.CLIENT, "alice");

  private final FakeRaft raft = new FakeRaft();
  private final Committer committer = raft.committer();
  private final Quotas oneStream = new Quotas(new ClientLimits(10, 1, 0), System::nanoTime);
  private final FakeCall<ServerMessage> subscriber = new FakeCall<>();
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
              1,
              System::nanoTime),
          ScanTest.scans(committer, raft, 1),
          WatchTest.watches(committer, raft, 1),
          null);

  @Test
  void eachNewLeaderIsAnnouncedOnceAndOnlyToTheClientsThatAsked() {
    FakeCall<ServerMessage> other = new FakeCall<>();
    greet(subscriber, true);
    greet(other, false);

    service.announceLeader();
    raft.loseLeadership();
    service.announceLeader();
    service.announceLeader();

    assertThat(subscriber.sent())
        .allMatch(message -> message.getWelcome().getAnnouncesLeaders())
        .extracting(message -> message.getWelcome().getLeader().getServer())
        .containsExactly("n1", "n2");
    assertThat(other.sent()).hasSize(1);
  }

  @Test
  void aSubscriberDoesNotCountAsAClientAndCannotSendRequests() {
    StreamObserver<ClientMessage> requests = greet(subscriber, true);
    assertThat(oneStream.begin(ALICE)).isNotNull();

    requests.onNext(ClientMessage.newBuilder().setRead(Read.getDefaultInstance()).build());

    assertThat(subscriber.failure()).hasMessageContaining("carries no requests");
  }

  private StreamObserver<ClientMessage> greet(FakeCall<ServerMessage> call, boolean subscribes) {
    StreamObserver<ClientMessage> requests =
        service.connect(
            new Authorizer(
                ALICE,
                () -> AccessRules.OPEN,
                raft,
                oneStream,
                Quotas.Kind.ORDINARY,
                Client.UNLISTED),
            call);
    Hello.Builder hello =
        Hello.newBuilder().setProtocolVersion(1).setWantsAnnouncements(subscribes);
    requests.onNext(ClientMessage.newBuilder().setHello(hello).build());
    return requests;
  }
}
