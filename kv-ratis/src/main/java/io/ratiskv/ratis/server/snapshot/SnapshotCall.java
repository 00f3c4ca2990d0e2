package io.ratiskv.ratis.server.snapshot;

import static java.util.Objects.requireNonNullElse;

import io.ratiskv.ratis.server.settings.RaftSettings;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * A leader's stream of snapshot chunks. It avoids two faults in Ratis's {@code
 * GrpcLogAppender.installSnapshot}:
 *
 * <ul>
 *   <li>Ratis records a chunk as pending only after sending it. If the reply comes first, the
 *       transfer fails and starts over, so a large snapshot may never arrive. This class holds back
 *       each reply until the next chunk is sent or the stream is complete.
 *   <li>If the stream fails while Ratis's window is full, Ratis waits for its timeout before it
 *       retries. This class has a smaller window, and stops waiting when the stream closes.
 * </ul>
 *
 * <p>The log appender's thread sends; any thread may deliver replies.
 */
public final class SnapshotCall<Q, A> extends SimpleForwardingClientCall<Q, A> {
  /**
   * Wraps each snapshot stream of a stub. It must not be part of a channel, which may buffer calls
   * and replay them on another thread: an exception there would hide the close from Ratis.
   */
  public static final ClientInterceptor INTERCEPTOR =
      new ClientInterceptor() {
        @Override
        public <R, S> ClientCall<R, S> interceptCall(
            MethodDescriptor<R, S> method, CallOptions options, Channel next) {
          ClientCall<R, S> call = next.newCall(method, options);
          return method.equals(RaftServerProtocolServiceGrpc.getInstallSnapshotMethod())
              ? new SnapshotCall<>(call)
              : call;
        }
      };

  private final Semaphore freeRequests = new Semaphore(RaftSettings.SNAPSHOT_WINDOW);
  private final Semaphore freeChunks = new Semaphore(RaftSettings.SNAPSHOT_WINDOW_CHUNKS);

  /** The number of chunks in each request in flight, oldest first. */
  private final Queue<Integer> inFlight = new ConcurrentLinkedQueue<>();

  private volatile @Nullable Status closed;
  private boolean hasSent;

  SnapshotCall(ClientCall<Q, A> call) {
    super(call);
  }

  @Override
  public void start(Listener<A> ratis, Metadata headers) {
    super.start(
        new SimpleForwardingClientCallListener<>(ratis) {
          @Override
          public void onMessage(A reply) {
            super.onMessage(reply);
            freeRequests.release();
            freeChunks.release(requireNonNullElse(inFlight.poll(), 0));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            closed = status;
            freeRequests.release(RaftSettings.SNAPSHOT_WINDOW);
            freeChunks.release(RaftSettings.SNAPSHOT_WINDOW_CHUNKS);
            super.onClose(status, trailers);
          }
        },
        headers);
  }

  /** Ignores the demand of gRPC's stub: {@link #sendMessage} and {@link #halfClose} set it. */
  @Override
  public void request(int replies) {}

  @Override
  public void sendMessage(Q request) {
    if (hasSent) {
      super.request(1);
    }
    hasSent = true;
    int chunks = chunksOf(request);
    try {
      freeRequests.acquire();
      freeChunks.acquire(chunks);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withCause(e).asRuntimeException();
    }
    Status status = closed;
    if (status != null) {
      throw status.augmentDescription("the snapshot transfer has ended").asRuntimeException();
    }
    inFlight.add(chunks);
    super.sendMessage(request);
  }

  private static int chunksOf(Object request) {
    int bytes =
        request instanceof InstallSnapshotRequestProto install && install.hasSnapshotChunk()
            ? install.getSnapshotChunk().getFileChunks(0).getData().size()
            : 0;
    return 1 + Math.max(0, bytes - 1) / RaftSettings.SNAPSHOT_CHUNK_BYTES;
  }

  @Override
  public void halfClose() {
    super.request(1);
    super.halfClose();
  }
}
