package io.ratiskv.service.client;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.commit.ClusterClock;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.decode.MalformedException;
import io.ratiskv.statemachine.core.decode.OperationDecoder;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Recognizes what an idle client sends on one stream: routine lease renewals and pings. No caller
 * waits for them, so they may {@linkplain Request#lingerNanos linger}. Not thread-safe.
 */
final class IdleTraffic {
  /** A fleet of any size needs at most one entry or leadership check in this time. */
  static final long MAX_LINGER_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * A client that sends batches or pings more often than this is not idle. It may renew in a loop,
   * and with two batches in flight it would hold back its next write.
   */
  private static final long MIN_INTERVAL_NANOS = 2 * MAX_LINGER_NANOS;

  /** A renewal lingers for at most its TTL divided by this. */
  private static final int TTL_DIVISOR = 30;

  /** A larger batch is not decoded again to look for renewals. */
  private static final int MAX_BATCH_BYTES = 4 << 10;

  private final Raft raft;
  private final ClusterClock clock;
  private boolean hasSentBatch;
  private long lastBatchNanos;
  private long nextPingNanos;

  IdleTraffic(Raft raft, ClusterClock clock, long now) {
    this.raft = raft;
    this.clock = clock;
    this.nextPingNanos = now;
  }

  /** Records a ping, or returns false if it follows the last recorded one too closely. */
  boolean tryPing(long now) {
    if (now - nextPingNanos < 0) {
      return false;
    }
    nextPingNanos = now + MIN_INTERVAL_NANOS;
    return true;
  }

  /**
   * Records a batch, and returns how long it may linger. The first of a stream never does, because
   * a failover may have delayed it already.
   */
  long lingerNanos(ByteString operations, long now) throws MalformedException {
    boolean wasIdle = hasSentBatch && now - lastBatchNanos >= MIN_INTERVAL_NANOS;
    hasSentBatch = true;
    lastBatchNanos = now;
    if (!wasIdle || operations.size() > MAX_BATCH_BYTES) {
      return 0;
    }
    long linger = MAX_LINGER_NANOS;
    for (Operation operation : OperationDecoder.decode(operations, FeatureLevel.NEWEST)) {
      if (operation.getKind() != Operation.Kind.RENEW_LEASE || isLate(operation)) {
        return 0;
      }
      linger = Math.min(linger, TimeUnit.MILLISECONDS.toNanos(operation.getMillis() / TTL_DIVISOR));
    }
    return linger;
  }

  /** Returns whether less than a third of the TTL is left. Clients renew with two thirds left. */
  private boolean isLate(Operation renewal) {
    long deadline = raft.state().leaseDeadlineMillis(renewal.getLease());
    return deadline - clock.millis() < renewal.getMillis() / 3;
  }
}
