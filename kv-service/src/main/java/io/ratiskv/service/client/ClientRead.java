package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.service.client.RequestMetrics.Kind;
import io.ratiskv.service.client.RequestMetrics.Outcome;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.commit.Request;
import io.ratiskv.service.diagnostics.Client;
import io.ratiskv.statemachine.core.KvState;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * A client's read request. An exception while sending the response closes the client's stream.
 *
 * @param isStale whether it is served from the local state, without a leadership check
 * @param denied the positions of the keys that the client may not read
 * @param clusterMillis supplies the cluster time, to compute the remaining TTL of expiring keys
 * @param sender the client that the read is attributed to
 * @param arrivedNanos the arrival time, from {@link System#nanoTime}
 */
record ClientRead(
    ClientStream stream,
    Read read,
    boolean isStale,
    Set<Integer> denied,
    ContendedKeys contendedKeys,
    LongSupplier clusterMillis,
    Client sender,
    int bytes,
    long arrivedNanos)
    implements Request.ReadOnly {
  ClientRead(
      ClientStream stream,
      Read read,
      boolean isStale,
      Set<Integer> denied,
      ContendedKeys contendedKeys,
      LongSupplier clusterMillis,
      Client sender) {
    this(
        stream,
        read,
        isStale,
        denied,
        contendedKeys,
        clusterMillis,
        sender,
        read.getSerializedSize(),
        System.nanoTime());
  }

  /** A stale read counts as a scan in the metrics. */
  private Kind kind() {
    return isStale ? Kind.SCAN : Kind.READ;
  }

  @Override
  public Object client() {
    return stream;
  }

  @Override
  public boolean followsAllClients() {
    return !read.getMayOvertake();
  }

  @Override
  public boolean follows(Request.Write write) {
    if (!read.getMayOvertake()) {
      return true;
    }
    // A batch of another session was given up by its client, but may still be applied.
    Batch batch = write.command().getBatch();
    return write.command().hasBatch()
        && (batch.getSession() != read.getSession()
            || batch.getSequence() <= read.getAfterSequence());
  }

  @Override
  public void serve(KvState state) {
    try {
      long applied = read.getSession() == 0 ? 0 : state.lastSequence(read.getSession());
      if (applied < read.getAfterSequence()) {
        Code code = applied < 0 ? Code.SESSION_EXPIRED : Code.OUT_OF_ORDER;
        refused(Refusals.of(code, read.getAfterSequence(), applied + 1));
        return;
      }
      if (!isStale) {
        stream.metrics.read(read.getKeysCount());
      }
      Outcome outcome = denied.isEmpty() ? Outcome.DONE : Outcome.DENIED;
      stream.metrics.ended(kind(), outcome, arrivedNanos);
      ReadPages.start(this, state);
    } catch (RuntimeException e) {
      stream.failUnexpectedly(e);
    }
  }

  /** A read has no effect, so its outcome is never unknown. */
  @Override
  public void refused(Refusal.Builder refusal) {
    stream.refuse(kind(), refusal.setRead(read.getId()).setUnknown(false), arrivedNanos);
  }
}
