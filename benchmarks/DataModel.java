import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.Change;
import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Measures how scans, watches and expiries affect concurrent writes. Run by data-model.sh.
 *
 * <p>Each baseline is measured right before the figure that it is compared with, several times.
 */
public class DataModel {
  private static final int KEYS = 1_000_000;
  private static final int WATCHES = 10_000;
  private static final int EXPIRING = 10_000;
  private static final int ROUNDS = 5;
  private static final int OUTSTANDING = 64;
  private static final int LOADING = 1024;
  private static final long ROUND_MILLIS = 4_000;

  /** Limits the load to a few thousand writes per second, which leaves some CPU idle. */
  private static final long PAUSE_NANOS = 150_000;

  private static final byte[] VALUE = new byte[100];

  /** The writer's pause before each put. */
  private volatile long pauseNanos;

  private final AtomicLong written = new AtomicLong();
  private final Semaphore free = new Semaphore(LOADING);

  public static void main(String[] arguments) throws Exception {
    String[] endpoints = arguments[0].split(",");
    try (KvClient kv = client(endpoints);
        KvClient other = client(endpoints)) {
      new DataModel().run(kv, other);
    }
  }

  private static KvClient client(String[] endpoints) {
    return KvClient.builder().endpoints(endpoints).timeout(Duration.ofMinutes(1)).build();
  }

  private void run(KvClient kv, KvClient other) throws Exception {
    for (int i = 0; i < KEYS; i++) {
      put(kv.async(), "data/%07d".formatted(i), null);
    }
    free.acquire(LOADING - OUTSTANDING);
    Thread writer =
        new Thread(
            () -> {
              for (int i = 0; !Thread.currentThread().isInterrupted(); i++) {
                LockSupport.parkNanos(pauseNanos);
                put(kv.async(), "load/" + i % 10_000, null);
              }
            });
    writer.setDaemon(true);
    writer.start();
    Thread.sleep(5 * ROUND_MILLIS);
    scans(other, "as many writes as the servers take");
    pauseNanos = PAUSE_NANOS;
    scans(other, "fewer writes");
    pauseNanos = 0;
    watches(other);
    writer.interrupt();
    writer.join();
    expiries(other);
  }

  private void put(AsyncKvClient kv, String key, Expiry expiry) {
    free.acquireUninterruptibly();
    byte[] name = key.getBytes(StandardCharsets.UTF_8);
    (expiry == null ? kv.put(name, VALUE) : kv.put(name, VALUE, expiry))
        .whenComplete(
            (answer, failure) -> {
              free.release();
              if (failure == null) {
                written.incrementAndGet();
              } else {
                failure.printStackTrace();
              }
            });
  }

  /** A listener that ignores all changes. */
  private record Quiet() implements WatchListener {
    @Override
    public void state(List<Entry> entries) {}

    @Override
    public void changed(List<Change> changes) {}

    @Override
    public void ended(KvException why) {
      if (!(why instanceof ClientClosedException)) {
        why.printStackTrace();
      }
    }
  }

  private interface Task {
    void run() throws Exception;
  }

  /** Returns the writes per second while the task runs. */
  private double rate(Task task) throws Exception {
    long count = written.get();
    long begin = System.nanoTime();
    task.run();
    return (written.get() - count) * 1e9 / (System.nanoTime() - begin);
  }

  private double rateAlone() throws Exception {
    return rate(() -> Thread.sleep(ROUND_MILLIS));
  }

  private void scans(KvClient kv, String load) throws Exception {
    Thread.sleep(ROUND_MILLIS);
    double[] before = new double[ROUNDS];
    double[] ratios = new double[ROUNDS];
    double[] seconds = new double[ROUNDS];
    for (int i = 0; i < ROUNDS; i++) {
      before[i] = rateAlone();
      long begin = System.nanoTime();
      ratios[i] =
          rate(
                  () -> {
                    try (var all = kv.scan(KeyRange.prefix("data/"))) {
                      if (all.count() != KEYS) {
                        throw new AssertionError("keys are missing");
                      }
                    }
                  })
              / before[i];
      seconds[i] = (System.nanoTime() - begin) / 1e9;
    }
    print(
        "%s, %,.0f/s: a scan of %,d keys takes %.1f s, and leaves %.2f of them",
        load, median(before), KEYS, median(seconds), median(ratios));
  }

  private void watches(KvClient kv) throws Exception {
    double[] ratios = new double[ROUNDS];
    double before = rateAlone();
    for (int i = 0; i < ROUNDS; i++) {
      List<Watch> watches = new ArrayList<>();
      for (int watch = 0; watch < WATCHES; watch++) {
        watches.add(kv.watch(KeyRange.prefix("quiet/" + watch + "/"), new Quiet()));
      }
      while (watches.stream().anyMatch(watch -> watch.version() == 0)) {
        Thread.sleep(10);
      }
      Thread.sleep(ROUND_MILLIS / 2);
      double beside = rateAlone();
      watches.forEach(Watch::close);
      Thread.sleep(ROUND_MILLIS / 2);
      double after = rateAlone();
      ratios[i] = 2 * beside / (before + after);
      before = after;
    }
    print("writes beside %,d watches: %.2f of the rate without", WATCHES, median(ratios));
  }

  /** Measures the highest latency of sequential puts while many keys expire simultaneously. */
  private void expiries(KvClient kv) throws Exception {
    double[] alone = new double[ROUNDS];
    double[] during = new double[ROUNDS];
    for (int i = 0; i < ROUNDS; i++) {
      long due = System.nanoTime() + Duration.ofMillis(ROUND_MILLIS).toNanos();
      for (int key = 0; key < EXPIRING; key++) {
        Duration left = Duration.ofNanos(due - System.nanoTime());
        put(kv.async(), "brief/" + key, Expiry.after(left));
      }
      alone[i] = longestPut(kv, due - Duration.ofMillis(200).toNanos());
      during[i] = longestPut(kv, due + Duration.ofMillis(ROUND_MILLIS / 2).toNanos());
      if (kv.count(KeyRange.prefix("brief/")) != 0) {
        throw new AssertionError("keys are left");
      }
    }
    print(
        "the longest put: %.1f ms, and %.1f ms while %,d keys expire",
        median(alone), median(during), EXPIRING);
  }

  private static double longestPut(KvClient kv, long until) {
    long longest = 0;
    for (long now = System.nanoTime(); now < until; ) {
      kv.put("one", "put");
      long end = System.nanoTime();
      longest = Math.max(longest, end - now);
      now = end;
    }
    return longest / 1e6;
  }

  private static double median(double[] values) {
    double[] sorted = values.clone();
    Arrays.sort(sorted);
    return sorted[sorted.length / 2];
  }

  private static void print(String format, Object... values) {
    System.out.printf(Locale.ROOT, format + "%n", values);
  }
}
