package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.client.RequestMetrics.Kind;
import io.ratiskv.service.client.RequestMetrics.Outcome;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.Refusals;
import io.ratiskv.service.commit.Request;
import io.ratiskv.service.config.ServiceLimits;
import io.ratiskv.statemachine.DaemonThreads;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.MalformedException;
import io.ratiskv.statemachine.core.OperationDecoder;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scans or the watches of all clients. One thread makes and sends their replies. Any thread may
 * call the public methods.
 *
 * @param <C> what they are
 */
abstract class RangeCalls<C extends RangeCalls.Call<?>> implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RangeCalls.class);

  private static final String INTERNAL_ERROR = "internal server error; see the server's log";

  final Committer committer;
  final RequestMetrics requests;

  /** After {@link #close} it drops what it is given: all calls are cancelled by then. */
  final ScheduledThreadPoolExecutor thread;

  /** Those that count. Changed by the thread alone. */
  final Set<C> open = ConcurrentHashMap.newKeySet();

  /**
   * The heap that the data and the old values retained by open calls may use together, in bytes.
   * Only tests change it.
   */
  volatile long heapBudget = ServiceLimits.DEFAULT.dataBytes() / 2 * 3;

  private final String name;
  private final ServerIdentity identity;
  private final int limit;

  /** Creates an object without calls, which are checked once in a period. */
  RangeCalls(
      String name,
      ServerIdentity identity,
      Committer committer,
      RequestMetrics requests,
      int limit,
      Duration period) {
    this.name = name;
    this.identity = identity;
    this.committer = committer;
    this.requests = requests;
    this.limit = limit;
    thread =
        new ScheduledThreadPoolExecutor(
            1, DaemonThreads.named("kv-" + name), new ThreadPoolExecutor.DiscardPolicy());
    var unused =
        thread.scheduleWithFixedDelay(
            this::safeCheck, period.toNanos(), period.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void safeCheck() {
    try {
      check();
    } catch (RuntimeException e) {
      LOG.error("Closing all {} after an internal error", name, e);
      endAll(Refusals.of(Code.UNAVAILABLE, INTERNAL_ERROR));
    }
  }

  void check() {
    open.forEach(call -> call.run(call::check));
  }

  final void endAll(Refusal.Builder refusal) {
    open.forEach(call -> call.run(() -> call.end(refusal)));
  }

  /** Begins a call, or refuses it. To be called while it starts. */
  final void begin(C call, Authorizer access) {
    Refusal.Builder refusal = refusal(call.range, access);
    if (refusal == null) {
      refusal = call.range.getStale() ? committer.offerStale(call) : committer.offerAndSubmit(call);
    }
    if (refusal != null) {
      call.refused(refusal);
    }
  }

  private Refusal.@Nullable Builder refusal(ScanRequest range, Authorizer access) {
    try {
      OperationDecoder.checkKeyLength(range.getFrom().size());
      OperationDecoder.checkKeyLength(range.getEnd().size());
    } catch (MalformedException e) {
      return Refusals.of(e);
    }
    Refusal.Builder refusal = Refusals.wrongCluster(range.getCluster(), identity);
    if (refusal == null) {
      refusal = access.toAsk();
    }
    return refusal == null ? access.toScan(range) : refusal;
  }

  /** Why there may not be one more; null if there may. */
  final Refusal.@Nullable Builder full() {
    int next = open.size() + 1;
    return next <= limit
        ? null
        : Refusals.of(Code.OVERLOADED, next + " " + name + " are open, the limit is " + limit)
            .setActual(next)
            .setLimit(limit);
  }

  /** Returns whether a call must fail so that the old values of its view can be freed. */
  final boolean retainsTooMuch(ScanPages view) {
    KvState current = committer.raft().state();
    // A store above the default limit, which max-data allows, still gets a share for its scans.
    long free = Math.max(heapBudget - current.dataBytes(), heapBudget / 6);
    return view.retainedBytes(current, open.size()) > free;
  }

  /** Counts a call until it ends. If there are too many, it ends now, and this returns false. */
  final boolean opens(C call) {
    Refusal.Builder full = open.contains(call) ? null : full();
    if (full != null) {
      call.end(full);
      return false;
    }
    open.add(call);
    return true;
  }

  /** How many are open. */
  public int open() {
    return open.size();
  }

  /** To be called once the port for clients is closed. */
  @Override
  public void close() {
    thread.shutdownNow();
  }

  /**
   * A scan or a watch. It is proved like a read, and then answered with many replies, as fast as
   * its client reads.
   *
   * <p>Only the thread of its registry calls the methods that aren't those of a request, and uses
   * what isn't final.
   *
   * @param <M> a reply
   */
  abstract static class Call<M> implements Request.ReadOnly {
    final ScanRequest range;
    final ServerCallStreamObserver<M> out;
    private final RangeCalls<?> calls;
    private final Kind kind;
    private final long arrivedNanos = System.nanoTime();

    /** When the client got something last. */
    long sentNanos = arrivedNanos;

    private boolean isAnswered;
    boolean ended;

    /** To be created while the call starts: gRPC takes handlers only then. */
    Call(RangeCalls<?> calls, Kind kind, ScanRequest range, ServerCallStreamObserver<M> out) {
      this.calls = calls;
      this.kind = kind;
      this.range = range;
      this.out = out;
      out.setOnReadyHandler(() -> later(this::proceed));
      out.setOnCancelHandler(() -> later(this::end));
    }

    /** Sends the next reply if there is one and the client is ready. */
    abstract void proceed();

    /**
     * Ends it if it has waited for its client for too long. Called now and then while it is open.
     */
    abstract void check();

    abstract M reply(Refusal.Builder refusal);

    @Override
    public final int bytes() {
      return range.getSerializedSize();
    }

    @Override
    public final void refused(Refusal.Builder refusal) {
      later(() -> end(refusal));
    }

    /** Runs a task on the thread, unless the call has ended by then. Any thread may ask for it. */
    final void later(Runnable task) {
      calls.thread.execute(() -> run(task));
    }

    final void run(Runnable task) {
      try {
        if (!ended) {
          task.run();
        }
      } catch (RuntimeException e) {
        LOG.error("Closing one of the {} after an internal error", calls.name, e);
        fail(Status.INTERNAL.withDescription(INTERNAL_ERROR));
      }
    }

    final void send(M reply) {
      answered(Outcome.DONE);
      sentNanos = System.nanoTime();
      out.onNext(reply);
    }

    private void answered(Outcome outcome) {
      if (!isAnswered) {
        isAnswered = true;
        calls.requests.ended(kind, outcome, arrivedNanos);
      }
    }

    /** Sends the last reply. */
    final void complete(M last) {
      end();
      send(last);
      out.onCompleted();
    }

    final void end(Refusal.Builder refusal) {
      if (!ended) {
        answered(Outcome.of(refusal.setUnknown(false)));
        complete(reply(refusal));
      }
    }

    final void fail(Status status) {
      if (!ended) {
        end();
        out.onError(status.asRuntimeException());
      }
    }

    /** Frees what it holds. */
    void end() {
      ended = true;
      calls.open.remove(this);
    }
  }
}
