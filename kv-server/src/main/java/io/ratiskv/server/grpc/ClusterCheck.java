package io.ratiskv.server.grpc;

import io.ratiskv.protocol.ClusterIdentity;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Rejects every call on the client port that expects another {@link ClusterIdentity}. The caller
 * cannot check this itself: an address that it verified earlier may now belong to another cluster.
 * Thread-safe.
 */
public final class ClusterCheck implements ServerInterceptor {
  private final Supplier<ClusterIdentity> cluster;

  /** Creates the check of a server that belongs to this cluster. */
  public ClusterCheck(Supplier<ClusterIdentity> cluster) {
    this.cluster = cluster;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    ClusterIdentity own = cluster.get();
    Status verdict = ClusterIdentity.expectedBy(headers).check(own);
    if (!verdict.isOk()) {
      call.close(verdict, new Metadata());
      return new ServerCall.Listener<>() {};
    }
    // If this server relays the call, only a leader of its own cluster may serve it.
    return next.startCall(call, own.addTo(headers));
  }
}
