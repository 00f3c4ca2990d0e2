package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Settles calls under the engine's lock, and tells their callers without it. Those of the
 * synchronous client are told at once, since that only wakes a thread; all others of one step are
 * told by one task of the callback executor.
 */
public final class Completions {
  /** Ample time for a thread that only has to complete a future. */
  private static final long FINISH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long POLL_NANOS = 50_000;

  private final int maxOperations;
  private final long maxBytes;
  private final AtomicInteger operations = new AtomicInteger();

  /** Counted apart, so that they work when everything else is stuck. */
  private final AtomicInteger resolves = new AtomicInteger();

  private final AtomicLong bytes = new AtomicLong();
  private final Executor executor;
  private final ClientThreads threads;

  /** Completes the futures unless the application has supplied an executor. */
  private final @Nullable SharedWorkers shared;

  /** Whether a delivery is stuck in the queue of {@link #shared}, so that later ones bypass it. */
  private volatile boolean isSharedBlocked;

  private final AtomicBoolean isFinished = new AtomicBoolean();

  /** Bytes of values that were read and wait for the callback executor. */
  private final AtomicLong undeliveredBytes = new AtomicLong();

  /** Run after callbacks, to send the calls that they made. */
  private final Runnable delivered;

  /** Set in threads that are running callbacks. */
  private final ThreadLocal<Boolean> delivering = new ThreadLocal<>();

  /** Those that still have callers to tell. */
  private final Set<Delivery> deliveries = ConcurrentHashMap.newKeySet();

  /** Settled in this step. Guarded by the engine's lock. */
  private List<PendingCall<?>> settled = new ArrayList<>();

  /** Accepted calls that aren't settled. Guarded by the engine's lock. */
  private int unsettled;

  /**
   * @param maxOperations bounds the calls that wait until their callers are told, as does the next
   * @param delivered run by each thread that has run callbacks, without the lock
   */
  Completions(int maxOperations, long maxBytes, Executor executor, Runnable delivered) {
    this.maxOperations = maxOperations;
    this.maxBytes = maxBytes;
    this.executor = executor;
    this.threads = executor instanceof ClientThreads own ? own : new ClientThreads();
    this.shared = executor instanceof ClientThreads ? SharedWorkers.join() : null;
    this.delivered = delivered;
  }

  /** Takes room for a call, without the lock. Returns the failure if there is none. */
  @Nullable Failure acquire(PendingCall<?> call) {
    int count = occupy(call, 1);
    // What takes no bytes doesn't mind another call that holds too many until it is refused.
    long total = call.isVital() || call.bytes() == 0 ? 0 : bytes.get();
    if (count <= maxOperations && total <= maxBytes) {
      return null;
    }
    occupy(call, -1);
    String what =
        count > maxOperations
            ? "too many pending operations: limit "
                + maxOperations
                + "; wait for earlier calls or raise maxPendingOperations"
            : "too many pending bytes: "
                + total
                + " with this call, limit "
                + maxBytes
                + "; wait for earlier calls or raise maxPendingBytes";
    return new Failure(Failure.Kind.OVERLOADED, what);
  }

  /** Takes room for a call, or gives it back. Returns how many calls there are. */
  private int occupy(PendingCall<?> call, int sign) {
    if (call.isVital()) {
      return 0;
    }
    bytes.addAndGet((long) sign * call.bytes());
    return (call instanceof PendingResolve ? resolves : operations).addAndGet(sign);
  }

  /** Whether the current thread is running callbacks; it runs {@code delivered} afterwards. */
  boolean isDelivering() {
    return delivering.get() != null;
  }

  void accepted() {
    unsettled++;
  }

  int unsettled() {
    return unsettled;
  }

  /** Whether some callers of settled calls have yet to be told. */
  boolean areDue() {
    return !deliveries.isEmpty();
  }

  /**
   * Settles a call; does nothing if it was settled before.
   *
   * @param failure null if it has its answer
   */
  <A> void settle(PendingCall<A> call, @Nullable A answer, @Nullable Failure failure) {
    if (!call.isSettled()) {
      call.settle(answer, failure);
      unsettled--;
      settled.add(call);
    }
  }

  void fail(PendingCall<?> call, Failure failure) {
    settle(call, null, failure);
  }

  /** As {@link #fail}, for a call whose answer may still come. */
  void giveUp(PendingCall<?> call, Failure why) {
    if (!call.isSettled()) {
      fail(call, call.giveUp() ? why.asUnknown() : why);
    }
  }

  /** Removes and returns the calls that were settled since the last time. */
  List<PendingCall<?>> take() {
    if (settled.isEmpty()) {
      return List.of();
    }
    List<PendingCall<?>> taken = settled;
    settled = new ArrayList<>();
    return taken;
  }

  /**
   * Tells the callers. Called without the lock.
   *
   * @param consumed lets the connection receive another message. It normally runs immediately, so
   *     that a busy callback executor delays neither synchronous calls nor lease renewals. Only if
   *     more than the limit of pending bytes is undelivered does it wait for the executor
   */
  void deliver(List<PendingCall<?>> calls, Runnable consumed) {
    List<PendingCall<?>> indirect = new ArrayList<>();
    for (PendingCall<?> call : calls) {
      if (call.isDirect()) {
        tell(call);
      } else {
        indirect.add(call);
      }
    }
    if (indirect.isEmpty()) {
      consumed.run();
      return;
    }
    long size = valueBytes(indirect);
    boolean isFull = undeliveredBytes.addAndGet(size) > maxBytes && size > 0;
    if (!isFull) {
      consumed.run();
    }
    Delivery delivery =
        new Delivery(
            indirect,
            () -> {
              undeliveredBytes.addAndGet(-size);
              if (isFull) {
                consumed.run();
              }
            });
    deliveries.add(delivery);
    if (!offerToShared(delivery)) {
      execute(delivery);
    }
  }

  private boolean offerToShared(Delivery delivery) {
    if (shared == null || isSharedBlocked || isFinished.get()) {
      return false;
    }
    delivery.isQueued = true;
    try {
      shared.execute(
          () -> {
            delivery.isQueued = false;
            isSharedBlocked = false;
            delivery.run();
          });
      return true;
    } catch (RejectedExecutionException e) {
      // The last client has closed meanwhile.
      return false;
    }
  }

  /** Uses no streams, because it runs on the network thread for every result. */
  private static long valueBytes(List<PendingCall<?>> calls) {
    long size = 0;
    for (PendingCall<?> call : calls) {
      if (call instanceof PendingRead read && read.failure() == null) {
        for (var result : read.answer()) {
          size += result.getValue().size();
        }
      }
    }
    return size;
  }

  private void tell(PendingCall<?> call) {
    occupy(call, -1);
    call.end();
  }

  /**
   * Runs a task on the callback executor; on the client's threads if it needs them or is rejected.
   */
  void execute(Runnable task) {
    try {
      (task instanceof ClientThreads.Task ? threads : executor).execute(task);
    } catch (RuntimeException e) {
      // The user's executor was shut down or is full; the futures must complete anyway.
      threads.execute(task);
    }
  }

  /**
   * Starts another task for each delivery that a blocking callback has held up since the last call.
   * Called by the ticker's thread.
   */
  void rescue() {
    for (Delivery delivery : deliveries) {
      if (delivery.isStuck()) {
        if (delivery.isQueued) {
          isSharedBlocked = true;
          // The pool may have started it just before the flag was set.
          if (!delivery.isQueued) {
            isSharedBlocked = false;
          }
        }
        execute(delivery);
      }
    }
  }

  /** Completes the futures of all settled calls, and stops the threads. */
  void finish() {
    long end = System.nanoTime() + FINISH_NANOS;
    boolean wasFinished = isFinished.getAndSet(true);
    deliveries.forEach(delivery -> delivery.finish(end));
    if (shared != null && !wasFinished) {
      shared.leave(end);
    }
    threads.close(end);
  }

  /** Tells the callers of some calls. Several threads may run it: they share the calls. */
  private final class Delivery implements Runnable {
    private final List<PendingCall<?>> calls;
    private final Runnable allTaken;
    private final AtomicInteger next = new AtomicInteger();

    /** Whether it waits in the queue of the shared pool. */
    private volatile boolean isQueued;

    /** The progress at the last check and at the last rescue. Used by the ticker's thread alone. */
    private int seen = -1;

    private int rescuedAt = -1;

    Delivery(List<PendingCall<?>> calls, Runnable allTaken) {
      this.calls = calls;
      this.allTaken = allTaken;
    }

    @Override
    public void run() {
      // A single callback has no others to share a batch with. Deliveries nest if the executor runs
      // tasks on the calling thread.
      if (calls.size() == 1 || isDelivering()) {
        tellAll();
        return;
      }
      delivering.set(true);
      try {
        tellAll();
      } finally {
        delivering.remove();
        delivered.run();
      }
    }

    private void tellAll() {
      int size = calls.size();
      for (int i = next.getAndIncrement(); i < size; i = next.getAndIncrement()) {
        boolean last = i == size - 1;
        if (last) {
          allTaken.run();
        }
        tell(calls.get(i));
        if (last) {
          deliveries.remove(this);
        }
      }
    }

    /** Tells the remaining callers, and waits until other threads have told theirs. */
    void finish(long endNanos) {
      tellAll();
      for (PendingCall<?> call : calls) {
        while (!call.isDone() && endNanos - System.nanoTime() > 0) {
          LockSupport.parkNanos(this, POLL_NANOS);
        }
      }
    }

    /**
     * Returns whether it has made no progress since the last check, although it has started or is
     * in the shared pool. True only once for each position, so that a slow executor is not flooded.
     */
    boolean isStuck() {
      int now = next.get();
      boolean stuck =
          (now > 0 || isQueued) && now < calls.size() && now == seen && now != rescuedAt;
      seen = now;
      if (stuck) {
        rescuedAt = now;
      }
      return stuck;
    }
  }
}
