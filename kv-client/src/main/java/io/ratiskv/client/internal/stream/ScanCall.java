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
 * One scan. It begins again elsewhere as long as it has no entry. From then on it belongs to one
 * point of the log on one server, and fails with that server.
 *
 * <p>Most scans are small, and end with their first reply. So all begin on a connection that they
 * share. One that turns out to be larger begins again on a connection of its own, where it may
 * leave replies unread without holding up others. The replies to a count are always small.
 */
public final class ScanCall extends StreamCall<ScanReply> {
  private final ScanRequest request;

  /** Its first reply wasn't the last. Guarded by this object, as all below. */
  private boolean isLarge;

  /** Whether it has its connection for itself. */
  private boolean isAlone;

  /** How many entries have arrived. */
  private long entries;

  public ScanCall(
      ScanRequest request, LeaderConnection leader, Executor executor, long timeoutNanos) {
    super(leader, executor, Long.MAX_VALUE, timeoutNanos);
    this.request = request;
  }

  @Override
  Transport.Stream<?> ask(Route route, Transport.Listener<ScanReply> replies) {
    isAlone = isLarge;
    return route.scan(request, isAlone, replies);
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
    if (!isAlone && !reply.getDone() && !request.getCountOnly()) {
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
  boolean isTooMuch(long waitingBytes) {
    return isLarge && !isAlone;
  }
}
