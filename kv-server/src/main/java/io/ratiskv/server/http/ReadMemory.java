package io.ratiskv.server.http;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Bounds the heap that concurrent HTTP reads of one kind use to build their responses. The size of
 * a result is unknown until it has arrived, so each read reserves its worst case. Thread-safe.
 */
final class ReadMemory {
  private final int limit;
  private final Semaphore free;
  private final Duration timeout;

  /**
   * Creates a budget, which admits at least one read.
   *
   * @param readBytes the most that one read can use
   * @param timeout how long a read waits for its turn
   */
  ReadMemory(long maxBytes, long readBytes, Duration timeout) {
    this.limit = Math.clamp(maxBytes / readBytes, 1, Integer.MAX_VALUE);
    this.free = new Semaphore(limit, true);
    this.timeout = timeout;
  }

  /**
   * Runs a read once its memory is free.
   *
   * @throws HttpError if that takes longer than the timeout
   */
  void run(Runnable read) {
    try {
      if (!free.tryAcquire(timeout.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new HttpError(
            503,
            "not applied: too many such reads are in progress; the heap allows %s. Retry later"
                .formatted(limit));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new HttpError(503, "not applied: the server is stopping");
    }
    try {
      read.run();
    } finally {
      free.release();
    }
  }
}
