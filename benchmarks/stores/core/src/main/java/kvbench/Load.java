package kvbench;

import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * A closed-loop load: each slot has one operation in flight, and starts the next when it completes.
 */
final class Load implements AutoCloseable {

  private static final long LONGEST = TimeUnit.SECONDS.toNanos(120);

  private final Workload workload;
  private final Slot[] slots;
  private final CountDownLatch ended;
  private final Histogram[] reads;
  private final Histogram[] writes;
  private final LongAdder errors = new LongAdder();
  private final ScheduledExecutorService later =
      Executors.newSingleThreadScheduledExecutor(
          r -> {
            Thread t = new Thread(r, "load-retry");
            t.setDaemon(true);
            return t;
          });
  private volatile boolean stopped;
  private volatile long from = Long.MAX_VALUE;
  private volatile long until = Long.MAX_VALUE;
  private volatile Throwable lastError;

  /** Receives the start and end time of each successful write, to measure failover. */
  private volatile BiConsumer<Long, Long> onWrite;

  Load(List<Target> targets, Workload workload, int concurrency) {
    this.workload = workload;
    this.slots = new Slot[concurrency];
    this.ended = new CountDownLatch(concurrency);
    this.reads = new Histogram[targets.size()];
    this.writes = new Histogram[targets.size()];
    for (int i = 0; i < targets.size(); i++) {
      reads[i] = new ConcurrentHistogram(LONGEST, 3);
      writes[i] = new ConcurrentHistogram(LONGEST, 3);
    }
    for (int i = 0; i < concurrency; i++) {
      slots[i] = new Slot(targets.get(i % targets.size()), i % targets.size(), i);
    }
  }

  void onWrite(BiConsumer<Long, Long> listener) {
    onWrite = listener;
  }

  void start() {
    for (Slot s : slots) {
      s.begin();
    }
  }

  void measureBetween(long from, long until) {
    this.until = until;
    this.from = from;
  }

  /** Stops the load; returns true if all operations in flight completed in time. */
  boolean stop(long limitMillis) throws InterruptedException {
    stopped = true;
    return ended.await(limitMillis, TimeUnit.MILLISECONDS);
  }

  long unanswered() {
    return ended.getCount();
  }

  long errors() {
    return errors.sum();
  }

  Throwable lastError() {
    return lastError;
  }

  Histogram reads() {
    return sum(reads);
  }

  Histogram writes() {
    return sum(writes);
  }

  private static Histogram sum(Histogram[] parts) {
    Histogram all = new Histogram(LONGEST, 3);
    for (Histogram h : parts) {
      all.add(h);
    }
    return all;
  }

  @Override
  public void close() {
    stopped = true;
    later.shutdownNow();
  }

  private final class Slot implements BiConsumer<Object, Throwable> {

    private static final int ISSUED = 0;
    private static final int ANSWERED = 1;
    private static final int LEFT = 2;

    private final Target target;
    private final int group;
    private final SplittableRandom random;
    private final AtomicInteger state = new AtomicInteger();
    private boolean read;
    private long start;
    private Object result;
    private Throwable error;

    Slot(Target target, int group, int seed) {
      this.target = target;
      this.group = group;
      this.random = new SplittableRandom(seed * 7919L + System.nanoTime());
    }

    void begin() {
      if (workload.mix == Workload.Mix.BLOCKING) {
        Thread.startVirtualThread(this::pump);
      } else {
        pump();
      }
    }

    /**
     * Loops in this thread while responses are available immediately, so that the stack does not
     * grow.
     */
    void pump() {
      do {
        if (stopped) {
          ended.countDown();
          return;
        }
        read = workload.nextIsRead(random);
        state.set(ISSUED);
        start = System.nanoTime();
        CompletableFuture<?> f;
        try {
          f = workload.issue(target, random, read);
        } catch (RuntimeException e) {
          f = CompletableFuture.failedFuture(e);
        }
        f.whenComplete(this);
        if (state.compareAndSet(ISSUED, LEFT)) {
          return; // The thread that completes the call continues the loop.
        }
      } while (answered());
    }

    @Override
    public void accept(Object result, Throwable error) {
      this.result = result;
      this.error = error;
      if (!state.compareAndSet(ISSUED, ANSWERED) && answered()) {
        pump();
      }
    }

    private boolean answered() {
      if (error == null) {
        if (read && result == null) { // Every key that is read was written earlier.
          lastError = new IllegalStateException("a key that was written is absent");
          errors.increment();
        }
        record();
        return true;
      }
      lastError = error;
      long now = System.nanoTime();
      if (now >= from && now < until) {
        errors.increment();
      }
      if (stopped) {
        ended.countDown();
      } else {
        later.schedule(this::begin, 10, TimeUnit.MILLISECONDS); // Back off after errors.
      }
      return false;
    }

    private void record() {
      long now = System.nanoTime();
      if (now >= from && now < until) {
        (read ? reads : writes)[group].recordValue(Math.min(now - start, LONGEST));
      }
      BiConsumer<Long, Long> listener = onWrite;
      if (listener != null && !read) {
        listener.accept(start, now);
      }
    }
  }
}
