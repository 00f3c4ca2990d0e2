package io.ratiskv.server.grpc;

import java.util.concurrent.TimeoutException;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerStreamTracer;

/**
 * Lets the server reset a call's stream, which frees its unsent replies. A close would wait behind
 * them. gRPC resets a stream when its context times out, so each call gets a parent context.
 */
final class StreamReset extends ServerStreamTracer.Factory {
  private static final Context.Key<Context.CancellableContext> PARENT = Context.key("kv-reset");

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new ServerStreamTracer() {
      @Override
      public Context filterContext(Context context) {
        // Needs no close: the server's context refers to it only until the call's own is cancelled.
        Context.CancellableContext parent = context.withCancellation();
        return parent.withValue(PARENT, parent);
      }
    };
  }

  /** Resets the stream of the call that has this context. */
  static void reset(Context call) {
    PARENT.get(call).cancel(new TimeoutException("the client does not read"));
  }
}
