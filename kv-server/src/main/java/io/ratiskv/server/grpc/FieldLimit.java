package io.ratiskv.server.grpc;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.Descriptors.Descriptor;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.PrototypeMarshaller;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ServerMethodDefinition;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Rejects a request with more than {@link Limits#MAX_REQUEST_FIELDS} fields before it is parsed,
 * because the generated parser can turn small fields into a hundred times their size. A request
 * within the limit keeps its unknown fields, which a relay must pass on.
 *
 * <p>On an established Connect stream, the request gets a {@link Refusal}, and the stream's other
 * requests continue. Any other call ends with INVALID_ARGUMENT.
 *
 * <p>A call with a single request starts as soon as that request arrives. gRPC would keep it,
 * parsed and outside every quota, until the client half-closes.
 *
 * <p>gRPC hides the message of an exception that a marshaller throws. So the marshaller of {@link
 * #on} returns a marker instead of the request, and this interceptor responds to it. The
 * interceptor must run first: the others then see only generated methods and parsed requests.
 */
final class FieldLimit implements ServerInterceptor {
  private static final String PROBLEM =
      "the request has more than the limit of "
          + Limits.MAX_REQUEST_FIELDS
          + " protobuf fields, and was not applied. Nested, repeated and unknown fields all count;"
          + " send fewer in one request";

  /** Returns the service with a marshaller that counts the fields of each request. */
  static ServerServiceDefinition on(ServerServiceDefinition service) {
    var limited = ServerServiceDefinition.builder(service.getServiceDescriptor().getName());
    service.getMethods().forEach(method -> limited.addMethod(on(method)));
    return limited.build();
  }

  @SuppressWarnings("unchecked") // The interceptor passes only parsed requests to the handler.
  private static <A> ServerMethodDefinition<Object, A> on(ServerMethodDefinition<?, A> method) {
    var untyped = (ServerMethodDefinition<Object, A>) method;
    MethodDescriptor<Object, A> generated = untyped.getMethodDescriptor();
    return ServerMethodDefinition.create(
        generated.toBuilder().setRequestMarshaller(new Counting(generated)).build(),
        untyped.getServerCallHandler());
  }

  @Override
  @SuppressWarnings("unchecked") // The marshaller was made from this call's method.
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Counting counting = (Counting) call.getMethodDescriptor().getRequestMarshaller();
    Call<Q, A> limited = new Call<>(call, (MethodDescriptor<Q, A>) counting.generated);
    return limited.new Requests(next.startCall(limited, headers));
  }

  /**
   * Stands for a request with too many fields.
   *
   * @param subject identifies a request of a Connect stream; null for any other
   */
  private record Excess(Refusal.@Nullable Builder subject) {}

  /** Returns the parsed request or an {@link Excess}. Thread-safe. */
  private static final class Counting implements MethodDescriptor.Marshaller<Object> {
    private final MethodDescriptor<Object, ?> generated;
    private final Message prototype;

    Counting(MethodDescriptor<Object, ?> generated) {
      this.generated = generated;
      var marshaller = (PrototypeMarshaller<Object>) generated.getRequestMarshaller();
      this.prototype = (Message) requireNonNull(marshaller.getMessagePrototype());
    }

    @Override
    public InputStream stream(Object request) {
      return generated.streamRequest(request);
    }

    @Override
    public Object parse(InputStream request) {
      try {
        // Each field takes at least one byte. A compressed request has no known length.
        if (request instanceof KnownLength && request.available() <= Limits.MAX_REQUEST_FIELDS) {
          return generated.parseRequest(request);
        }
        // Rewinding gRPC's buffers avoids a copy. gRPC bounds the length after decompression.
        return countAndParse(
            request.markSupported() ? request : new ByteArrayInputStream(request.readAllBytes()));
      } catch (IOException e) {
        // The generated marshaller reports a malformed request with the same status.
        throw Status.INTERNAL
            .withDescription("the request cannot be parsed")
            .withCause(e)
            .asRuntimeException();
      }
    }

    private Object countAndParse(InputStream request) throws IOException {
      Descriptor type = prototype.getDescriptorForType();
      request.mark(Integer.MAX_VALUE);
      int fields = FieldCount.of(request, type);
      request.reset();
      if (fields <= Limits.MAX_REQUEST_FIELDS) {
        return generated.parseRequest(request);
      }
      return new Excess(prototype instanceof ClientMessage ? RefusalSubject.of(request) : null);
    }
  }

  /**
   * Serializes rejections with the responses that the service sends from its own threads. After a
   * rejection has closed the call, those responses are dropped.
   */
  private static final class Call<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final MethodDescriptor<Q, A> generated;

    /** Guarded by this, as is the next field. */
    private boolean hasResponded;

    private boolean isClosed;

    /** Whether a rejection closed the call. Written only by the listener, under the lock. */
    private boolean isRejected;

    Call(ServerCall<Q, A> call, MethodDescriptor<Q, A> generated) {
      super(call);
      this.generated = generated;
    }

    /** Returns the generated method, which other interceptors compare by identity. */
    @Override
    public MethodDescriptor<Q, A> getMethodDescriptor() {
      return generated;
    }

    @Override
    public synchronized void sendHeaders(Metadata headers) {
      if (!isRejected) {
        super.sendHeaders(headers);
      }
    }

    @Override
    public synchronized void sendMessage(A response) {
      if (!isRejected) {
        hasResponded = true;
        super.sendMessage(response);
      }
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
      if (!isRejected) {
        isClosed = true;
        super.close(status, trailers);
      }
    }

    private synchronized void fail(Status status) {
      if (!isClosed) {
        close(status, new Metadata());
        isRejected = true;
      }
    }

    /** Rejects a request. Returns whether the call continues. */
    @SuppressWarnings("unchecked") // Only a request of the Connect method has a subject.
    private synchronized boolean reject(Refusal.@Nullable Builder subject) {
      if (isClosed) {
        return false;
      }
      // The first response of a stream must be its Welcome.
      if (subject == null || !hasResponded) {
        fail(Status.INVALID_ARGUMENT.withDescription(PROBLEM));
        return false;
      }
      subject
          .setCode(Code.TOO_MANY_OPERATIONS)
          .setActual(Limits.MAX_REQUEST_FIELDS + 1)
          .setLimit(Limits.MAX_REQUEST_FIELDS)
          .setMessage(PROBLEM);
      sendMessage((A) ServerMessage.newBuilder().setRefusal(subject).build());
      return true;
    }

    /** Hides the rejected requests from the service. Called by one thread at a time. */
    private final class Requests extends SimpleForwardingServerCallListener<Q> {
      /** The number of messages that the service has requested, and that were rejected instead. */
      private int owed;

      private boolean isHalfClosed;

      Requests(ServerCall.Listener<Q> service) {
        super(service);
      }

      @Override
      public void onMessage(Q request) {
        if (isRejected) {
          return;
        }
        if (isHalfClosed) {
          fail(
              Status.INTERNAL.withDescription(
                  "this call must have exactly one request, got a second"));
        } else if (!(request instanceof Excess excess)) {
          super.onMessage(request);
          if (generated.getType().clientSendsOneMessage()) {
            onHalfClose();
          }
        } else if (reject(excess.subject())) {
          owed++;
          requestOwed();
        }
      }

      /** Waits for a client that does not read, so that its refusals cannot pile up. */
      private void requestOwed() {
        int count = owed;
        if (count > 0 && isReady()) {
          owed = 0;
          request(count);
        }
      }

      @Override
      public void onReady() {
        super.onReady();
        requestOwed();
      }

      @Override
      public void onHalfClose() {
        if (!isRejected && !isHalfClosed) {
          isHalfClosed = true;
          super.onHalfClose();
        }
      }

      /** Reports a call that the service did not close as cancelled, so that it frees its state. */
      @Override
      public void onComplete() {
        if (isRejected) {
          super.onCancel();
        } else {
          super.onComplete();
        }
      }
    }
  }
}
