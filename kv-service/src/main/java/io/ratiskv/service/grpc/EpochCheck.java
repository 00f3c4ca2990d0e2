package io.ratiskv.service.grpc;

import io.ratiskv.protocol.Headers;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Rejects calls on the client port whose {@link Headers#EPOCH} names another cluster. The client
 * cannot check this itself: an address that it verified earlier may now belong to another cluster.
 * Thread-safe.
 */
public final class EpochCheck implements ServerInterceptor {
  private final LongSupplier epoch;

  /**
   * Creates the check of one server.
   *
   * @param epoch supplies the cluster's epoch, or 0 while the server has no state to serve
   */
  public EpochCheck(LongSupplier epoch) {
    this.epoch = epoch;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    long own = epoch.getAsLong();
    if (own == 0) {
      return next.startCall(call, headers);
    }
    String actual = Long.toUnsignedString(own);
    String expected = headers.get(Headers.EPOCH);
    if (expected == null) {
      // If this server relays the call, only a leader of its own cluster may serve it.
      headers.put(Headers.EPOCH, actual);
    } else if (!expected.equals(actual)) {
      call.close(
          Status.ABORTED.withDescription(
              "the call reached another cluster: its epoch is %s, not %.20s"
                  .formatted(actual, expected)),
          new Metadata());
      return new ServerCall.Listener<>() {};
    }
    return next.startCall(call, headers);
  }
}
