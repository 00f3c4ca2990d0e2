package io.ratiskv.server.grpc;

import io.ratiskv.protocol.SlowMessage;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.protocol.v1.Progress;
import io.ratiskv.protocol.v1.ServerMessage;
import java.util.function.Consumer;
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
 * Reports the progress of arriving requests: to the {@link UploadGate} of their connection, and on
 * a Connect stream to the client. The client cannot see that its request is still being received or
 * waits its turn, because its bytes wait in socket buffers; it would mistake that for a dead server
 * and retry forever.
 */
final class UploadProgress extends ServerStreamTracer.Factory implements ServerInterceptor {
  private static final Context.Key<Tracer> TRACER = Context.key("kv-upload");
  private static final ServerMessage RECEIVING =
      ServerMessage.newBuilder().setProgress(Progress.newBuilder().setReceiving(true)).build();

  private final UploadGate.Port gates;

  UploadProgress(UploadGate.Port gates) {
    this.gates = gates;
  }

  @Override
  public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
    return new Tracer(method.equals(KvGrpc.getConnectMethod().getFullMethodName()));
  }

  @Override
  @SuppressWarnings("unchecked") // Only calls of the Connect method have a tracer in their context.
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Tracer tracer = TRACER.get();
    if (tracer == null) {
      return next.startCall(call, headers);
    }
    SharedCall shared = new SharedCall((ServerCall<ClientMessage, ServerMessage>) call, tracer);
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

  private final class Tracer extends ServerStreamTracer {
    private final SlowMessage message = new SlowMessage();
    private final boolean isConnect;

    /** Null unless the client has asked for progress reports. */
    private volatile @Nullable SharedCall call;

    /** Null until the call starts, before which gRPC reads no request. */
    private volatile UploadGate.@Nullable Stream stream;

    Tracer(boolean isConnect) {
      this.isConnect = isConnect;
    }

    @Override
    public Context filterContext(Context context) {
      return isConnect ? context.withValue(TRACER, this) : context;
    }

    @Override
    public void serverCallStarted(ServerCallInfo<?, ?> started) {
      UploadGate gate = gates.of(started.getAttributes());
      stream = gate == null ? null : gate.new Stream(this::report);
    }

    @Override
    public void inboundMessage(int number) {
      message.started();
      tell(UploadGate.Stream::passedOn);
    }

    @Override
    public void inboundWireSize(long bytes) {
      UploadGate.Stream counted = stream;
      if (counted != null) {
        counted.arrived(bytes);
      }
      if (call != null && message.continued()) {
        report();
      }
    }

    @Override
    public void inboundMessageRead(int number, long wireBytes, long uncompressedBytes) {
      tell(UploadGate.Stream::completed);
    }

    @Override
    public void streamClosed(Status status) {
      tell(UploadGate.Stream::closed);
    }

    private void tell(Consumer<UploadGate.Stream> event) {
      UploadGate.Stream counted = stream;
      if (counted != null) {
        event.accept(counted);
      }
    }

    private void report() {
      SharedCall to = call;
      if (to != null) {
        to.report();
      }
    }
  }

  /** Serializes the messages that the service and the tracer send on the same call. */
  private static final class SharedCall
      extends SimpleForwardingServerCall<ClientMessage, ServerMessage> {
    /** True from the first response until the call closes. Guarded by this. */
    private boolean isOpen;

    private final Tracer tracer;

    SharedCall(ServerCall<ClientMessage, ServerMessage> call, Tracer tracer) {
      super(call);
      this.tracer = tracer;
    }

    /** A relay asks for the next request only once it has sent the last one to the leader. */
    @Override
    public void request(int count) {
      tracer.tell(UploadGate.Stream::passedOn);
      super.request(count);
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
