package io.ratiskv.client.internal.stream;

import io.ratiskv.client.internal.leader.LeaderConnection;
import io.ratiskv.client.internal.leader.Route;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One scan. It can restart on another server until its first entry arrives. After that it is bound
 * to one server's snapshot, and fails if that server fails.
 *
 * <p>Most scans fit in one reply, so every scan starts on a shared connection. A larger scan
 * restarts on a dedicated connection, where its unread replies cannot block other calls. The
 * replies of a count are always small.
 */
public final class ScanCall extends StreamCall<ScanReply> {
  private final ScanRequest request;

  /** Whether the first reply was partial. Guarded by {@code this}, as are the fields below. */
  private boolean isLarge;

  /** Whether the current attempt uses a dedicated connection. */
  private boolean isDedicated;

  /** The number of entries received. */
  private long entries;

  public ScanCall(
      ScanRequest request, LeaderConnection leader, Executor executor, long timeoutNanos) {
    super(leader, executor, Long.MAX_VALUE, timeoutNanos);
    this.request = request;
  }

  @Override
  Transport.Stream<?> openStream(Route route, Transport.Listener<ScanReply> replies) {
    isDedicated = isLarge;
    return route.scan(request, isDedicated, replies);
  }

  @Override
  public synchronized String name() {
    return "scan, after " + entries + " entries";
  }

  @Override
  @Nullable Refusal refusal(ScanReply reply) {
    return reply.hasRefusal() ? reply.getRefusal() : null;
  }

  @Override
  @Nullable ScanReply arrived(ScanReply reply) {
    if (!isDedicated && !reply.getDone() && !request.getCountOnly()) {
      isLarge = true;
      return null;
    }
    entries += reply.getEntriesCount();
    if (reply.getDone()) {
      finish();
    }
    return reply;
  }

  @Override
  boolean isStale() {
    return request.getStale();
  }

  @Override
  boolean isBound() {
    return entries > 0;
  }

  @Override
  boolean shouldRestart(long waitingBytes) {
    return isLarge && !isDedicated;
  }
}
