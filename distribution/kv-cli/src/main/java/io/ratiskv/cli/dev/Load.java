package io.ratiskv.cli.dev;

import io.ratiskv.cli.dev.Workload.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Generates load for a fixed time and measures it. In a closed loop, each response triggers the
 * next call.
 *
 * <p>At a fixed rate (open loop), calls are due at equal intervals, as if they came from many
 * independent users. Latency is measured from the due time, so time spent queued while the cluster
 * or this process stalls is included. This avoids coordinated omission.
 */
class Load {
  /** One client connection that receives load. */
  interface Target {
    /** Starts a call without waiting for its response. Must be thread-safe. */
    CompletableFuture<?> call(Kind kind);
  }

  /** How long to wait for the last responses; longer than a call's timeout. */
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(15);

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /**
   * Delays the next call after a failure, so that callers do not spin while the cluster is down.
   */
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

  private final Supplier<Kind> mix;
  private final List<Target> targets;
  private final boolean isClosed;
  private final double nanosBetween;
  private final int slots;
  private final long begin;
  final Measurement result;

  /** Free in-flight slots. In a closed loop, each caller releases its slot only when it stops. */
  private final Semaphore free;

  private final Thread pacer = new Thread(this::pace, "bench-pace");
  private long made;
  private volatile boolean stopped;

  /**
   * Creates a load generator.
   *
   * @param mix supplies the kind of each call
   * @param begin when the first call is due, as a {@link System#nanoTime} value
   */
  Load(LoadOptions options, Supplier<Kind> mix, List<Target> targets, long begin) {
    this.mix = mix;
    this.targets = targets;
    this.begin = begin;
    isClosed = options.rate == null;
    nanosBetween = options.rate == null ? 0 : (double) SECOND / options.rate;
    slots = options.outstanding() * targets.size();
    free = new Semaphore(isClosed ? 0 : slots);
    long from = begin + options.warm.toNanos();
    result = new Measurement(from, from + options.time.toNanos());
  }

  /**
   * Warms up, measures, and waits for the last responses.
   *
   * @param servers the processes whose CPU time is measured; may be empty
   * @param progress receives a progress line every second
   */
  Measurement run(List<ProcessHandle> servers, Consumer<String> progress)
      throws InterruptedException {
    try {
      start();
      awaitUntil(result.from, "warm-up", progress);
      double clientBefore = cpuSeconds(List.of(ProcessHandle.current()));
      double serversBefore = cpuSeconds(servers);
      awaitUntil(result.until, "measured", progress);
      result.clientSeconds = cpuSeconds(List.of(ProcessHandle.current())) - clientBefore;
      // The difference is negative if a server has exited in the meantime.
      result.serverSeconds = Math.max(0, cpuSeconds(servers) - serversBefore);
      stop(DRAIN_TIMEOUT);
      return result;
    } finally {
      stopped = true;
      pacer.interrupt();
    }
  }

  /** Returns the total CPU time of the processes so far. An exited process counts as zero. */
  private static double cpuSeconds(List<ProcessHandle> processes) {
    return processes.stream()
        .mapToDouble(
            one -> one.info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / (double) SECOND)
        .sum();
  }

  private void awaitUntil(long until, String phase, Consumer<String> progress)
      throws InterruptedException {
    long start = nanos();
    long succeeded = result.succeeded.sum();
    for (long at = start; at - until < 0; ) {
      long next = Math.min(at + SECOND, until);
      awaitUntil(next);
      long now = result.succeeded.sum();
      progress.accept(
          String.format(
              Locale.ROOT,
              "%-8s %4d s  %9.0f/s  outstanding %d  failed %d",
              phase,
              Math.round((double) (next - start) / SECOND),
              (now - succeeded) * (double) SECOND / (next - at),
              result.outstanding.get(),
              result.failed.sum()));
      succeeded = now;
      at = next;
    }
  }

  /** Returns {@link System#nanoTime}. Tests override this with a fake clock. */
  long nanos() {
    return System.nanoTime();
  }

  /** Blocks until the deadline; returns immediately if it has passed. */
  void awaitUntil(long deadline) throws InterruptedException {
    for (long left = deadline - nanos(); left > 0; left = deadline - nanos()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      LockSupport.parkNanos(this, left);
    }
  }

  void start() {
    if (isClosed) {
      for (int caller = 0; caller < slots; caller++) {
        call(targets.get(caller % targets.size()), nanos());
      }
    } else {
      pacer.setDaemon(true);
      pacer.start();
    }
  }

  private void pace() {
    try {
      makeCalls();
    } catch (InterruptedException e) {
      result.neverMade = (long) Math.ceil((result.until - begin) / nanosBetween) - made;
    }
  }

  /** Issues calls at the fixed rate, and returns when all scheduled calls have been sent. */
  void makeCalls() throws InterruptedException {
    for (long due = begin; due - result.until < 0; due = begin + (long) (made * nanosBetween)) {
      awaitUntil(due);
      free.acquire();
      result.late(due, nanos());
      call(targets.get((int) (made % targets.size())), due);
      made++;
    }
  }

  private void call(Target target, long due) {
    Kind kind = mix.get();
    result.outstanding.incrementAndGet();
    CompletableFuture<?> response;
    try {
      response = target.call(kind);
    } catch (RuntimeException e) {
      response = CompletableFuture.failedFuture(e);
    }
    // If the call is already complete, issuing the next one on this thread would recurse
    // unboundedly.
    Executor next = response.isDone() ? ForkJoinPool.commonPool() : Runnable::run;
    var _ =
        response.whenComplete((completed, failure) -> {
          result.end(kind, due, nanos(), failure);
          completed(target, failure, next);
        });
  }

  private void completed(Target target, @Nullable Throwable failure, Executor next) {
    if (stopped || !isClosed) {
      free.release();
    } else {
      (failure == null ? next : LATER).execute(() -> call(target, nanos()));
    }
  }

  /**
   * Stops issuing calls and waits for the outstanding responses.
   *
   * @param limit how long overdue calls may still be sent, and then how long to wait for responses
   */
  void stop(Duration limit) throws InterruptedException {
    stopped = true;
    pacer.join(limit.toMillis() + 1);
    pacer.interrupt();
    pacer.join();
    var _ = free.tryAcquire(slots, limit.toMillis(), TimeUnit.MILLISECONDS);
  }
}
