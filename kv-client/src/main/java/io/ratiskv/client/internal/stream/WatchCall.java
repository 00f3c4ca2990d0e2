package io.ratiskv.client.internal.stream;

import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.Route;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One watch. If it loses its server, it goes on at another one behind the last complete point that
 * has arrived, as soon as its caller has taken that. So it does at the same server if the caller is
 * slow: watches share a connection, on which nothing may stay unread.
 */
public final class WatchCall extends StreamCall<WatchReply> {
  /** With more changes waiting for its caller, it pauses. */
  private static final long MAX_WAITING_BYTES = 1 << 20;

  /** Asks for all after the last complete point that has arrived. Guarded by this object. */
  private final WatchRequest.Builder next;

  /** The replies of a point whose last one hasn't arrived yet, merged. Guarded by this object. */
  private final WatchReply.Builder point = WatchReply.newBuilder();

  /**
   * @param timeoutNanos how long it may take until the first state is there
   */
  public WatchCall(
      WatchRequest.Builder request, LeaderConnection leader, Executor executor, long timeoutNanos) {
    super(leader, executor, leader.tuning().quietNanos(), timeoutNanos);
    this.next = request;
  }

  /**
   * Has a server say how far it is. Without changes it does so only every 15 seconds, and when a
   * watch begins.
   */
  public synchronized void askHowFar() {
    // A large state would begin again and again.
    if (point.getStateCount() + point.getChangesCount() == 0) {
      renew();
    }
  }

  @Override
  public String name() {
    return "watch";
  }

  @Override
  Transport.Stream<?> ask(Route route, Transport.Listener<WatchReply> replies) {
    point.clear();
    return route.watch(next.build(), replies);
  }

  @Override
  @Nullable Refusal refusal(WatchReply reply) {
    return reply.hasRefusal() ? reply.getRefusal() : null;
  }

  @Override
  @Nullable WatchReply arrived(WatchReply reply) {
    if (reply.getIsState() && !point.getIsState()) {
      // It replaces the changes before.
      point.clear();
    }
    point.mergeFrom(reply);
    // Before the first operation of all, the version of the state is 0; then it has no entries.
    boolean isPart = reply.getStateCount() + reply.getChangesCount() > 0;
    if (reply.getVersion() == 0 && isPart) {
      return null;
    }
    WatchReply whole = point.build();
    point.clear();
    next.setAfterVersion(whole.getVersion()).setEpoch(whole.getEpoch());
    if (next.getStart() == WatchRequest.Start.NEXT_CHANGE) {
      next.setStart(WatchRequest.Start.CHANGES);
    }
    waitForever();
    return whole;
  }

  @Override
  boolean isTooMuch(long waitingBytes) {
    return waitingBytes > MAX_WAITING_BYTES;
  }
}
