package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.internal.ClientLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Settles calls (records their results) under the engine's lock, and completes their futures
 * outside it. Synchronous calls are completed immediately, since that only wakes a thread. All
 * other calls of one engine step are completed by one task on the callback executor.
 */
public final class Completions {
  /** Ample time for a thread that only has to complete a future. */
  private static final long FINISH_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final long POLL_NANOS = 50_000;

  private final Capacity capacity;
  private final CallbackExecutor executor;
  private final ClientThreads threads;

  /**
   * The deliveries that the application's executor would have run on a network or timer thread.
   * They keep the order that they would have had there.
   */
  private final SerialTasks directDeliveries;

  /** The same for listeners. They have their own queue, because one may wait for a future. */
  private final SerialTasks directListeners;

  /** Completes the futures unless the application has supplied an executor. */
  private final @Nullable SharedWorkers shared;

  /** Whether a delivery is stuck in the queue of {@link #shared}, so that later ones bypass it. */
  private volatile boolean isSharedBlocked;

  private volatile boolean isFinished;

  /** Bytes of values that were read and wait for the callback executor. */
  private final AtomicLong undeliveredBytes = new AtomicLong();

  private volatile long maxReadBytes = Long.MAX_VALUE;

  /** Runs after a group of callbacks, to send the calls that they submitted. */
  private final Runnable delivered;

  /** Set in threads that are running callbacks. */
  private final ThreadLocal<Boolean> delivering = new ThreadLocal<>();

  /** The deliveries that still have futures to complete. */
  private final Set<Delivery> deliveries = ConcurrentHashMap.newKeySet();

  /** The calls settled in this step. Guarded by the engine's lock. */
  private List<PendingCall<?>> settled = new ArrayList<>();

  /** Accepted calls that aren't settled. Guarded by the engine's lock. */
  private int unsettled;

  /** Those of them that renew or release a lease. Guarded by the engine's lock. */
  private int unsettledForLeases;

  /**
   * Creates the completions of one client.
   *
   * @param delivered run without the lock by each thread that has run callbacks
   */
  Completions(Capacity capacity, Executor executor, Runnable delivered) {
    this.capacity = capacity;
    // The application's executor may block the timer, which must then serve no other client.
    this.threads =
        executor instanceof ClientThreads own ? own : new ClientThreads(new SharedWorkers());
    this.executor = new CallbackExecutor(executor, threads);
    this.shared = executor instanceof ClientThreads ? threads.workers : null;
    this.directDeliveries = new SerialTasks(threads);
    this.directListeners = new SerialTasks(threads);
    this.delivered = delivered;
  }

  CallbackExecutor executor() {
    return executor;
  }

  SharedWorkers workers() {
    return threads.workers;
  }

  /**
   * Returns whether the current thread is running callbacks; it runs {@code delivered} afterwards.
   */
  boolean isDelivering() {
    return delivering.get() != null;
  }

  /** Sets the limit on the values of incomplete reads. Undelivered ones get half as much. */
  void limitReads(long limit) {
    maxReadBytes = limit;
  }

  long maxReadBytes() {
    return maxReadBytes;
  }

  /** Returns whether so many values wait for the callback executor that responses are held back. */
  boolean isBackedUp() {
    return undeliveredBytes.get() > Math.min(capacity.maxBytes(), maxReadBytes / 2);
  }

  void accepted(PendingCall<?> call) {
    count(call, 1);
  }

  private void count(PendingCall<?> call, int sign) {
    unsettled += sign;
    unsettledForLeases += call.isForLease() ? sign : 0;
  }

  /** Returns whether each unsettled call only renews or releases a lease. */
  boolean areOnlyForLeases() {
    return unsettled == unsettledForLeases;
  }

  int unsettled() {
    return unsettled;
  }

  /** Returns whether more than one call is unsettled, or was settled in this step. */
  boolean hasSeveralCalls() {
    return unsettled + settled.size() > 1;
  }

  /** Returns whether the first call that this step has settled is synchronous. */
  boolean wakesCaller() {
    return !settled.isEmpty() && settled.get(0).isDirect();
  }

  /** Returns whether this step has settled several calls, the first for a virtual thread. */
  boolean wakesVirtualThreads() {
    return settled.size() > 1 && settled.getFirst().blocksVirtualThread();
  }

  /** Returns whether any settled call still waits for its future to be completed. */
  boolean hasUndelivered() {
    return !deliveries.isEmpty();
  }

  /**
   * Settles a call; does nothing if it was settled before.
   *
   * @param failure null if the call succeeded
   */
  <A> void settle(PendingCall<A> call, @Nullable A response, @Nullable Failure failure) {
    if (!call.isSettled()) {
      call.settle(response, failure);
      count(call, -1);
      settled.add(call);
      if (call.isCancelled()) {
        // Under the lock, so that the capacity is free when any thread's cancel returns.
        capacity.release(call);
      }
    }
  }

  void fail(PendingCall<?> call, Failure failure) {
    settle(call, null, failure);
  }

  /** Fails a call that may still be in flight; its outcome is unknown if it can take effect. */
  void giveUp(PendingCall<?> call, Failure why) {
    if (!call.isSettled()) {
      fail(call, call.giveUp() ? why.asUnknown() : why);
    }
  }

  /** Removes and returns the calls that were settled since the last invocation. */
  List<PendingCall<?>> take() {
    if (settled.isEmpty()) {
      return List.of();
    }
    List<PendingCall<?>> taken = settled;
    settled = new ArrayList<>();
    return taken;
  }

  /**
   * Completes the futures of settled calls. Must be called without the lock.
   *
   * @param consumed lets the connection receive another message. It normally runs immediately, so
   *     that a busy callback executor delays neither synchronous calls nor lease renewals. Only if
   *     more than the limit of pending bytes is undelivered does it wait for the executor
   */
  void deliver(List<PendingCall<?>> calls, Runnable consumed) {
    List<PendingCall<?>> indirect = new ArrayList<>();
    for (PendingCall<?> call : calls) {
      if (call.isDirect() || call.isCancelled()) {
        complete(call);
      } else {
        indirect.add(call);
      }
    }
    if (indirect.isEmpty()) {
      consumed.run();
      return;
    }
    long size = valueBytes(indirect);
    undeliveredBytes.addAndGet(size);
    boolean isFull = size > 0 && isBackedUp();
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
      execute(delivery, directDeliveries);
    }
  }

  private boolean offerToShared(Delivery delivery) {
    if (shared == null || isSharedBlocked || isFinished) {
      return false;
    }
    delivery.isQueued = true;
    try {
      shared.execute(() -> {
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
        for (var result : read.response()) {
          size += result.getValue().size();
        }
      }
    }
    return size;
  }

  private void complete(PendingCall<?> call) {
    if (!call.isCancelled()) {
      capacity.release(call);
    }
    call.end();
  }

  /** Runs a task as {@link CallbackExecutor#execute} does. */
  void execute(Runnable task) {
    execute(task, directListeners);
  }

  private void execute(Runnable task, Executor ifCritical) {
    executor.execute(task, diverted -> (isFinished ? threads : ifCritical).execute(diverted));
  }

  /**
   * Starts another task for each delivery that a blocking callback has held up since the last call.
   * Called by the ticker's thread.
   */
  void rescue() {
    long now = System.nanoTime();
    for (Delivery delivery : deliveries) {
      if (delivery.hasProgressed()) {
        directDeliveries.progressed(now);
      }
      if (delivery.isStuck()) {
        if (delivery.isQueued) {
          isSharedBlocked = true;
          // The pool may have started the delivery just before the flag was set.
          if (!delivery.isQueued) {
            isSharedBlocked = false;
          }
        }
        execute(delivery, threads);
      }
    }
    directDeliveries.rescue(now);
    directListeners.rescue(now);
  }

  /** Completes the futures of all settled calls, and stops the threads. */
  void finish() {
    awaitDirectDeliveries();
    long end = System.nanoTime() + FINISH_NANOS;
    isFinished = true;
    deliveries.forEach(delivery -> delivery.finish(end));
    threads.close(end);
    // No tick follows that could let them pass a blocked listener.
    directListeners.continueOnAnotherThread();
    ClientLog.flush(end);
  }

  /** Lets queued deliveries keep their order, unless one blocks or is closing the client. */
  private void awaitDirectDeliveries() {
    int incomplete = capacity.operations();
    while (directDeliveries.isAdvancingElsewhere(System.nanoTime())
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(this, POLL_NANOS);
      if (capacity.operations() < incomplete) {
        incomplete = capacity.operations();
        directDeliveries.progressed(System.nanoTime());
      }
    }
  }

  /** Completes the futures of a group of calls. Several threads may run it and share the work. */
  private final class Delivery implements Runnable {
    private final List<PendingCall<?>> calls;
    private final Runnable allTaken;
    private final AtomicInteger next = new AtomicInteger();

    /** Whether this delivery waits in the queue of the shared pool. */
    private volatile boolean isQueued;

    /** The progress at the last check and at the last rescue. Used by the ticker's thread only. */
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
        completeAll();
        return;
      }
      delivering.set(true);
      try {
        completeAll();
      } finally {
        delivering.remove();
        delivered.run();
      }
    }

    private void completeAll() {
      int size = calls.size();
      for (int i = next.getAndIncrement(); i < size; i = next.getAndIncrement()) {
        boolean last = i == size - 1;
        if (last) {
          allTaken.run();
        }
        complete(calls.get(i));
        if (last) {
          deliveries.remove(this);
        }
      }
    }

    /** Completes the remaining futures, and waits for those that other threads are completing. */
    void finish(long endNanos) {
      completeAll();
      for (PendingCall<?> call : calls) {
        while (!call.isDone() && endNanos - System.nanoTime() > 0) {
          LockSupport.parkNanos(this, POLL_NANOS);
        }
      }
    }

    /** Returns whether a future has been taken since the last call of {@link #isStuck}. */
    boolean hasProgressed() {
      return next.get() > Math.max(0, seen);
    }

    /**
     * Returns whether this delivery has made no progress since the last check, although it has
     * started or is in the shared pool. True only once for each position, so that a slow executor
     * is not flooded.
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
