package io.ratiskv.service.client;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.service.client.RequestMetrics.Kind;
import io.ratiskv.service.client.RequestMetrics.Outcome;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.Bytes;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Value;
import java.util.Iterator;
import java.util.Set;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's read request. An exception while sending the response closes the client's stream.
 *
 * @param denied the positions of the keys that the client may not read
 * @param clusterMillis supplies the cluster time, to compute the remaining TTL of expiring keys
 * @param arrivedNanos the arrival time, from {@link System#nanoTime}
 */
record ClientRead(
    ClientStream stream,
    Read read,
    Set<Integer> denied,
    LongSupplier clusterMillis,
    int bytes,
    long arrivedNanos)
    implements Request.ReadOnly {
  static final ReadResult DENIED = ReadResult.newBuilder().setDenied(true).build();

  ClientRead(ClientStream stream, Read read, Set<Integer> denied, LongSupplier clusterMillis) {
    this(stream, read, denied, clusterMillis, read.getSerializedSize(), System.nanoTime());
  }

  @Override
  public Object client() {
    return stream;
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
      stream.metrics.read(read.getKeysCount());
      Outcome outcome = denied.isEmpty() ? Outcome.DONE : Outcome.DENIED;
      stream.metrics.ended(Kind.READ, outcome, arrivedNanos);
      if (state.isOnDisk()) {
        DiskRead.start(this, state);
      } else {
        stream.respond(new Pages(this, state));
      }
    } catch (RuntimeException e) {
      stream.failUnexpectedly(e);
    }
  }

  /** A read has no effect, so its outcome is never unknown. */
  @Override
  public void refused(Refusal.Builder refusal) {
    stream.refuse(Kind.READ, refusal.setRead(read.getId()).setUnknown(false), arrivedNanos);
  }

  /**
   * The response to a read, split into messages of bounded size that are built on demand. The
   * constructor looks up all values, without copying them, so all pages show the same state.
   */
  private static final class Pages implements Iterator<ServerMessage> {

    private final long id;
    private final long version;
    private final Set<Integer> denied;
    private final @Nullable Value[] values;

    /** The remaining TTL of each key, or 0 if it never expires. Null if no key expires. */
    private long @Nullable [] expiresAfterMillis;

    private int next;

    Pages(ClientRead from, KvState state) {
      id = from.read.getId();
      version = state.version();
      denied = from.denied;
      values = new Value[from.read.getKeysCount()];
      for (int i = 0; i < values.length; i++) {
        Value value = denied.contains(i) ? null : state.get(Bytes.copyOf(from.read.getKeys(i)));
        values[i] = value;
        long expiry = value == null ? Long.MAX_VALUE : state.expiryMillis(value);
        if (expiry != Long.MAX_VALUE) {
          if (expiresAfterMillis == null) {
            expiresAfterMillis = new long[values.length];
          }
          // A key that has expired but is not deleted yet reports 1 ms.
          expiresAfterMillis[i] = Math.max(1, expiry - from.clusterMillis.getAsLong());
        }
      }
    }

    @Override
    public boolean hasNext() {
      return next < values.length;
    }

    @Override
    public ServerMessage next() {
      ReadReply.Builder page = ReadReply.newBuilder().setId(id).setFirst(next).setVersion(version);
      for (int bytes = 0; hasNext() && bytes < Limits.READ_PAGE_BYTES; next++) {
        ReadResult result = denied.contains(next) ? DENIED : result(next);
        values[next] = null;
        page.addResults(result);
        bytes += result.getValue().size();
      }
      return ServerMessage.newBuilder().setRead(page).build();
    }

    private ReadResult result(int position) {
      return ClientRead.result(
          values[position], expiresAfterMillis == null ? 0 : expiresAfterMillis[position]);
    }
  }

  /** Encodes the value of a key, which is null if the key does not exist. */
  static ReadResult result(@Nullable Value value, long expiresAfterMillis) {
    if (value == null) {
      return ReadResult.getDefaultInstance();
    }
    return ReadResult.newBuilder()
        .setFound(true)
        .setValue(value.toByteString())
        .setVersion(value.version())
        .setExpiresAfterMillis(expiresAfterMillis)
        .setHasTtl(value.expires() && !value.isLeased())
        .build();
  }
}
