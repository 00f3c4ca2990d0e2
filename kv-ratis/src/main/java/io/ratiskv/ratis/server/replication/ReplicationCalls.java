package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.server.election.Candidacy;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.util.concurrent.FastThreadLocalThread;
import org.jspecify.annotations.Nullable;

/**
 * Reports the streams of a leader's log appender to its {@link PeerLink}, and chooses the thread
 * that handles their responses. {@link PeerChannels} installs it.
 *
 * <p>The event loop handles a successful acknowledgement itself, which saves two thread switches
 * per entry. Anything else can make Ratis wait for a disk, and is handled on another thread.
 */
public final class ReplicationCalls implements ClientInterceptor {
  /** The follower's link, set in the gRPC context of a log appender's thread. */
  public static final Context.Key<PeerLink> LINK = Context.key("kv-peer-link");

  /** At most one thread per open stream. Idle threads exit after a second, as gRPC's do. */
  private static final Executor THREADS =
      new ThreadPoolExecutor(
          0,
          Integer.MAX_VALUE,
          1,
          TimeUnit.SECONDS,
          new SynchronousQueue<>(),
          DaemonThreads.named("kv-raft-messages"));

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    PeerLink link = LINK.get();
    if (link == null) {
      ClientCall<Q, A> call = next.newCall(method, options);
      return method.equals(RaftServerProtocolServiceGrpc.getRequestVoteMethod())
          ? Candidacy.guard(call)
          : call;
    }
    // An appender sends no heartbeat while it waits for a stream to become ready. It bounds the
    // bytes in flight itself, so it never has to wait.
    CallOptions unblocked =
        options.withOnReadyThreshold(Integer.MAX_VALUE).withExecutor(Runnable::run);
    return new TrackedCall<>(next.newCall(method, unblocked), link);
  }

  /** Returns whether the current thread may pass a response to Ratis. */
  static boolean isSafeInline(Object response) {
    // A thread other than an event loop may be the caller itself, holding a lock of the appender.
    return Thread.currentThread() instanceof FastThreadLocalThread
        && response instanceof AppendEntriesReplyProto reply
        && reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS;
  }

  private static final class TrackedCall<Q, A> extends SimpleForwardingClientCall<Q, A>
      implements PeerLink.Stream {
    private final PeerLink link;

    /** Whether the next callback may run on the current thread. gRPC serializes the callbacks. */
    private boolean isInline;

    /** Keeps the callbacks in order: none runs inline while an earlier one runs on the pool. */
    private final Executor callbacks =
        MoreExecutors.newSequentialExecutor(
            task -> (isInline ? MoreExecutors.directExecutor() : THREADS).execute(task));

    /**
     * Guarded by this. gRPC throws if a cancelled call sends a message; Ratis does not expect that.
     */
    private boolean isCancelled;

    TrackedCall(ClientCall<Q, A> call, PeerLink link) {
      super(call);
      this.link = link;
    }

    @Override
    public void start(Listener<A> ratis, Metadata headers) {
      link.opened(this);
      super.start(
          new Listener<>() {
            @Override
            public void onHeaders(Metadata received) {
              deliver(false, () -> ratis.onHeaders(received));
            }

            @Override
            public void onMessage(A response) {
              if (response instanceof AppendEntriesReplyProto reply
                  && reply.getResult() == AppendEntriesReplyProto.AppendResult.INCONSISTENCY) {
                link.rejected(TrackedCall.this);
              } else {
                link.acknowledged(TrackedCall.this);
              }
              deliver(isSafeInline(response), () -> ratis.onMessage(response));
            }

            @Override
            public void onReady() {
              deliver(false, ratis::onReady);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              link.closed(TrackedCall.this);
              deliver(false, () -> ratis.onClose(status, trailers));
            }
          },
          headers);
    }

    private void deliver(boolean inline, Runnable callback) {
      isInline = inline;
      callbacks.execute(() -> {
        try {
          callback.run();
        } catch (RuntimeException e) {
          cancel("failed to handle a response", e);
        }
      });
    }

    /** Synchronized because {@link #cancel} comes from other threads than the appender's. */
    @Override
    public synchronized void sendMessage(Q request) {
      boolean isHeartbeat =
          request instanceof AppendEntriesRequestProto append && append.getEntriesCount() == 0;
      link.sent(this, isHeartbeat ? 0 : ((MessageLite) request).getSerializedSize());
      if (!isCancelled) {
        super.sendMessage(request);
      }
    }

    @Override
    public synchronized void halfClose() {
      if (!isCancelled) {
        super.halfClose();
      }
    }

    @Override
    public synchronized void cancel(@Nullable String why, @Nullable Throwable cause) {
      isCancelled = true;
      super.cancel(why, cause);
    }

    @Override
    public void cancel() {
      cancel("the peer does not respond; reconnecting", null);
    }
  }
}
