package io.ratiskv.recipes;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.UnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What all recipes have in common: how they name their keys, wait for others, and let go. */
final class Recipes {
  static final Duration FOREVER = Duration.ofNanos(Long.MAX_VALUE);

  private static final Duration SHORTEST_TTL = Duration.ofSeconds(1);

  /** It looks so often if nothing changes: time alone can be a reason, such as a lost lease. */
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private Recipes() {}

  /** Returns the prefix of the keys of a recipe. */
  static String prefix(String name) {
    if (name.isEmpty() || name.contains("#")) {
      throw new IllegalArgumentException("the name is not empty and has no #: \"" + name + "\"");
    }
    return name + "#";
  }

  /** Returns the time to live of what a process holds. */
  static Duration ttl(Duration ttl) {
    if (ttl.compareTo(SHORTEST_TTL) < 0) {
      throw new IllegalArgumentException("ttl is " + ttl + ", at least " + SHORTEST_TTL);
    }
    return ttl;
  }

  /** Returns the time of {@link System#nanoTime} when a timeout is over. */
  static long deadline(Duration timeout) {
    return System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
  }

  /**
   * Waits until the keys of a small range say something. Returns the first answer that isn't null;
   * null if there is none in time. Looks at least once, which may take as long as the client
   * allows.
   *
   * @param test run with all entries of the range as they are at one point of the log, in the order
   *     of their keys
   * @throws KvException if the cluster doesn't answer, or refuses
   */
  static <T> @Nullable T await(
      KvClient kv, KeyRange range, Function<List<Entry>, @Nullable T> test, long deadline)
      throws InterruptedException {
    try (Mirror mirror = kv.async().mirror(range)) {
      while (true) {
        long seen = mirror.version();
        T answer = test.apply(mirror.entries());
        long left = deadline - System.nanoTime();
        if (answer != null || left <= 0) {
          return answer;
        }
        boolean unused = mirror.awaitChange(seen, Duration.ofNanos(Math.min(left, LOOK_NANOS)));
      }
    } catch (KvInterruptedException e) {
      throw interrupted(e);
    } catch (UnavailableException e) {
      if (e.getCause() instanceof KvException end) {
        // Why the mirror has ended, such as a closed client.
        end.fillInStackTrace();
        throw end;
      }
      throw e;
    }
  }

  /** A client that was interrupted says so in its own way. */
  static InterruptedException interrupted(KvInterruptedException by) {
    boolean unused = Thread.interrupted();
    InterruptedException exception = new InterruptedException(by.getMessage());
    exception.initCause(by);
    return exception;
  }

  /** Also works on an interrupted thread: otherwise others would wait until the lease ends. */
  static void end(Lease lease) {
    boolean interrupted = Thread.interrupted();
    try {
      lease.close();
    } catch (KvException e) {
      // It is not renewed any more, and so ends by itself.
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
