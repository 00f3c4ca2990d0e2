package io.ratiskv.client.internal.net;

import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.channel.EventLoop;

/**
 * Closes an idle side connection that no longer reaches the leader. Behind a load balancer, it may
 * pass through a different follower than the session does, so the session cannot detect that this
 * follower hangs or is partitioned. Used only by the connection's network thread.
 */
final class RelayCheck extends ClientCall.Listener<ServerMessage> {
  private static final long PERIOD_MILLIS = 250;

  /** The same timing as for the session: ping after one idle second, then wait two seconds. */
  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final ClientMessage HELLO =
      ClientMessage.newBuilder().setHello(Hello.newBuilder().setProtocolVersion(1)).build();

  private final Endpoint endpoint;
  private final ManagedChannel channel;
  private final EventLoop loop;
  private final BooleanSupplier isUsed;

  /** When data last arrived, or the ping was sent. */
  private long activeNanos;

  private boolean isScheduled;
  private boolean isPinging;

  /**
   * Creates the check for one connection.
   *
   * @param isUsed whether the connection has calls
   */
  RelayCheck(Endpoint endpoint, ManagedChannel channel, EventLoop loop, BooleanSupplier isUsed) {
    this.endpoint = endpoint;
    this.channel = channel;
    this.loop = loop;
    this.isUsed = isUsed;
  }

  /**
   * Records that data has arrived, and starts the checks, which run while the connection has calls.
   */
  void received() {
    activeNanos = System.nanoTime();
    schedule();
  }

  private void schedule() {
    if (!isScheduled) {
      isScheduled = true;
      var _ = loop.schedule(this::check, PERIOD_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private void check() {
    isScheduled = false;
    if (!isUsed.getAsBoolean() || channel.isShutdown()) {
      return;
    }
    long quiet = System.nanoTime() - activeNanos;
    if (isPinging && quiet > TIMEOUT_NANOS) {
      channel.shutdownNow();
    } else if (!isPinging && quiet > QUIET_NANOS) {
      ping();
    }
    schedule();
  }

  private void ping() {
    isPinging = true;
    activeNanos = System.nanoTime();
    var call = channel.newCall(KvGrpc.getConnectMethod(), CallOptions.DEFAULT);
    call.start(this, endpoint.headers());
    call.request(Integer.MAX_VALUE);
    call.sendMessage(HELLO);
    call.halfClose();
  }

  @Override
  public void onMessage(ServerMessage message) {
    Welcome welcome = message.getWelcome();
    // A follower that cannot relay responds itself.
    if (!welcome.getLeader().getServer().equals(welcome.getServer())) {
      channel.shutdownNow();
    }
  }

  @Override
  public void onClose(Status status, Metadata trailers) {
    isPinging = false;
    activeNanos = System.nanoTime();
    // Other errors, such as a quota, show that the leader responds.
    if (status.getCode() == Status.Code.UNAVAILABLE) {
      channel.shutdownNow();
    }
  }
}
