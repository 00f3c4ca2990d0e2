package io.ratiskv.rocksdb;

import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs a number of reads, in parallel if they wait for the disk. Cached reads stay on the calling
 * thread, because waking another one costs more than such a read.
 */
final class ParallelReads {
  /** Together with the caller, enough concurrent reads to keep an SSD busy. */
  private static final int THREADS = 15;

  /** A read that takes longer has probably waited for the disk. */
  private static final long SLOW_NANOS = 60_000;

  private static final int MIN_READS_PER_THREAD = 4;

  /** Shared by the databases of a process; idle threads end. */
  private static final Executor READERS = DaemonThreads.pool("kv-prefetch", THREADS);

  private final int count;
  private final IntConsumer read;
  private final AtomicInteger next = new AtomicInteger();
  private final Semaphore finished = new Semaphore(0);
  private volatile @Nullable Throwable failure;

  private ParallelReads(int count, IntConsumer read) {
    this.count = count;
    this.read = read;
  }

  /**
   * Calls {@code read} with each number below {@code count}, and waits for all calls, even if the
   * thread is interrupted. Rethrows a failure of any of them.
   */
  static void run(int count, IntConsumer read) {
    for (int i = 0; i < count; i++) {
      long startNanos = System.nanoTime();
      read.accept(i);
      int from = i + 1;
      if (System.nanoTime() - startNanos > SLOW_NANOS) {
        new ParallelReads(count - from, rest -> read.accept(from + rest)).runInParallel();
        return;
      }
    }
  }

  private void runInParallel() {
    for (int i = Math.min(THREADS, count / MIN_READS_PER_THREAD); i > 0; i--) {
      READERS.execute(this::work);
    }
    work();
    finished.acquireUninterruptibly(count);
    if (failure instanceof RuntimeException e) {
      throw e;
    } else if (failure instanceof Error e) {
      throw e;
    }
  }

  private void work() {
    int done = 0;
    for (int i = next.getAndIncrement(); i < count; i = next.getAndIncrement(), done++) {
      try {
        if (failure == null) {
          read.accept(i);
        }
      } catch (RuntimeException | Error e) {
        failure = e;
      }
    }
    finished.release(done);
  }
}
