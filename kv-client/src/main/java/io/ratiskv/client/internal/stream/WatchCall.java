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
 * One watch. If its server fails, it resumes on another server after the last version that it
 * received completely, as soon as the caller has taken the buffered replies. It also closes its
 * stream and resumes later if the caller is slow, because watches share a connection that unread
 * replies would block.
 */
public final class WatchCall extends StreamCall<WatchReply> {
  /** The watch is suspended while more than this many bytes of changes are buffered. */
  private static final long MAX_WAITING_BYTES = 1 << 20;

  /** The request that resumes after the last complete version. Guarded by {@code this}. */
  private final WatchRequest.Builder next;

  /** The merged replies of a version that has not arrived completely. Guarded by {@code this}. */
  private final WatchReply.Builder point = WatchReply.newBuilder();

  /**
   * Creates a watch that has not started yet.
   *
   * @param timeoutNanos the timeout for the initial state
   */
  public WatchCall(
      WatchRequest.Builder request, LeaderConnection leader, Executor executor, long timeoutNanos) {
    super(leader, executor, leader.tuning().quietNanos(), timeoutNanos);
    this.next = request;
  }

  /**
   * Asks the server for its current position by reopening the stream. Without changes, a server
   * reports its position only when a watch starts, and every 15 seconds.
   */
  public synchronized void requestPosition() {
    // Don't interrupt a partial reply: a large state would restart forever.
    if (point.getStateCount() + point.getChangesCount() == 0) {
      renew();
    }
  }

  @Override
  public String name() {
    return "watch";
  }

  @Override
  Transport.Stream<?> openStream(Route route, Transport.Listener<WatchReply> replies) {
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
      // A state supersedes the changes received before it.
      point.clear();
    }
    point.mergeFrom(reply);
    // Version 0 marks a partial reply, except for the empty state of a cluster without any write.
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
  boolean shouldRestart(long waitingBytes) {
    return waitingBytes > MAX_WAITING_BYTES;
  }
}
