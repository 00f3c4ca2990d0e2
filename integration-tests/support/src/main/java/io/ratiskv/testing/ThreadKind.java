package io.ratiskv.testing;

import static java.util.concurrent.ForkJoinPool.defaultForkJoinWorkerThreadFactory;

import java.lang.management.ManagementFactory;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import jdk.management.VirtualThreadSchedulerMXBean;
import org.jspecify.annotations.Nullable;

/** The kinds of thread from which applications make blocking calls. */
public enum ThreadKind {
  PLATFORM,

  /** Virtual threads. While they are open, all virtual threads of the JVM share one carrier. */
  VIRTUAL,

  COMMON_POOL,

  /** The workers of a {@link ForkJoinPool} that cannot start another one when they block. */
  FULL_POOL;

  private static final VirtualThreadSchedulerMXBean SCHEDULER =
      ManagementFactory.getPlatformMXBean(VirtualThreadSchedulerMXBean.class);
  private static final int USUAL_CARRIERS = SCHEDULER.getParallelism();

  /** The number of open instances of {@link #VIRTUAL}. Guarded by this class. */
  private static int openVirtual;

  /**
   * Returns threads of this kind.
   *
   * @param workers the size of a {@link #FULL_POOL}
   */
  public Threads open(int workers) {
    return switch (this) {
      case PLATFORM -> new Threads(Thread.ofPlatform().daemon()::start, () -> {});
      case VIRTUAL -> {
        countVirtual(1);
        yield new Threads(Thread::startVirtualThread, () -> countVirtual(-1));
      }
      case COMMON_POOL -> new Threads(ForkJoinPool.commonPool(), () -> {});
      case FULL_POOL -> {
        ForkJoinPool pool = fullPool(workers);
        yield new Threads(pool, pool::shutdown);
      }
    };
  }

  private static ForkJoinPool fullPool(int size) {
    return new ForkJoinPool(
        size,
        defaultForkJoinWorkerThreadFactory,
        null,
        true,
        size,
        size,
        size,
        null,
        1,
        TimeUnit.MINUTES);
  }

  private static synchronized void countVirtual(int change) {
    openVirtual += change;
    SCHEDULER.setParallelism(openVirtual > 0 ? 1 : USUAL_CARRIERS);
  }

  /** Threads of one kind. Close them once; that does not wait for their tasks. */
  public static final class Threads implements Executor, AutoCloseable {
    private final Executor executor;
    private final Runnable end;

    private Threads(Executor executor, Runnable end) {
      this.executor = executor;
      this.end = end;
    }

    @Override
    public void execute(Runnable task) {
      executor.execute(task);
    }

    /**
     * Starts a task, which first queues an unrelated one. The future fails if the task's thread
     * runs that one before the task has ended.
     */
    public <T extends @Nullable Object> Future<T> start(Callable<T> task) {
      FutureTask<T> future = new FutureTask<>(() -> besideUnrelatedTask(task));
      var _ = CompletableFuture.runAsync(future, executor);
      return future;
    }

    private <T extends @Nullable Object> T besideUnrelatedTask(Callable<T> task) throws Exception {
      Thread thread = Thread.currentThread();
      AtomicBoolean ranHere = new AtomicBoolean();
      var _ =
          CompletableFuture.runAsync(
              () -> ranHere.set(thread.equals(Thread.currentThread())), executor);
      T result = task.call();
      if (ranHere.get()) {
        throw new AssertionError("the thread ran an unrelated task while it waited");
      }
      return result;
    }

    @Override
    public void close() {
      end.run();
    }
  }
}
