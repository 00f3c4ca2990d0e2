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
 * Makes calls for a while, and measures them. In a closed loop each answer makes room for the next
 * call.
 *
 * <p>At a fixed rate, calls are due at equal intervals, as they would come from many users who
 * don't wait for each other. Latencies count from when a call was due: while the cluster stalls, or
 * this process does, the calls that pile up wait, and their waiting is part of the figures.
 */
class Load {
  /** A client. */
  interface Target {
    /** Makes a call, and doesn't wait for its answer. Several threads do so. */
    CompletableFuture<?> call(Kind kind);
  }

  /** Longer than a call may take. */
  private static final Duration LAST_ANSWERS = Duration.ofSeconds(15);

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** After a failure: callers of a dead cluster must not spin. */
  private static final Executor LATER =
      CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS);

  private final Supplier<Kind> mix;
  private final List<Target> targets;
  private final boolean isClosed;
  private final double nanosBetween;
  private final int places;
  private final long begin;
  final Measurement result;

  /** In a closed loop, a caller gives its place back when it ends. */
  private final Semaphore free;

  private final Thread pacer = new Thread(this::pace, "bench-pace");
  private long made;
  private volatile boolean stopped;

  /**
   * @param mix says of which kind the next call is
   * @param begin when the first call is due
   */
  Load(LoadOptions options, Supplier<Kind> mix, List<Target> targets, long begin) {
    this.mix = mix;
    this.targets = targets;
    this.begin = begin;
    isClosed = options.rate == null;
    nanosBetween = options.rate == null ? 0 : (double) SECOND / options.rate;
    places = options.outstanding() * targets.size();
    free = new Semaphore(isClosed ? 0 : places);
    long from = begin + options.warm.toNanos();
    result = new Measurement(from, from + options.time.toNanos());
  }

  /**
   * Warms up, measures, and waits for the last answers.
   *
   * @param servers processes whose processor time is to be counted; may be empty
   * @param progress is told each second how it goes
   */
  Measurement run(List<ProcessHandle> servers, Consumer<String> progress)
      throws InterruptedException {
    try {
      start();
      awaitUntil(result.from, "warm-up", progress);
      double clientBefore = processorSeconds(List.of(ProcessHandle.current()));
      double serversBefore = processorSeconds(servers);
      awaitUntil(result.until, "measured", progress);
      result.clientSeconds = processorSeconds(List.of(ProcessHandle.current())) - clientBefore;
      // A server that has ended meanwhile makes the difference negative.
      result.serverSeconds = Math.max(0, processorSeconds(servers) - serversBefore);
      stop(LAST_ANSWERS);
      return result;
    } finally {
      stopped = true;
      pacer.interrupt();
    }
  }

  /** Until now. A process that has ended counts as zero. */
  private static double processorSeconds(List<ProcessHandle> processes) {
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

  /** As {@link System#nanoTime}. */
  long nanos() {
    return System.nanoTime();
  }

  /** Returns at that time or later; at once if it is over. */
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
      for (int caller = 0; caller < places; caller++) {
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

  /** Returns when all calls of a fixed rate are made. */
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
    CompletableFuture<?> answer;
    try {
      answer = target.call(kind);
    } catch (RuntimeException e) {
      answer = CompletableFuture.failedFuture(e);
    }
    // The next call on this thread would make the stack grow with each such answer.
    Executor next = answer.isDone() ? ForkJoinPool.commonPool() : Runnable::run;
    var unused =
        answer.whenComplete(
            (answered, failure) -> {
              result.end(kind, due, nanos(), failure);
              answered(target, failure, next);
            });
  }

  private void answered(Target target, @Nullable Throwable failure, Executor next) {
    if (stopped || !isClosed) {
      free.release();
    } else {
      (failure == null ? next : LATER).execute(() -> call(target, nanos()));
    }
  }

  /**
   * Begins no further calls, and waits for the answers to those it has made.
   *
   * @param limit for calls that are late, which are still made, and again for the answers
   */
  void stop(Duration limit) throws InterruptedException {
    stopped = true;
    pacer.join(limit.toMillis() + 1);
    pacer.interrupt();
    pacer.join();
    boolean unused = free.tryAcquire(places, limit.toMillis(), TimeUnit.MILLISECONDS);
  }
}
