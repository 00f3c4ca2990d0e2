package io.ratiskv.server.grpc;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Headers;
import io.ratiskv.protocol.v1.KvGrpc;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.runtime.TaskThread;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Contexts;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds the direct memory of the replies that wait for their clients. gRPC copies each reply, and
 * limits only the copies of one call.
 *
 * <p>As the memory fills, scans and watches are not ready, and so wait before they build a reply:
 * first those whose connection has unsent replies, then all. Client streams must not wait, because
 * they carry lease renewals, and relayed calls cannot. At the limit, such a call fails instead of
 * sending a large reply, and its client retries. Meanwhile, calls that their clients do not read
 * for 20 seconds are cancelled, at most two per second.
 *
 * <p>A relayed reply counts from its first byte ({@link RelayMemory}). The windows of relayed calls
 * are usually empty, so they have a separate budget of a quarter of the limit.
 *
 * <p>Thread-safe.
 */
public final class ReplyMemory implements ServerInterceptor, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplyMemory.class);

  /** What a watch may buffer without being counted. A server can have thousands. */
  private static final int UNCOUNTED_BYTES = 4 << 10;

  /** A smaller reply never fails its call. */
  private static final int LARGE_BYTES = 32 << 10;

  private static final long TURN_MILLIS = 5;
  private static final int CALLS_PER_TURN = 256;
  private static final Duration STALL = Duration.ofSeconds(20);

  /** Cancelling all stalled calls at once could keep a slow link from ever completing a reply. */
  private static final long CANCEL_GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final long maxBytes;
  private final BooleanSupplier isLeader;
  private final LongSupplier nanoTime;
  private final TaskThread thread = new TaskThread("kv-replies");

  /** The calls with unsent replies, oldest first. Guarded by this, as are all fields below. */
  private final Set<Call<?, ?>> holders = new LinkedHashSet<>();

  private final Set<Call<?, ?>> waiting = new LinkedHashSet<>();
  private final Map<Object, Integer> holdersByConnection = new HashMap<>();

  /** May be read without the lock. */
  private final AtomicLong usedBytes = new AtomicLong();

  private long windowBytes;
  private boolean isTurnScheduled;
  private long cancelledNanos;

  /** Creates the budget of one server, which relays no calls while it is the leader. */
  public ReplyMemory(BooleanSupplier isLeader) {
    this(
        MemoryShare.UNSENT_REPLIES.of(PlatformDependent.maxDirectMemory()),
        isLeader,
        System::nanoTime);
  }

  ReplyMemory(long maxBytes, BooleanSupplier isLeader, LongSupplier nanoTime) {
    this.maxBytes = maxBytes;
    this.isLeader = isLeader;
    this.nanoTime = nanoTime;
    this.cancelledNanos = nanoTime.getAsLong();
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    MethodDescriptor<Q, A> method = call.getMethodDescriptor();
    if (!KvGrpc.SERVICE_NAME.equals(method.getServiceName())) {
      return next.startCall(call, headers);
    }
    boolean isClientStream =
        method.getFullMethodName().equals(KvGrpc.getConnectMethod().getFullMethodName());
    if (!isClientStream) {
      call.setOnReadyThreshold(UNCOUNTED_BYTES);
    }
    Call<Q, A> counted = new Call<>(call, !isClientStream && isLeader.getAsBoolean());
    if (!headers.containsKey(Headers.RELAY)) {
      return counted.listen(next.startCall(counted, headers));
    }
    Context relayed = Context.current().withValue(RelayMemory.CURRENT, new Relayed(counted));
    return counted.listen(Contexts.interceptCall(relayed, counted, headers, next));
  }

  private boolean isPlentiful() {
    return usedBytes.get() < maxBytes / 4 * 3;
  }

  private boolean hasSpaceFor(Call<?, ?> call) {
    return isPlentiful()
        || (usedBytes.get() < maxBytes / 16 * 15
            && !holdersByConnection.containsKey(call.connection));
  }

  /**
   * Returns whether a call may build a reply. Otherwise, it is notified when it should ask again.
   */
  private synchronized boolean admit(Call<?, ?> call) {
    if (hasSpaceFor(call) && (waiting.isEmpty() || !call.hasHadTurn)) {
      return true;
    }
    if (!call.hasEnded) {
      waiting.add(call);
      scheduleTurn();
    }
    return false;
  }

  private synchronized void scheduleTurn() {
    if (!isTurnScheduled) {
      isTurnScheduled = true;
      var _ = thread.schedule(this::turn, TURN_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Resumes the calls that have waited longest. Their handlers take locks, so this holds none. */
  private void turn() {
    List<Call<?, ?>> resumed;
    Call<?, ?> stalled;
    synchronized (this) {
      resumed =
          waiting.stream()
              .filter(call -> call.onReady != null && hasSpaceFor(call))
              .limit(CALLS_PER_TURN)
              .toList();
      for (Call<?, ?> call : resumed) {
        waiting.remove(call);
        call.hasHadTurn = false;
      }
      stalled = resumed.isEmpty() ? nextStalled() : null;
      isTurnScheduled = false;
      if (!waiting.isEmpty()) {
        scheduleTurn();
      }
    }
    resumed.forEach(call -> requireNonNull(call.onReady).run());
    if (stalled != null) {
      stalled.cancel();
    }
  }

  private @Nullable Call<?, ?> nextStalled() {
    long now = nanoTime.getAsLong();
    if (isPlentiful() || now - cancelledNanos < CANCEL_GAP_NANOS) {
      return null;
    }
    cancelledNanos = now;
    return holders.stream()
        .filter(call -> !call.context.isCancelled() && now - call.heldSinceNanos >= STALL.toNanos())
        .findFirst()
        .orElse(null);
  }

  /** Counts a reply that was passed to gRPC, unless it has left already. */
  private synchronized void hold(Call<?, ?> call, int bytes) {
    if (call.hasEnded || call.isDrained()) {
      return;
    }
    if (holders.add(call)) {
      call.heldSinceNanos = nanoTime.getAsLong();
      holdersByConnection.merge(call.connection, 1, Integer::sum);
    }
    call.hasHadTurn = true;
    call.heldBytes.addAndGet(bytes);
    usedBytes.addAndGet(bytes);
  }

  private synchronized void releaseIfSent(Call<?, ?> call) {
    if ((call.hasEnded || call.isDrained()) && holders.remove(call)) {
      usedBytes.addAndGet(-call.heldBytes.getAndSet(0));
      holdersByConnection.computeIfPresent(
          call.connection, (key, count) -> count == 1 ? null : count - 1);
    }
  }

  private synchronized void end(Call<?, ?> call) {
    call.hasEnded = true;
    waiting.remove(call);
    releaseIfSent(call);
  }

  /** Returns the failure of a call that cannot wait, and looks for stalled calls to cancel. */
  private Status exhausted() {
    scheduleTurn();
    return Status.UNAVAILABLE.withDescription(
        "the replies that clients have not read yet exceed the limit of "
            + maxBytes
            + " bytes; retry, or increase the server's heap");
  }

  long usedBytes() {
    return usedBytes.get();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  /** How the window of a relayed call is reserved: not at all, in the budget, or as used memory. */
  private enum Window {
    NONE,
    BUDGETED,
    COUNTED
  }

  /** The account of a relayed call. Its fields are guarded by the enclosing object. */
  private final class Relayed implements RelayMemory {
    /** A received byte keeps a whole buffer alive, which holds bytes of other replies too. */
    private static final int WEIGHT = 2;

    /** The unsent replies from which a watch is expected to fill its window too. */
    private static final int BACKLOG_BYTES = WINDOW_BYTES / 4;

    private final Call<?, ?> call;
    private long arrivedBytes;
    private boolean isAdmitted;
    private Window window = Window.NONE;
    private boolean isClosed;

    Relayed(Call<?, ?> call) {
      this.call = call;
    }

    @Override
    public Status receive(long bytes) {
      synchronized (ReplyMemory.this) {
        if (isClosed) {
          return Status.OK;
        }
        call.isRelayed = true;
        arrivedBytes += bytes;
        usedBytes.addAndGet(WEIGHT * bytes);
        if (arrivedBytes + call.heldBytes.get() < LARGE_BYTES) {
          return Status.OK;
        }
        // A watch fails where it would wait on the leader. That leaves memory for other calls, and
        // for the completion of the replies that were admitted before.
        isAdmitted = isAdmitted || !isWatch() || hasSpaceFor(call);
        // The admitted watches can fill the memory. They resume, but a failed scan is lost.
        long limit = isWatch() ? maxBytes : maxBytes + maxBytes / 4;
        return isAdmitted && usedBytes.get() < limit ? Status.OK : exhausted();
      }
    }

    private boolean isWatch() {
      return call.is(KvGrpc.getWatchMethod()) || call.is(KvGrpc.getPacedWatchMethod());
    }

    @Override
    public void received() {
      synchronized (ReplyMemory.this) {
        usedBytes.addAndGet(-WEIGHT * arrivedBytes);
        arrivedBytes = 0;
        isAdmitted = false;
      }
    }

    /**
     * Scans and client streams may always pause, because they would soon fill the memory, and a
     * connection has few. Credit limits what a paced watch reads. Any other watch that keeps
     * falling behind pauses with a window that counts as full.
     */
    @Override
    public boolean tryPause() {
      synchronized (ReplyMemory.this) {
        if (window == Window.NONE && !isClosed) {
          if (!isWatch() || windowBytes + WINDOW_BYTES <= maxBytes / 4) {
            window = Window.BUDGETED;
            windowBytes += WINDOW_BYTES;
          } else if (call.is(KvGrpc.getWatchMethod())
              && call.heldBytes.get() >= BACKLOG_BYTES
              && usedBytes.get() + WINDOW_BYTES < maxBytes / 4 * 3) {
            window = Window.COUNTED;
            usedBytes.addAndGet(WINDOW_BYTES);
          }
        }
        return window != Window.NONE || isClosed;
      }
    }

    @Override
    public void resume() {
      synchronized (ReplyMemory.this) {
        windowBytes -= window == Window.BUDGETED ? WINDOW_BYTES : 0;
        usedBytes.addAndGet(window == Window.COUNTED ? -WINDOW_BYTES : 0);
        window = Window.NONE;
      }
    }

    @Override
    public void close() {
      synchronized (ReplyMemory.this) {
        isClosed = true;
        received();
        resume();
      }
    }
  }

  private final class Call<Q, A> extends SimpleForwardingServerCall<Q, A> {
    private final Context context = Context.current();
    private final Object connection;
    private final boolean canWait;
    private final AtomicLong heldBytes = new AtomicLong();

    /** Null until the handler has started. */
    private volatile @Nullable Runnable onReady;

    /** Whether the call was failed for lack of memory, which its handler learns only later. */
    private volatile boolean hasFailed;

    /** Whether the replies come from the leader, and so were admitted as they arrived. */
    private volatile boolean isRelayed;

    /** Guarded by the enclosing object, as are the next two fields. */
    private long heldSinceNanos;

    private boolean hasHadTurn;
    private boolean hasEnded;

    Call(ServerCall<Q, A> call, boolean canWait) {
      super(call);
      this.canWait = canWait;
      Object address = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      this.connection = address == null ? call : address;
    }

    boolean is(MethodDescriptor<?, ?> method) {
      return getMethodDescriptor().getFullMethodName().equals(method.getFullMethodName());
    }

    boolean isDrained() {
      return super.isReady();
    }

    @Override
    public boolean isReady() {
      return isDrained() && (!canWait || admit(this));
    }

    @Override
    public void sendMessage(A reply) {
      if (hasFailed) {
        return;
      }
      if (heldBytes.get() > 0) {
        releaseIfSent(this);
      }
      int bytes = ((MessageLite) reply).getSerializedSize();
      if (!canWait && !isRelayed && bytes >= LARGE_BYTES && usedBytes.get() >= maxBytes) {
        hasFailed = true;
        super.close(exhausted(), new Metadata());
        return;
      }
      super.sendMessage(reply);
      if (!isDrained()) {
        hold(this, bytes);
      }
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (!hasFailed) {
        super.close(status, trailers);
      }
    }

    void cancel() {
      LOG.warn(
          "Cancelling a call of {}: it has not read a reply for {} s, and unsent replies take {} of {} bytes",
          connection,
          STALL.toSeconds(),
          usedBytes.get(),
          maxBytes);
      StreamReset.reset(context);
    }

    ServerCall.Listener<Q> listen(ServerCall.Listener<Q> handler) {
      onReady = handler::onReady;
      return new SimpleForwardingServerCallListener<>(handler) {
        @Override
        public void onReady() {
          releaseIfSent(Call.this);
          handler.onReady();
        }

        @Override
        public void onCancel() {
          end(Call.this);
          handler.onCancel();
        }

        @Override
        public void onComplete() {
          end(Call.this);
          if (hasFailed) {
            handler.onCancel();
          } else {
            handler.onComplete();
          }
        }
      };
    }
  }
}
