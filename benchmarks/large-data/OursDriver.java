import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.recipes.KvWorkQueue;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;

/**
 * The driver of Ratis KV. Its argument lists the endpoints. It has further commands:
 *
 * <pre>
 * lock THREADS LOCKS   starts acquiring and releasing locks
 * jobs COUNT           adds jobs to a queue
 * work THREADS         starts taking and finishing jobs
 * churn KEYS           starts writing keys that expire or are deleted, and scanning the others
 * hold                 acquires a lock with a TTL of 10 s
 * release              releases it; counts an error if its lease was lost
 * snapshot ENDPOINT    asks that server for a snapshot, and does not wait for it
 * </pre>
 */
public class OursDriver extends Driver {
  private static final Duration TTL = Duration.ofSeconds(10);
  private static final int JOBS_PER_TRANSACTION = 1000;
  private static final int SCANNED_KEYS = 20_000;

  private final KvClient kv;
  private final KvAdmin admin = KvAdmin.withTimeout(Duration.ofMinutes(5));
  private KvLock.Held held;

  private OursDriver(List<String> endpoints) {
    kv = KvClient.builder().endpoints(endpoints).build();
  }

  public static void main(String[] args) throws Exception {
    new OursDriver(List.of(args[0].split(","))).serve();
  }

  @Override
  CompletableFuture<?> put(byte[] key, byte[] value) {
    return kv.async().put(key, value);
  }

  @Override
  CompletableFuture<?> append(byte[] key, int valueBytes) {
    return kv.async().append(key, value(100));
  }

  @Override
  CompletableFuture<Integer> get(byte[] key) {
    return kv.async().get(key).thenApply(result -> result.found() ? result.value().length : -1);
  }

  @Override
  void other(String[] words) throws Exception {
    switch (words[0]) {
      case "lock" -> lock(number(words, 1), number(words, 2));
      case "jobs" -> addJobs(number(words, 1));
      case "work" -> work(number(words, 1));
      case "churn" -> churn(number(words, 1));
      case "snapshot" -> new Thread(() -> admin.snapshot(words[1])).start();
      case "hold" -> held = new KvLock(kv, "held", TTL).acquire();
      case "release" -> {
        record(System.nanoTime(), held.isHeld() ? null : new IllegalStateException("lease lost"));
        held.close();
      }
      default -> super.other(words);
    }
  }

  private void lock(int threads, int locks) {
    for (int i = 0; i < threads; i++) {
      KvLock lock = new KvLock(kv, "lock-" + i % locks, TTL);
      startThread(
          () -> {
            long start = System.nanoTime();
            lock.acquire().close();
            record(start, null);
          });
    }
  }

  /** Each step changes 100 keys or lists 20,000, and counts as one call. */
  private void churn(int keys) {
    every(500, step -> write("expiring/" + step + "/", Expiry.after(Duration.ofMinutes(1))));
    every(
        500,
        step -> {
          write("deleted/" + step / 200 + "/" + step + "/", null);
          if (step % 200 == 0) {
            kv.deleteRange(KeyRange.prefix("deleted/"));
          }
        });
    every(10_000, step -> scan(keys, 0));
    // A slow scan keeps old data on disk for about a minute.
    every(10_000, step -> scan(keys, 3));
  }

  private void write(String prefix, Expiry expiry) {
    Transaction all = new Transaction();
    for (int i = 0; i < 100; i++) {
      if (expiry == null) {
        all.put(prefix + i, value(1024));
      } else {
        all.put(prefix + i, value(1024), expiry);
      }
    }
    kv.commit(all);
  }

  private void scan(int keys, int millisPerKey) {
    int from = ThreadLocalRandom.current().nextInt(keys - SCANNED_KEYS);
    try (var entries = kv.scan(KeyRange.of(key(from), key(from + SCANNED_KEYS)))) {
      int listed = 0;
      for (var each = entries.iterator(); each.hasNext(); each.next(), listed++) {
        LockSupport.parkNanos(millisPerKey * 1_000_000L);
      }
      expect(listed == SCANNED_KEYS, listed + " keys");
    }
  }

  private void every(int millis, LongConsumer step) {
    long[] steps = {0};
    startThread(
        () -> {
          Thread.sleep(millis);
          long start = System.nanoTime();
          step.accept(steps[0]++);
          record(start, null);
        });
  }

  private void addJobs(int count) {
    KvWorkQueue queue = new KvWorkQueue(kv, "jobs", TTL);
    for (int added = 0; added < count; added += JOBS_PER_TRANSACTION) {
      Transaction all = new Transaction();
      for (int i = added; i < Math.min(count, added + JOBS_PER_TRANSACTION); i++) {
        queue.add(all, "j".repeat(100));
      }
      kv.commit(all);
    }
  }

  private void work(int threads) {
    KvWorkQueue queue = new KvWorkQueue(kv, "jobs", TTL);
    for (int i = 0; i < threads; i++) {
      startThread(
          () -> {
            long start = System.nanoTime();
            try (KvWorkQueue.Job job = queue.tryTake(Duration.ofSeconds(1)).orElse(null)) {
              if (job == null) {
                return;
              }
              expect(job.finish(), "another worker has the job");
            }
            record(start, null);
          });
    }
  }
}
