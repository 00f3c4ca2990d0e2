package io.ratiskv.client.internal.engine;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs the background work of one client on {@link SharedWorkers}. Unless the application supplies
 * an executor, it also runs the client's listeners, and the callbacks that the small pool cannot.
 *
 * <p>A task never waits for another one, so a blocked callback cannot delay a lock or a lease. The
 * number of threads is bounded by the clients' pending calls, open streams and leases, each of
 * which has at most one task at a time.
 */
public final class ClientThreads implements Executor {
  /** A task that must run on these threads even if the application supplied an executor. */
  @FunctionalInterface
  public interface Task extends Runnable {}

  private static final long POLL_NANOS = 200_000;

  final SharedWorkers workers;
  private final AtomicInteger unfinished = new AtomicInteger();
  private final Set<Thread> running = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isClosed = new AtomicBoolean();

  /** Joins the shared threads. The client that gets this object leaves them when it closes. */
  public ClientThreads() {
    this(SharedWorkers.join());
  }

  ClientThreads(SharedWorkers workers) {
    this.workers = workers;
  }

  @Override
  public void execute(Runnable task) {
    unfinished.incrementAndGet();
    workers.executeNow(() -> {
      running.add(Thread.currentThread());
      try {
        task.run();
      } finally {
        running.remove(Thread.currentThread());
        unfinished.decrementAndGet();
      }
    });
  }

  /** Waits for the client's other tasks, until {@code endNanos} or an interrupt. */
  void close(long endNanos) {
    Thread caller = Thread.currentThread();
    int own = running.contains(caller) ? 1 : 0;
    while (unfinished.get() > own && endNanos - System.nanoTime() > 0 && !caller.isInterrupted()) {
      LockSupport.parkNanos(this, POLL_NANOS);
    }
    if (!isClosed.getAndSet(true)) {
      workers.leave(endNanos);
    }
  }
}
