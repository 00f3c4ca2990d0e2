package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.leader.ClientSettings;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Tests to which servers a client wants standby connections. Each test advances the time. */
class StandbyTest implements Connection.Owner {
  private static final Endpoint N1 = new Endpoint("h1", 1);
  private static final Endpoint N2 = new Endpoint("h2", 2);
  private static final Endpoint N3 = new Endpoint("h3", 3);

  private final ScriptedTransport transport = new ScriptedTransport();
  private LeaderConnection leader;
  private long now = System.nanoTime();

  @Test
  void afterAFailoverTheNewFollowersAreConnectedOnlyOnceTheOtherClientsHadTime() {
    start(N1, N2, N3);
    assertThat(transport.standbys()).containsExactly(N2, N3);
    closeConnection();

    reachLeader(N2);

    leader.prepareFailover(pause(9));
    assertThat(transport.standbys()).containsExactly(N2, N3);
    leader.prepareFailover(pause(11));
    assertThat(transport.standbys()).containsExactly(N1, N3);
  }

  @Test
  void aSilentLeaderClosesThemAllBecauseAFirewallMayHaveDroppedThemToo() {
    start(N1, N2, N3);
    leader.check(true, pause(2));
    assertThat(transport.standbys()).containsExactly(N2, N3);

    leader.check(true, pause(3));

    assertThat(transport.standbys()).isEmpty();
  }

  @Test
  void aClientWaitsASecondForAnElectionBeforeItAsksForARelay() {
    start(N1, N2, N3);
    var unused = transport.accept();
    closeConnection();
    long lost = now;

    for (Endpoint server = nextAttempt(); !server.isRelay(); server = nextAttempt()) {
      assertThat(now - lost).isLessThan(TimeUnit.SECONDS.toNanos(2));
      if (server.equals(N1)) {
        closeConnection();
      } else {
        ServerMessage redirect = Messages.welcome("c", "other", Messages.leader("id", "h1:1"));
        leader.received(leader.connection(), redirect, now);
      }
    }

    assertThat(now - lost).isGreaterThan(TimeUnit.SECONDS.toNanos(1));
  }

  @Test
  void aClientBehindALoadBalancerHasNone() {
    start(new Endpoint("balancer", 1));

    assertThat(transport.standbys()).isEmpty();
  }

  private void start(Endpoint... endpoints) {
    ClientSettings settings =
        new ClientSettings(List.of(endpoints), "", false, 1, 1, 1, Runnable::run, Tuning.DEFAULT);
    leader = new LeaderConnection(settings, transport, this, () -> {});
    reachLeader(N1);
    leader.prepareFailover(now);
  }

  private void reachLeader(Endpoint advertised) {
    leader.connectIfDue(pause(60));
    ServerMessage.Builder welcome =
        Messages.welcome("c", "id", Messages.leader("id", advertised.toString())).toBuilder();
    welcome.getWelcomeBuilder().addAllEndpoints(List.of("h1:1", "h2:2", "h3:3"));
    assertThat(leader.received(leader.connection(), welcome.build(), now)).isTrue();
  }

  private void closeConnection() {
    leader.closed(leader.connection(), new Failure(Failure.Kind.UNAVAILABLE, "reset"), now);
  }

  private Endpoint nextAttempt() {
    now = leader.connectAtOr(now + TimeUnit.MINUTES.toNanos(1));
    leader.connectIfDue(now);
    return transport.accept().endpoint();
  }

  private long pause(int seconds) {
    now += TimeUnit.SECONDS.toNanos(seconds);
    return now;
  }

  @Override
  public void received(Connection from, ServerMessage message, Runnable consumed) {}

  @Override
  public void closed(Connection which, Failure why) {}
}
