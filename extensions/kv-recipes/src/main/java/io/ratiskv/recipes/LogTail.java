package io.ratiskv.recipes;

import io.ratiskv.client.BackgroundWatchListener;
import io.ratiskv.client.Change;
import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.OverloadedException;
import io.ratiskv.client.SessionExpiredException;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.client.Watch;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.internal.KeyText;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Lets one thread wait at the end of a {@link KvLog}, and outlast outages. It watches the log's
 * counter only to wake that thread, so a watch that misses changes loses no item.
 */
final class LogTail implements AutoCloseable {
  private static final ClientLog LOG = ClientLog.of(KvLog.class);
  private static final Duration BACKOFF = Duration.ofSeconds(1);

  /** How often an idle reader looks anyway, for a {@code seek} or in case its watch has ended. */
  private static final Duration RECHECK = Duration.ofSeconds(10);

  private final String counter;

  /** Has an element if the counter may have changed since the reader last looked. */
  private final BlockingQueue<Boolean> wakeUp = new ArrayBlockingQueue<>(1);

  private final Watch watch;

  LogTail(KvClient kv, String counter) {
    this.counter = counter;
    this.watch = kv.watch(KeyRange.of(counter, counter + "\0"), new Waker());
  }

  /**
   * Repeats a step until it returns items. The step runs again after an append, and after a failure
   * that an outage or an overload can cause.
   */
  <I> List<I> next(Supplier<List<I>> step) throws InterruptedException {
    while (true) {
      wakeUp.clear();
      try {
        List<I> items = step.get();
        if (!items.isEmpty()) {
          return items;
        }
        var _ = wakeUp.poll(RECHECK.toNanos(), TimeUnit.NANOSECONDS);
      } catch (KvInterruptedException e) {
        throw Recipes.interrupted(e);
      } catch (UnavailableException
          | DeadlineExceededException
          | OverloadedException
          | SessionExpiredException e) {
        LOG.warn("Following {} failed; retrying: {}", KeyText.quote(counter), e.getMessage());
        Thread.sleep(BACKOFF);
      }
    }
  }

  @Override
  public void close() {
    watch.close();
  }

  private final class Waker implements BackgroundWatchListener {
    @Override
    public void state(List<Entry> entries) {
      wake();
    }

    @Override
    public void changed(List<Change> changes) {
      wake();
    }

    @Override
    public void ended(KvException why) {
      wake();
      BackgroundWatchListener.super.ended(why);
    }

    private void wake() {
      var _ = wakeUp.offer(true);
    }
  }
}
