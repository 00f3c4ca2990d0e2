package io.ratiskv.client.internal.net;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import java.util.function.Supplier;

/** Streams to servers: over gRPC, or in tests over something that loses and repeats messages. */
public interface Transport extends AutoCloseable {
  /**
   * Opens a stream to one server, without blocking. The listener is told of later failures. It may
   * be called on any thread, but never by two at once, and not by this call.
   */
  Stream<ClientMessage> connect(Endpoint endpoint, Listener<ServerMessage> listener);

  /**
   * As {@link #connect}, for one scan, which is to be sent as the only message.
   *
   * @param epoch a server of another epoch rejects the call; 0 for any
   * @param alone whether it has a connection of its own. On a shared one, the number of its
   *     unhandled messages isn't bounded: a slow reader would fill the window of the connection,
   *     and hold up all others
   */
  Stream<ScanRequest> scan(
      Endpoint endpoint, long epoch, boolean alone, Listener<ScanReply> listener);

  /** As {@link #connect}, for one watch. The number of its unhandled messages isn't bounded. */
  Stream<WatchRequest> watch(Endpoint endpoint, long epoch, Listener<WatchReply> listener);

  /** Makes later scans and watches use new connections, because the existing ones may be dead. */
  default void reset() {}

  @Override
  void close();

  /** The client's end of a stream. Calls come one at a time. */
  interface Stream<M> {
    /**
     * Sends a message, which is made when its turn comes, by any thread. Must not block. The
     * client's windows bound what is unsent.
     */
    void send(Supplier<M> message);

    /** Ends the stream, at any moment. The listener may still be called, and ignores it. */
    void cancel();

    /**
     * Cancels the stream because its server is of no use. Later streams do not use its connection,
     * so a load balancer can choose another server.
     */
    default void abandon() {
      cancel();
    }
  }

  /** Receives what the server sends. */
  interface Listener<M> {
    /**
     * A message was received.
     *
     * @param consumed has to be run once, on any thread, when the message was handled; the
     *     transport bounds the number of unhandled messages where a stream has its connection alone
     */
    void onMessage(M message, Runnable consumed);

    /** More bytes of a message have arrived that is taking long. */
    default void onProgress() {}

    /**
     * The stream has ended; this is the last call.
     *
     * @param why {@code DENIED} if the server refused this client; {@code UNTRUSTED} if the
     *     certificates don't allow a connection: to try this server again won't help; else {@code
     *     UNAVAILABLE}
     */
    void onClosed(Failure why);
  }
}
