package io.ratiskv.client.internal.engine;

import io.ratiskv.protocol.v1.ReadResult;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** A read of one key, or of several at the same log position. It has one result per key. */
public final class PendingRead extends PendingCall<List<ReadResult>> {
  private final List<ByteString> keys;
  private final int bytes;

  public PendingRead(List<ByteString> keys, long timeoutNanos, boolean direct) {
    super(timeoutNanos, direct);
    this.keys = keys;
    this.bytes = keys.stream().mapToInt(ByteString::size).sum();
  }

  List<ByteString> keys() {
    return keys;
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
