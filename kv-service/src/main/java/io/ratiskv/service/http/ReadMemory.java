package io.ratiskv.service.http;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the heap that concurrent HTTP reads use to build their responses. The size of a result is
 * unknown until it has arrived, so each read reserves its worst case. Thread-safe.
 */
final class ReadMemory {
  /** A value or a page of keys, with its copies. */
  static final int PLAIN_MIB = 4;

  /** A page with values, with its copies. JSON escapes can make a value six times as long. */
  static final int ESCAPED_MIB = 32;

  private final int limitMib;
  private final Semaphore freeMib;
  private final Duration timeout;

  /**
   * Creates a budget. It always admits one read.
   *
   * @param timeout how long a read waits for its turn
   */
  ReadMemory(long maxBytes, Duration timeout) {
    this.limitMib = (int) Math.max(ESCAPED_MIB, Math.min(Integer.MAX_VALUE, maxBytes >> 20));
    this.freeMib = new Semaphore(limitMib, true);
    this.timeout = timeout;
  }

  /**
   * Runs a read once its memory is free.
   *
   * @throws HttpError if that takes longer than the timeout
   */
  void run(int mib, Runnable read) {
    try {
      if (!freeMib.tryAcquire(mib, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new HttpError(
            503,
            "not applied: other reads have reserved the limit of %s MiB of heap; retry later"
                .formatted(limitMib));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HttpError(503, "not applied: the server is stopping");
    }
    try {
      read.run();
    } finally {
      freeMib.release(mib);
    }
  }
}
