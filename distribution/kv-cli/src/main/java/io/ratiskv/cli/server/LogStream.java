package io.ratiskv.cli.server;

import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.OutputStream;
import java.io.PrintStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * A stream that, once detached, never waits for its reader. It buffers what the reader has not
 * taken, and drops and counts the lines beyond that. A write is kept or dropped as a whole.
 *
 * <p>Unlike an asynchronous appender, it also covers the user's own Logback configuration, the
 * command's messages and uncaught exceptions, and keeps them in order. Thread-safe.
 */
final class LogStream extends OutputStream {
  private final PrintStream target;
  private final int maxBytes;
  private final LongConsumer onDropped;

  /** The first element may be being written. Guarded by this, as are all fields below. */
  private final Queue<byte[]> unwritten = new ArrayDeque<>();

  private long unwrittenBytes;
  private long droppedLines;
  private long reportedLines;
  private boolean isDetached;

  /**
   * Creates a stream that writes through until {@link #detach}.
   *
   * @param onDropped receives the number of newly dropped lines once there is space again
   */
  LogStream(PrintStream target, int maxBytes, LongConsumer onDropped) {
    this.target = target;
    this.maxBytes = maxBytes;
    this.onDropped = onDropped;
  }

  /** Leaves all further writing to a dedicated thread. */
  synchronized void detach() {
    if (!isDetached) {
      isDetached = true;
      DaemonThreads.named("kv-log").newThread(this::copy).start();
    }
  }

  @Override
  public void write(int oneByte) {
    write(new byte[] {(byte) oneByte}, 0, 1);
  }

  @Override
  public synchronized void write(byte[] bytes, int offset, int length) {
    if (!isDetached) {
      target.write(bytes, offset, length);
      target.flush();
    } else if (unwrittenBytes < maxBytes) {
      unwritten.add(Arrays.copyOfRange(bytes, offset, offset + length));
      unwrittenBytes += length;
      notifyAll();
    } else {
      for (int i = offset; i < offset + length; i++) {
        droppedLines += bytes[i] == '\n' ? 1 : 0;
      }
    }
  }

  private void copy() {
    try {
      while (true) {
        byte[] next = awaitNext();
        target.write(next, 0, next.length);
        target.flush();
        long dropped = takeUnreported();
        if (dropped > 0) {
          onDropped.accept(dropped);
        }
        removeFirst();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized byte[] awaitNext() throws InterruptedException {
    while (unwritten.isEmpty()) {
      wait();
    }
    unwrittenBytes -= unwritten.element().length;
    return unwritten.element();
  }

  private synchronized long takeUnreported() {
    long lines = unwrittenBytes > maxBytes / 2 ? 0 : droppedLines - reportedLines;
    reportedLines += lines;
    return lines;
  }

  private synchronized void removeFirst() {
    unwritten.remove();
    notifyAll();
  }

  synchronized long droppedLines() {
    return droppedLines;
  }

  /** Waits until everything is written, or until a time of {@link System#nanoTime}. */
  synchronized void drain(long endNanos) throws InterruptedException {
    while (!unwritten.isEmpty() && endNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
  }
}
