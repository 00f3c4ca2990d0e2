package io.ratiskv.ratis.server.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PeerLinkTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  private long nanos;
  private final PeerLink link = new PeerLink(() -> nanos);
  private final PeerLink.Stream entries = open();
  private final PeerLink.Stream heartbeats = open();

  private PeerLink.Stream open() {
    PeerLink.Stream stream =
        new PeerLink.Stream() {
          @Override
          public void cancel() {}
        };
    link.opened(stream);
    return stream;
  }

  private boolean isDeadAfter(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    return link.isDead(TIMEOUT);
  }

  @Test
  void heartbeatResponsesDoNotHideADeadEntryConnection() {
    link.pinged();
    link.sent(heartbeats, 0);
    assertThat(isDeadAfter(900)).isFalse();
    link.acknowledged(heartbeats);

    assertThat(isDeadAfter(200)).isTrue();
  }

  @Test
  void pingResponsesDoNotHideADeadHeartbeatConnection() {
    link.sent(heartbeats, 0);
    link.closed(heartbeats);
    link.pingAnswered(link.pinged());

    assertThat(isDeadAfter(2900)).as("the peer may be busy").isFalse();
    assertThat(isDeadAfter(200)).isTrue();
    link.replicationStopped();
    assertThat(isDeadAfter(0)).isFalse();
  }

  @Test
  void aFollowerWithAHungDiskKeepsItsConnectionButDoesNotCountAsFast() {
    link.sent(entries, 100);
    for (int i = 0; i < 60; i++) {
      link.pingAnswered(link.pinged());
      assertThat(isDeadAfter(500)).isFalse();
    }

    assertThat(link.writeNanos()).isEqualTo(TimeUnit.SECONDS.toNanos(30));
  }

  @Test
  void aPingMayWaitBehindLargeMessagesForAsLongAsTheyAreAcknowledged() {
    for (int i = 0; i < 10; i++) {
      link.sent(entries, 1 << 20);
    }
    for (int i = 0; i < 9; i++) {
      link.pinged();
      assertThat(isDeadAfter(10_000)).isFalse();
      link.acknowledged(entries);
    }

    assertThat(link.unacknowledgedBytes()).isEqualTo(1 << 20);
    link.pinged();
    assertThat(isDeadAfter(18_000)).isTrue();
  }

  @Test
  void afterARejectionNoEntriesAreSentUntilThoseInFlightHaveAResponse() {
    confirmPosition();
    link.sent(entries, 100);
    link.sent(entries, 100);
    link.sent(entries, 100);
    assertThat(link.isFull(301)).isFalse();
    assertThat(link.isFull(300)).isTrue();

    link.rejected(entries);
    link.acknowledged(entries);
    assertThat(link.isFull(1000)).isTrue();
    link.rejected(entries);

    assertThat(link.isFull(1000)).isFalse();
    assertThat(link.isProbing()).isTrue();
  }

  @Test
  void onlyAcceptedEntriesEndProbingBecauseAHeartbeatMayNotNameAPosition() {
    link.sent(heartbeats, 0);
    link.acknowledged(heartbeats);
    assertThat(link.isProbing()).isTrue();

    confirmPosition();
  }

  @Test
  void aProbeOnABrokenOrAbandonedStreamDoesNotBlockTheNextOne() {
    confirmPosition();
    link.sent(entries, 100);
    link.closed(entries);
    assertThat(link.isProbing()).isTrue();
    assertThat(link.isFull(1000)).isFalse();

    link.sent(open(), 100);
    assertThat(link.isFull(1000)).isTrue();
    open();
    assertThat(link.isFull(1000)).isFalse();
  }

  private void confirmPosition() {
    link.sent(entries, 100);
    link.acknowledged(entries);
    assertThat(link.isProbing()).isFalse();
  }

  @Test
  void aLargeMessageDoesNotDelayTheReconnectIfHeartbeatsFailToo() {
    link.sent(entries, 4 << 20);
    link.sent(heartbeats, 0);
    link.pinged();

    assertThat(isDeadAfter(1100)).isTrue();
  }

  @Test
  void newConnectionsGetMoreTimeUpToALimitUntilThePeerResponds() {
    for (int seconds : new int[] {2, 3, 3, 3}) {
      assertThat(link.reconnecting()).containsExactlyInAnyOrder(entries, heartbeats);
      link.pinged();
      assertThat(isDeadAfter(seconds * 1000L)).isFalse();
      assertThat(isDeadAfter(1)).isTrue();
    }

    assertThat(link.pingAnswered(link.pinged())).isTrue();
    link.pinged();
    assertThat(isDeadAfter(1001)).isTrue();
  }

  @Test
  void theRoundTripTimeIgnoresSlowResponsesButFollowsALastingChange() {
    ping(1);
    ping(500);
    assertThat(link.roundTripNanos()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(1));

    for (int i = 0; i < 120; i++) {
      ping(80);
    }
    assertThat(link.roundTripNanos()).isEqualTo(TimeUnit.MILLISECONDS.toNanos(80));
  }

  private void ping(long millis) {
    long sent = link.pinged();
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    link.pingAnswered(sent);
  }
}
