package io.ratiskv.service.diagnostics;

import io.ratiskv.protocol.v1.ClientList;
import io.ratiskv.protocol.v1.DiagnosticsGrpc;
import io.ratiskv.protocol.v1.LeasedKeyList;
import io.ratiskv.protocol.v1.ListClientsRequest;
import io.ratiskv.protocol.v1.ListLeasedKeysRequest;
import io.ratiskv.protocol.v1.LoadReport;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.SampleLoadRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.server.AdminFailures;
import io.ratiskv.service.commit.ClusterClock;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.runtime.TaskThread;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Implements the Diagnostics gRPC service. One thread runs all calls, step by step. A call ends
 * before its next step if it was cancelled, or if this server no longer leads.
 */
public final class DiagnosticsHandler extends DiagnosticsGrpc.DiagnosticsImplBase
    implements AutoCloseable {
  /** The longest sample. */
  public static final long MAX_SAMPLE_MILLIS = 5 * 60_000;

  /** Bounds the calls in progress, and thereby their memory. */
  private static final int MAX_CALLS = 16;

  private static final long SAMPLE_POLL_MILLIS = 20;

  /** Lets the apply thread run between two steps of a listing. */
  private static final long LISTING_PAUSE_MILLIS = 1;

  private final Committer committer;
  private final Raft raft;
  private final ClusterClock clock;
  private final Clients clients;
  private final TaskThread thread = new TaskThread("kv-diagnostics");
  private final Semaphore calls = new Semaphore(MAX_CALLS);

  /** The work of one call. */
  private interface Work<A> {
    /** Returns the reply, or null if there is a further step. */
    @Nullable A step();

    /** Runs after the last step, even if the call has failed. */
    default void end() {}
  }

  public DiagnosticsHandler(Committer committer, Raft raft, ClusterClock clock, Clients clients) {
    this.committer = committer;
    this.raft = raft;
    this.clock = clock;
    this.clients = clients;
  }

  @Override
  public void listClients(ListClientsRequest request, StreamObserver<ClientList> out) {
    start(out, 0, () -> () -> clients.list(request.getLimit(), request.getGrouped()));
  }

  @Override
  public void listLeasedKeys(ListLeasedKeysRequest request, StreamObserver<LeasedKeyList> out) {
    start(
        out, LISTING_PAUSE_MILLIS, () -> new LeasedKeyListing(raft, clock, clients, request)::step);
  }

  @Override
  public void sampleLoad(SampleLoadRequest request, StreamObserver<LoadReport> out) {
    start(out, SAMPLE_POLL_MILLIS, () -> new Sampling(request));
  }

  private final class Sampling implements Work<LoadReport> {
    private final SampleLoadRequest request;
    private final LoadSample sample = new LoadSample();
    private final long startNanos = System.nanoTime();

    Sampling(SampleLoadRequest request) {
      if (Long.compareUnsigned(request.getMillis(), MAX_SAMPLE_MILLIS) > 0) {
        throw AdminFailures.refused(
            "cannot sample for %s ms, the limit is %d; choose a shorter time"
                .formatted(Long.toUnsignedString(request.getMillis()), MAX_SAMPLE_MILLIS));
      }
      if (clients.sample != null) {
        throw AdminFailures.retryable("another kv top is running; retry when it has ended");
      }
      this.request = request;
      clients.sample = sample;
    }

    @Override
    public @Nullable LoadReport step() {
      boolean isOver =
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos) >= request.getMillis();
      return isOver ? sample.end(request.getLimit(), request.getGrouped()) : null;
    }

    @Override
    public void end() {
      clients.sample = null;
    }
  }

  private <A> void start(StreamObserver<A> out, long pauseMillis, Supplier<Work<A>> work) {
    if (!calls.tryAcquire()) {
      out.onError(
          AdminFailures.retryable(
              "the limit of " + MAX_CALLS + " diagnostic calls at a time is reached; retry later"));
      return;
    }
    // With a handler, a reply to a cancelled call does not throw.
    ((ServerCallStreamObserver<A>) out).setOnCancelHandler(() -> {});
    thread.execute(new Call<>(out, pauseMillis, work));
  }

  private final class Call<A> implements Runnable {
    private final Context context = Context.current();
    private final StreamObserver<A> out;
    private final long pauseMillis;
    private final Supplier<Work<A>> start;
    private @Nullable Work<A> work;

    Call(StreamObserver<A> out, long pauseMillis, Supplier<Work<A>> start) {
      this.out = out;
      this.pauseMillis = pauseMillis;
      this.start = start;
    }

    @Override
    public void run() {
      A reply;
      try {
        reply = step();
      } catch (RuntimeException e) {
        end();
        out.onError(AdminFailures.asStatus(e));
        return;
      }
      if (reply == null) {
        var _ = thread.schedule(this, pauseMillis, TimeUnit.MILLISECONDS);
      } else {
        end();
        out.onNext(reply);
        out.onCompleted();
      }
    }

    private @Nullable A step() {
      if (context.isCancelled()) {
        throw AdminFailures.retryable("the call was cancelled");
      }
      Refusal.Builder refusal = committer.checkLeader();
      if (refusal != null) {
        throw AdminFailures.retryable(refusal.getMessage());
      }
      if (work == null) {
        work = start.get();
      }
      return work.step();
    }

    private void end() {
      calls.release();
      if (work != null) {
        work.end();
      }
    }
  }

  /** Stops the thread. Call it after the client port is closed. */
  @Override
  public void close() {
    thread.shutdownNow();
  }
}
