package io.ratiskv.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ratiskv.client.internal.Failure;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Retries compare-and-set attempts within the client's timeout. After a conflict, the threads of
 * this process queue for the key, and a random backoff separates them from other processes.
 * Thread-safe.
 */
final class Contention {
  private static final long MAX_BACKOFF_NANOS = Duration.ofMillis(50).toNanos();

  /**
   * No retry starts in the last tenth of the timeout. A write that is in flight at the deadline has
   * an unknown outcome, whereas a call that gives up earlier is known not to be applied.
   */
  private static final int RESERVE_DIVISOR = 10;

  private final KvClient kv;
  private final long timeoutNanos;

  /** The queue of each key that a thread is currently retrying. */
  private final Map<ByteString, KeyQueue> queues = new ConcurrentHashMap<>();

  private record KeyQueue(Lock lock, int threads) {
    KeyQueue join(KeyQueue newcomer) {
      return new KeyQueue(lock, threads + newcomer.threads);
    }

    @Nullable KeyQueue leave() {
      return threads == 1 ? null : new KeyQueue(lock, threads - 1);
    }
  }

  Contention(KvClient kv) {
    this.kv = kv;
    this.timeoutNanos = kv.async().calls().timeoutNanos();
  }

  /** One attempt at an optimistic update: a read, followed by a conditional write. */
  @FunctionalInterface
  interface Attempt<R> {
    /**
     * Returns the result, or null after a conflict.
     *
     * @param client supplies a client whose timeout is the remaining time
     */
    @Nullable R run(Supplier<KvClient> client);
  }

  /** Returns the result of the first attempt that has no conflict. */
  <R> R retry(byte[] key, Attempt<R> attempt) {
    long start = System.nanoTime();
    Supplier<KvClient> client = () -> clientUntilDeadline(key, start);
    R result = attempt.run(client);
    if (result != null) {
      return result;
    }
    long lastRetry = start + timeoutNanos - timeoutNanos / RESERVE_DIVISOR;
    ByteString name = ByteString.copyFrom(key);
    Lock queue =
        queues.merge(name, new KeyQueue(new ReentrantLock(true), 1), KeyQueue::join).lock();
    try {
      if (queue.tryLock(lastRetry - System.nanoTime(), NANOSECONDS)) {
        try {
          result = retryUntil(lastRetry, attempt, client);
        } finally {
          queue.unlock();
        }
      }
    } catch (InterruptedException e) {
      throw KvException.interrupted("update", e);
    } finally {
      queues.computeIfPresent(name, (same, waiting) -> waiting.leave());
    }
    if (result == null) {
      throw timedOut(key, "other writers kept changing it");
    }
    return result;
  }

  private static <R> @Nullable R retryUntil(long end, Attempt<R> attempt, Supplier<KvClient> client)
      throws InterruptedException {
    long backoff = Duration.ofMillis(1).toNanos();
    while (end - System.nanoTime() > 0) {
      R result = attempt.run(client);
      if (result != null) {
        return result;
      }
      long pause = ThreadLocalRandom.current().nextLong(backoff);
      NANOSECONDS.sleep(Math.min(pause, end - System.nanoTime()));
      backoff = Math.min(MAX_BACKOFF_NANOS, 2 * backoff);
    }
    return null;
  }

  private KvClient clientUntilDeadline(byte[] key, long start) {
    long left = timeoutNanos - (System.nanoTime() - start);
    if (left <= 0) {
      throw timedOut(key, "no time was left for the write");
    }
    return kv.withTimeout(Duration.ofNanos(left));
  }

  private KvException timedOut(byte[] key, String reason) {
    String text =
        "key \"%s\" was not updated within %d ms: %s. Retry, or raise the client's timeout"
            .formatted(new String(key, UTF_8), NANOSECONDS.toMillis(timeoutNanos), reason);
    return KvException.of("update", new Failure(Failure.Kind.TIMED_OUT, text, null), null);
  }
}
