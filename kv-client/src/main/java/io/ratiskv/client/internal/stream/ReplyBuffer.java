package io.ratiskv.client.internal.stream;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.protocol.Limits;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;
import org.jspecify.annotations.Nullable;

/**
 * The caller's side of a {@link StreamCall}: holds the replies until the caller takes them, and
 * wakes its thread or runs its task. Thread-safe; package-private methods need the lock.
 *
 * @param <A> the reply type
 */
public abstract class ReplyBuffer<A extends MessageLite> {
  private record Page<A>(A reply, Runnable consumed) {}

  private final Executor executor;

  /** Submits the task that was registered with {@link #onChange}. */
  private volatile @Nullable Runnable task;

  /**
   * The number of events that the task has not handled. The thread that raises it from 0 submits
   * the task.
   */
  private final AtomicInteger changes = new AtomicInteger();

  /** Guarded by {@code this}, as are the fields below. */
  private final ArrayDeque<Page<A>> pages = new ArrayDeque<>();

  private long waitingBytes;
  private boolean over;

  /** Why the call failed; null if it is active or has completed normally. */
  private @Nullable Failure failure;

  /** The time since which the caller has been waiting for a reply. */
  long waitingSinceNanos = System.nanoTime();

  ReplyBuffer(Executor executor) {
    this.executor = executor;
  }

  /** Runs when a reply has arrived, and when the caller has taken one. */
  void bufferChanged() {}

  /**
   * Runs after a reply, a refusal or the end, before the caller learns of it. The lock is not held.
   */
  void afterEvent() {}

  /** Returns the {@linkplain #sizeOf size} of the buffered replies. */
  final long waitingBytes() {
    return waitingBytes;
  }

  final boolean isOver() {
    return over;
  }

  final boolean isEmpty() {
    return pages.isEmpty();
  }

  final synchronized void add(A reply, Runnable consumed) {
    pages.add(new Page<>(reply, consumed));
    waitingBytes += sizeOf(reply);
    notifyAll();
  }

  /** Records that no further reply will arrive; {@code why} is null if the call has succeeded. */
  final synchronized void end(@Nullable Failure why) {
    over = true;
    failure = why == null ? failure : why;
    notifyAll();
  }

  /** Discards the replies, so that the caller gets a failure instead. */
  final synchronized void discard(Failure why) {
    pages.clear();
    failure = why;
  }

  /**
   * Registers a task that runs now, whenever a reply is available, and when the call completes. The
   * task never runs concurrently with itself.
   */
  public final void onChange(Runnable next) {
    onChange(next, executor);
  }

  /** Registers a task like {@link #onChange(Runnable)}, but runs it on the given executor. */
  public final void onChange(Runnable next, Executor on) {
    task = () -> on.execute(() -> handleChanges(next));
    changed();
  }

  /** Schedules the registered task, because it may be able to make progress. */
  public final void changed() {
    afterEvent();
    Runnable next = task;
    if (next != null && changes.getAndIncrement() == 0) {
      next.run();
    }
  }

  private void handleChanges(Runnable next) {
    int handled = changes.get();
    do {
      next.run();
      handled = changes.addAndGet(-handled);
    } while (handled != 0);
  }

  /** Returns the next buffered reply without blocking, or null if there is none. */
  public final @Nullable A poll() {
    Page<A> page;
    synchronized (this) {
      page = pages.poll();
      if (page == null) {
        return null;
      }
      waitingSinceNanos = System.nanoTime();
      waitingBytes -= sizeOf(page.reply());
      bufferChanged();
    }
    page.consumed().run();
    return page.reply();
  }

  /** Returns the approximate heap that a buffered reply takes, in bytes. */
  static long sizeOf(MessageLite reply) {
    return (long) reply.getSerializedSize() + Limits.REPLY_OVERHEAD_BYTES;
  }

  /** Waits for the next reply. Returns null if the call has completed or failed. */
  public final @Nullable A take() throws InterruptedException {
    awaitReply();
    return poll();
  }

  /** Waits until a reply is buffered, or the call has completed or failed. */
  public final synchronized void awaitReply() throws InterruptedException {
    while (pages.isEmpty() && !over) {
      wait();
    }
  }

  /** Like {@link #take()}, but also returns null after this time. */
  public final @Nullable A take(long nanos) throws InterruptedException {
    long start = System.nanoTime();
    long left = nanos;
    synchronized (this) {
      while (pages.isEmpty() && !over && left > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, left);
        left = nanos - (System.nanoTime() - start);
      }
    }
    return poll();
  }

  /** Returns why the call failed, once all buffered replies are taken; otherwise null. */
  public final synchronized @Nullable Failure failure() {
    return pages.isEmpty() ? failure : null;
  }
}
