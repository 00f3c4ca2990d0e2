package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.protocol.v1.ReadResult;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** A read of one key, or of several at the same log position. It has one result per key. */
public final class PendingRead extends PendingCall<List<ReadResult>> {
  private final List<ByteString> keys;
  private final int bytes;
  private final boolean isStale;

  /** Set before the call is settled with results. */
  private long storeVersion;

  private long epoch;

  /** Why the results have no values; null if they have. Set before the call is settled. */
  private @Nullable Failure droppedValues;

  public PendingRead(List<ByteString> keys, long timeoutNanos, boolean direct) {
    this(keys, false, timeoutNanos, direct);
  }

  private PendingRead(List<ByteString> keys, boolean isStale, long timeoutNanos, boolean direct) {
    super(timeoutNanos, direct);
    this.isStale = isStale;
    this.keys = keys;
    this.bytes = keys.stream().mapToInt(ByteString::size).sum();
  }

  /** Returns why the values of a settled read were dropped; null if they were not. */
  public @Nullable Failure droppedValues() {
    return droppedValues;
  }

  void dropValues(Failure why) {
    droppedValues = why;
  }

  List<ByteString> keys() {
    return keys;
  }

  /**
   * Creates a stale get, for a thread that waits for it. It ends without a result if the server
   * needs a scan instead.
   */
  public static PendingRead stale(ByteString key, long timeoutNanos) {
    return new PendingRead(List.of(key), true, timeoutNanos, true);
  }

  /** Returns the version of the last write, to any key, that the results include. */
  public long storeVersion() {
    return storeVersion;
  }

  /** Returns the epoch of the cluster that the results come from. */
  public long epoch() {
    return epoch;
  }

  void setEpoch(long clusterEpoch) {
    epoch = clusterEpoch;
  }

  void setStoreVersion(long version) {
    storeVersion = version;
  }

  @Override
  boolean isStale() {
    return isStale;
  }

  /** Writes that wait for a quorum must not displace stale gets, which their threads bound. */
  @Override
  boolean bypassesLimits() {
    return isStale;
  }

  @Override
  public int bytes() {
    return bytes;
  }

  @Override
  int weight() {
    return keys.size();
  }
}
