package io.ratiskv.internal;

import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes log lines in order on a thread of its own, because an appender may block. The thread
 * exists only while there are lines. So does the shutdown hook that waits for them, which would
 * otherwise retain the application's class loader. Thread-safe.
 */
final class LogQueue {
  static final int MAX_LINES = 1024;

  /** How long a line may take before {@link #flush} considers the appender blocked. */
  private static final long BLOCKED_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The longest delay of the JVM's exit. */
  private static final long EXIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long POLL_NANOS = 200_000;

  private final LongConsumer reportDropped;

  /** Guarded by this object, as are the fields below. */
  private final ArrayDeque<Runnable> lines = new ArrayDeque<>();

  private long dropped;
  private boolean isWriting;
  private long lineStartNanos;
  private @Nullable Thread exitHook;

  /**
   * Creates an empty queue.
   *
   * @param reportDropped logs the number of lines that did not fit, after those that did
   */
  LogQueue(LongConsumer reportDropped) {
    this.reportDropped = reportDropped;
  }

  /** Queues a task that writes a line, or drops it if the queue is full. Never blocks. */
  synchronized void add(Runnable line) {
    if (lines.size() < MAX_LINES) {
      lines.add(line);
    } else {
      dropped++;
    }
    if (!isWriting) {
      Thread writer = new Thread(null, this::writeAll, "ratiskv-log", 0, false);
      writer.setContextClassLoader(Thread.currentThread().getContextClassLoader());
      writer.setDaemon(true);
      try {
        writer.start();
      } catch (OutOfMemoryError noThread) {
        // The caller must finish its step. The next line tries again.
        return;
      }
      isWriting = true;
      lineStartNanos = System.nanoTime();
      addExitHook();
    }
  }

  private void addExitHook() {
    try {
      Runnable wait = () -> flush(System.nanoTime() + EXIT_NANOS);
      exitHook = new Thread(null, wait, "ratiskv-log-exit", 0, false);
      Runtime.getRuntime().addShutdownHook(exitHook);
    } catch (IllegalStateException | OutOfMemoryError e) {
      // The JVM is already exiting, or accepts no hook. The caller must finish its step.
    }
  }

  private void removeExitHook() {
    try {
      if (exitHook != null) {
        Runtime.getRuntime().removeShutdownHook(exitHook);
      }
    } catch (IllegalStateException e) {
      // The hook is already running, or was never added.
    }
    exitHook = null;
  }

  private void writeAll() {
    for (Runnable line = next(); line != null; line = next()) {
      try {
        line.run();
      } catch (Throwable e) {
        Thread writer = Thread.currentThread();
        writer.getUncaughtExceptionHandler().uncaughtException(writer, e);
      }
    }
  }

  private synchronized @Nullable Runnable next() {
    lineStartNanos = System.nanoTime();
    if (lines.isEmpty() && dropped > 0) {
      long count = dropped;
      dropped = 0;
      return () -> reportDropped.accept(count);
    }
    isWriting = !lines.isEmpty();
    if (!isWriting) {
      removeExitHook();
    }
    return lines.poll();
  }

  /** Waits for the queued lines until {@code endNanos}, unless the appender is blocked. */
  void flush(long endNanos) {
    while (isProgressing()
        && endNanos - System.nanoTime() > 0
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(this, POLL_NANOS);
    }
  }

  private synchronized boolean isProgressing() {
    return isWriting && System.nanoTime() - lineStartNanos < BLOCKED_NANOS;
  }
}
