package io.ratiskv.service.relay;

import io.ratiskv.protocol.v1.Leader;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Copies the messages of one call in both directions, with backpressure: it reads the next message
 * from one side only when the other side can take it.
 */
final class RelayedCall<Q, A> extends ServerCall.Listener<Q> {
  private final ServerCall<Q, A> client;
  private final ClientCall<Q, A> leader;
  private final Valve requests;
  private final Valve responses;

  /** Requests one message at a time from a source, whenever the sink is ready. Thread-safe. */
  private static final class Valve {
    private final IntConsumer source;
    private final BooleanSupplier isSinkReady;
    private final AtomicBoolean isWaiting = new AtomicBoolean();

    Valve(IntConsumer source, BooleanSupplier isSinkReady) {
      this.source = source;
      this.isSinkReady = isSinkReady;
    }

    void next() {
      isWaiting.set(true);
      resume();
    }

    void resume() {
      if (isSinkReady.getAsBoolean() && isWaiting.compareAndSet(true, false)) {
        source.accept(1);
      }
    }
  }

  private RelayedCall(ServerCall<Q, A> client, ClientCall<Q, A> leader) {
    this.client = client;
    this.leader = leader;
    // gRPC never reports readiness to a side that sends only one message.
    var type = client.getMethodDescriptor().getType();
    this.requests =
        new Valve(client::request, () -> type.clientSendsOneMessage() || leader.isReady());
    this.responses =
        new Valve(leader::request, () -> type.serverSendsOneMessage() || client.isReady());
  }

  /** Starts the call to the leader, and returns the listener for the client's call. */
  static <Q, A> ServerCall.Listener<Q> start(
      ServerCall<Q, A> client, ClientCall<Q, A> call, Metadata headers, Leader leader) {
    RelayedCall<Q, A> relayed = new RelayedCall<>(client, call);
    call.start(relayed.new Responses(leader), headers);
    relayed.responses.next();
    relayed.requests.next();
    return relayed;
  }

  @Override
  public void onMessage(Q request) {
    leader.sendMessage(request);
    requests.next();
  }

  @Override
  public void onHalfClose() {
    leader.halfClose();
  }

  @Override
  public void onCancel() {
    leader.cancel("the client cancelled the call", null);
  }

  @Override
  public void onReady() {
    responses.resume();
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
      client.sendMessage(response);
      responses.next();
    }

    @Override
    public void onReady() {
      requests.resume();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      // The leader's own statuses have no cause: with one, the connection to it has failed.
      client.close(
          status.getCause() == null
              ? status
              : Status.UNAVAILABLE.withDescription(
                  "cannot relay to the leader %s at %s: %s"
                      .formatted(
                          from.getServer(), from.getEndpoint(), status.getCause().getMessage())),
          new Metadata());
    }
  }
}
