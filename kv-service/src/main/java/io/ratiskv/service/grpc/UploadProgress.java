package io.ratiskv.service.grpc;

import io.ratiskv.protocol.SlowMessage;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Progress;
import io.ratiskv.protocol.v1.ServerMessage;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Notifies a client that its request is still being received. The client cannot see this itself,
 * because its bytes wait in socket buffers; it would mistake a slow link for a dead server and
 * retry forever.
 */
final class UploadProgress extends ServerStreamTracer.Factory implements ServerInterceptor {
  private static final Context.Key<Tracer> TRACER = Context.key("kv-upload");
  private static final ServerMessage RECEIVING =
      ServerMessage.newBuilder().setProgress(Progress.newBuilder().setReceiving(true)).build();

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return method.equals(KvGrpc.getConnectMethod().getFullMethodName())
        ? new Tracer()
        : new ServerStreamTracer() {};
  }

  @Override
  @SuppressWarnings("unchecked") // Only calls of the Connect method have a tracer.
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Tracer tracer = TRACER.get();
    if (tracer == null) {
      return next.startCall(call, headers);
    }
    SharedCall shared = new SharedCall((ServerCall<ClientMessage, ServerMessage>) call);
    return new SimpleForwardingServerCallListener<>(
        next.startCall((ServerCall<Q, A>) shared, headers)) {
      @Override
      public void onMessage(Q message) {
        if (((ClientMessage) message).getHello().getWantsProgress()) {
          tracer.call = shared;
        }
        super.onMessage(message);
      }
    };
  }

  private static final class Tracer extends ServerStreamTracer {
    private final SlowMessage message = new SlowMessage();

    /** Null unless the client has asked for progress reports. */
    private volatile @Nullable SharedCall call;

    @Override
    public Context filterContext(Context context) {
      return context.withValue(TRACER, this);
    }

    @Override
    public void inboundMessage(int number) {
      message.started();
    }

    @Override
    public void inboundWireSize(long bytes) {
      SharedCall to = call;
      if (to != null && message.continued()) {
        to.report();
      }
    }
  }

  /** Serializes the messages that the service and the tracer send on the same call. */
  private static final class SharedCall
      extends SimpleForwardingServerCall<ClientMessage, ServerMessage> {
    /** True from the first response until the call closes. Guarded by this. */
    private boolean isOpen;

    SharedCall(ServerCall<ClientMessage, ServerMessage> call) {
      super(call);
    }

    synchronized void report() {
      if (isOpen && isReady()) {
        super.sendMessage(RECEIVING);
      }
    }

    @Override
    public synchronized void sendMessage(ServerMessage message) {
      isOpen = true;
      super.sendMessage(message);
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      isOpen = false;
      super.close(status, trailers);
    }
  }
}
