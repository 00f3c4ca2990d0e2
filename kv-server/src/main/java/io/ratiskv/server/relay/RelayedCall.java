package io.ratiskv.server.relay;

import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.server.grpc.RelayMemory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientStreamTracer;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Copies the messages of one call in both directions, with backpressure: it reads the next message
 * from one side only when the other side is ready. So each direction buffers one message, in
 * addition to its flow control window. The responses are counted in {@link RelayMemory}, which may
 * fail the call, or require it to read although its client is not ready.
 *
 * <p>gRPC has no backpressure in a direction that carries a single message. A second message in
 * such a direction fails the call, as it does without a relay.
 */
final class RelayedCall<Q, A> extends ServerCall.Listener<Q> {
  private final ServerCall<Q, A> client;
  private final ClientCall<Q, A> leader;
  private final RelayMemory memory = RelayMemory.CURRENT.get();
  private final Valve requests;
  private final Valve responses;

  /** Why the relay has cancelled the call to the leader; null if it has not. */
  private volatile @Nullable Status failure;

  /** Requests one message at a time from a source, whenever the sink is ready. Thread-safe. */
  private static final class Valve {
    private final IntConsumer source;
    private final BooleanSupplier isSinkReady;
    private final boolean isSingle;
    private final AtomicBoolean isWaiting = new AtomicBoolean();
    private final AtomicBoolean isUsed = new AtomicBoolean();

    Valve(IntConsumer source, BooleanSupplier isSinkReady, boolean isSingle) {
      this.source = source;
      this.isSinkReady = isSinkReady;
      this.isSingle = isSingle;
    }

    /** Counts a message. Returns false for a second message where only one is allowed. */
    boolean admit() {
      return !isSingle || !isUsed.getAndSet(true);
    }

    void next() {
      isWaiting.set(true);
      resume();
    }

    void resume() {
      if ((isSingle || isSinkReady.getAsBoolean()) && isWaiting.compareAndSet(true, false)) {
        source.accept(1);
      }
    }
  }

  private RelayedCall(ServerCall<Q, A> client, Function<CallOptions, ClientCall<Q, A>> newCall) {
    this.client = client;
    this.leader = newCall.apply(CallOptions.DEFAULT.withStreamTracerFactory(new Arrivals()));
    var type = client.getMethodDescriptor().getType();
    this.requests = new Valve(client::request, leader::isReady, type.clientSendsOneMessage());
    this.responses =
        new Valve(
            this::requestResponses,
            () -> client.isReady() || !memory.tryPause(),
            type.serverSendsOneMessage());
  }

  private void requestResponses(int count) {
    memory.resume();
    leader.request(count);
  }

  /** Starts the call to the leader, and returns the listener for the client's call. */
  static <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> client,
      Function<CallOptions, ClientCall<Q, A>> newCall,
      Metadata headers,
      Leader leader) {
    RelayedCall<Q, A> relayed = new RelayedCall<>(client, newCall);
    relayed.leader.start(relayed.new Responses(leader), headers);
    relayed.responses.next();
    relayed.requests.next();
    return relayed;
  }

  @Override
  public void onMessage(Q request) {
    if (!requests.admit()) {
      fail("this call must have exactly one request, got a second");
    } else if (failure == null) {
      leader.sendMessage(request);
      requests.next();
    }
  }

  private void fail(String why) {
    fail(Status.INTERNAL.withDescription(why));
  }

  /**
   * Cancels the call to the leader. {@link Responses#onClose} then closes the client's call, which
   * only one thread may use.
   */
  private void fail(Status status) {
    failure = status;
    leader.cancel(String.valueOf(status.getDescription()), null);
  }

  @Override
  public void onHalfClose() {
    if (failure == null) {
      leader.halfClose();
    }
  }

  @Override
  public void onCancel() {
    leader.cancel("the client cancelled the call", null);
  }

  @Override
  public void onReady() {
    responses.resume();
  }

  /** Counts the parts of each response, which gRPC collects until the response is complete. */
  private final class Arrivals extends ClientStreamTracer.Factory {
    @Override
    public ClientStreamTracer newClientStreamTracer(
        ClientStreamTracer.StreamInfo info, Metadata headers) {
      return new ClientStreamTracer() {
        @Override
        public void inboundWireSize(long bytes) {
          Status status = memory.receive(bytes);
          if (!status.isOk() && failure == null) {
            fail(status);
          }
        }
      };
    }
  }

  private final class Responses extends ClientCall.Listener<A> {
    private final Leader from;

    Responses(Leader from) {
      this.from = from;
    }

    @Override
    public void onHeaders(Metadata headers) {
      client.sendHeaders(new Metadata());
    }

    @Override
    public void onMessage(A response) {
      memory.received();
      if (failure != null) {
        return;
      }
      if (responses.admit()) {
        client.sendMessage(response);
        responses.next();
      } else {
        fail("this call must have exactly one response, but the leader sent a second");
      }
    }

    @Override
    public void onReady() {
      requests.resume();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      memory.close();
      Status own = failure;
      client.close(own == null ? forClient(status) : own, new Metadata());
    }

    /** Maps a connection failure to UNAVAILABLE. Statuses sent by the leader have no cause. */
    private Status forClient(Status status) {
      Throwable cause = status.getCause();
      return cause == null
          ? status
          : Status.UNAVAILABLE.withDescription(
              "cannot relay to the leader %s at %s: %s"
                  .formatted(from.getServer(), from.getEndpoint(), cause.getMessage()));
    }
  }
}
