package io.ratiskv.service.client;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FakeRaft;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Session;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the sessions of many clients that share a principal, and that crash. */
class FleetSessionsTest {
  private final FakeRaft raft = new FakeRaft();
  private Committer committer;
  private OpenSessions sessions;
  private long now;
  private int nonce;

  private void start(FleetLimits limits) {
    raft.install(KvState.empty(0, FeatureLevel.NEWEST));
    PrometheusRegistry metrics = new PrometheusRegistry();
    committer =
        new Committer(ServiceLimits.DEFAULT, limits, raft, raft.clock(), raft, metrics, () -> 0);
    sessions =
        new OpenSessions(committer, raft, limits, new RequestMetrics(metrics), 10, () -> now);
    committer.start(raft);
  }

  @AfterEach
  void close() throws InterruptedException {
    committer.close(Duration.ofMillis(1));
  }

  private void open(String principal, int count) throws InterruptedException {
    ClientStream replies = new FakeClient().stream();
    for (int i = 0; i < count; i++) {
      byte[] bytes = ByteBuffer.allocate(Limits.NONCE_BYTES).putInt(nonce++).array();
      OpenSession.Builder open = OpenSession.newBuilder().setNonce(ByteString.copyFrom(bytes));
      Command command = Command.newBuilder().setPrincipal(principal).setOpen(open).build();
      assertThat(committer.offer(FakeClient.write(replies, command))).isNull();
    }
    applyAll();
  }

  private void applyAll() throws InterruptedException {
    while (committer.load().requests() > 0) {
      raft.apply(raft.next());
    }
  }

  private List<Long> sessionsAt(long seconds) throws InterruptedException {
    now = SECONDS.toNanos(seconds);
    sessions.check();
    applyAll();
    return raft.state().openSessions().stream().map(Session::id).sorted().toList();
  }

  @Test
  void tenThousandClientsOfOnePrincipalCanRestartAtOnceAndTheirSessionsStayBounded()
      throws Exception {
    start(FleetLimits.of(new ClientLimits(20_000, 10_000, 0)));

    for (int run = 1; run <= 4; run++) {
      open("client/fleet", 10_000);
      assertThat(raft.state().sessions()).isEqualTo(Math.min(run, 3) * 10_000);
    }
    open("client/other", 1);
    assertThat(raft.state().sessions()).isEqualTo(30_001);
  }

  @Test
  void onlyTheOldestSurplusSessionsOfAPrincipalExpireEarlyAndNeverAConnectedOne() throws Exception {
    start(new FleetLimits(3, 2));
    open("client/other", 1);
    open("client/fleet", 3);
    open("client/fleet", 2);
    ClientStream connected = sessions.stream(new FakeCall<>(), "client/fleet");
    connected.start();
    connected.uses(2);

    assertThat(sessionsAt(0)).hasSize(6);
    assertThat(sessionsAt(30)).hasSize(6);
    assertThat(sessionsAt(31)).containsExactly(1L, 2L, 5L, 6L);
    assertThat(sessionsAt(600)).hasSize(4);
    assertThat(sessionsAt(601)).containsExactly(2L);
  }

  @Test
  void anonymousClientsShareTheAllowanceOfTheCluster() throws Exception {
    start(new FleetLimits(3, 1));
    open("", 2);
    assertThat(sessionsAt(0)).hasSize(2);
    open("", 3);

    assertThat(sessionsAt(31)).containsExactly(3L, 4L, 5L);
  }

  @Test
  void lowSettingsShortenNoSession() throws Exception {
    start(FleetLimits.of(new ClientLimits(1, 1, 0)));
    open("client/fleet", 1_000);

    assertThat(sessionsAt(0)).hasSize(1_000);
    assertThat(sessionsAt(600)).hasSize(1_000);
  }
}
