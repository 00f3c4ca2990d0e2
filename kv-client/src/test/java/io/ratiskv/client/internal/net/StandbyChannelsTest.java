package io.ratiskv.client.internal.net;

import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.CONNECTING;
import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.IDLE;
import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.READY;
import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.SHUTDOWN;
import static org.apache.ratis.thirdparty.io.grpc.ConnectivityState.TRANSIENT_FAILURE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.ratiskv.client.internal.net.StandbyChannels.Standby;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ConnectivityState;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StandbyChannelsTest {
  private static final Endpoint N1 = new Endpoint("h1", 1);
  private static final Endpoint N2 = new Endpoint("h2", 2);

  private final List<FakeChannel> opened = new ArrayList<>();
  private String context = "certificate";
  private final StandbyChannels standbys = new StandbyChannels(server -> open(), () -> context);

  @BeforeEach
  void connect() {
    standbys.keep(List.of(N1, N2), 0);
    assertThat(states()).containsExactly(CONNECTING, CONNECTING);
    opened.forEach(channel -> channel.become(READY));
  }

  @Test
  void aConnectionServesOneStreamAtATimeAndOnlyForTheLengthOfAnElection() {
    long end = StandbyChannels.REUSE_NANOS;
    Standby first = standbys.take(N1, 0);
    assertThat(standbys.take(N1, 0)).isNull();
    assertThat(standbys.giveBack(first, end - 1)).isTrue();

    Standby second = standbys.take(N1, end - 1);

    assertThat(second.channel).isSameAs(opened.get(0));
    assertThat(standbys.giveBack(second, end)).isFalse();
  }

  @Test
  void aConnectionThatServedInOneElectionServesThroughoutTheNext() {
    long later = 2 * StandbyChannels.REUSE_NANOS;
    assertThat(standbys.giveBack(standbys.take(N1, 0), 0)).isTrue();

    standbys.keep(List.of(N1, N2), later);

    assertThat(standbys.giveBack(standbys.take(N1, later), later)).isTrue();
  }

  @Test
  void aServerThatIsDownGetsOneAttemptPerUpdate() {
    opened.get(0).become(IDLE);
    standbys.keep(List.of(N1, N2), 0);

    opened.get(2).become(TRANSIENT_FAILURE);

    assertThat(states()).containsExactly(SHUTDOWN, READY, SHUTDOWN);
    assertThat(standbys.take(N1, 0)).isNull();
    standbys.keep(List.of(N1, N2), 0);
    assertThat(states()).containsExactly(SHUTDOWN, READY, SHUTDOWN, CONNECTING);
  }

  @Test
  void connectionsAreReplacedBeforeTheServerClosesThemAsIdle() {
    standbys.keep(List.of(N1, N2), StandbyChannels.MAX_AGE_NANOS / 2 - 1);
    assertThat(states()).containsExactly(READY, READY);

    standbys.keep(List.of(N1, N2), StandbyChannels.MAX_AGE_NANOS);

    assertThat(states()).containsExactly(SHUTDOWN, SHUTDOWN, CONNECTING, CONNECTING);
  }

  @Test
  void connectionsWithAFormerCertificateAreReplacedAndNeverUsed() {
    context = "renewed certificate";

    assertThat(standbys.take(N1, 0)).isNull();
    standbys.keep(List.of(N1, N2), 0);

    assertThat(states()).containsExactly(SHUTDOWN, SHUTDOWN, CONNECTING, CONNECTING);
  }

  @Test
  void aConnectionIsNotTakenBackOnceItIsReplacedOrUnwanted() {
    Standby taken = standbys.take(N1, 0);
    standbys.keep(List.of(N1, N2), 0);
    assertThat(standbys.giveBack(taken, 0)).isFalse();

    standbys.keep(List.of(), 0);

    assertThat(standbys.giveBack(taken, 0)).isFalse();
    assertThat(states()).containsExactly(READY, SHUTDOWN, SHUTDOWN);
  }

  /** The other transport keeps the network threads, whose end would close all connections. */
  @Test
  void aTransportClosesItsStandbyConnections() throws IOException {
    GrpcTransport other = new GrpcTransport(Channels.PLAIN);
    GrpcTransport transport = new GrpcTransport(new Channels(new TlsFiles(List.of(), null, null)));
    try (other;
        ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port.setSoTimeout(30_000);
      transport.standBy(List.of(new Endpoint("127.0.0.1", port.getLocalPort())));
      try (Socket accepted = port.accept()) {
        // Less than Netty's timeout for the handshake.
        accepted.setSoTimeout(8_000);
        assertThat(accepted.getInputStream().read()).isNotNegative();

        transport.close();

        assertThatCode(accepted.getInputStream()::readAllBytes).doesNotThrowAnyException();
      }
    } finally {
      transport.close();
    }
  }

  private ManagedChannel open() {
    FakeChannel channel = new FakeChannel();
    opened.add(channel);
    return channel;
  }

  private List<ConnectivityState> states() {
    return opened.stream().map(channel -> channel.state).toList();
  }

  private static final class FakeChannel extends ManagedChannel {
    ConnectivityState state = IDLE;
    private Runnable onChange = () -> {};

    void become(ConnectivityState next) {
      Runnable callback = onChange;
      onChange = () -> {};
      state = next;
      callback.run();
    }

    @Override
    public void notifyWhenStateChanged(ConnectivityState source, Runnable callback) {
      onChange = callback;
    }

    @Override
    public ConnectivityState getState(boolean requestConnection) {
      state = requestConnection && state == IDLE ? CONNECTING : state;
      return state;
    }

    @Override
    public ManagedChannel shutdownNow() {
      state = SHUTDOWN;
      return this;
    }

    @Override
    public ManagedChannel shutdown() {
      return shutdownNow();
    }

    @Override
    public boolean isShutdown() {
      return state == SHUTDOWN;
    }

    @Override
    public boolean isTerminated() {
      return isShutdown();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return isShutdown();
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
      throw new AssertionError("a standby connection has no calls");
    }

    @Override
    public String authority() {
      return "server";
    }
  }
}
