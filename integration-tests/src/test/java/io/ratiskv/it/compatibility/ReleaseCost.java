package io.ratiskv.it.compatibility;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.ratiskv.client.Change;
import io.ratiskv.client.Codec;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.WatchListener;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.recipes.KvWorkQueue;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The load that {@code releases/compare} runs with the libraries of two releases.
 *
 * <p>The arguments are the endpoints and the servers' process ids. Each input line describes one
 * measurement: {@code OPERATION THREADS KEYS VALUE_BYTES MILLISECONDS}. The reply has the calls per
 * second, the microseconds of CPU per call in the client and in the servers, the failures, and the
 * longest call in milliseconds. It is {@code absent} if the libraries lack the operation.
 */
public final class ReleaseCost {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);
  private static final Duration TTL = Duration.ofSeconds(30);
  private static final int MAX_WATCHES = 200;
  private static final int LEASE_HOLDERS = 100;
  private static final Duration SLOW_ATTEMPT = Duration.ofMillis(2500);
  private static final ExecutorService THREADS = Executors.newCachedThreadPool();

  /** The user and system time in the Linux file {@code stat} of a compiler thread, in ticks. */
  private static final Pattern COMPILER_TIMES =
      Pattern.compile("\\(C[12] CompilerThre\\)(?: \\S+){11} (\\d+) (\\d+) ");

  private static final long MICROS_PER_TICK = 10_000;

  private final KvClientBuilder clients;
  private final KvClient kv;
  private final String prefix;
  private final int keys;
  private final String value;
  private final List<AutoCloseable> resources = new ArrayList<>();

  /** The time between two calls of a thread, which does not count for the rate. */
  private Duration pause = Duration.ZERO;

  private Duration leastDuration = Duration.ZERO;

  private ReleaseCost(
      KvClientBuilder clients, KvClient kv, String prefix, int keys, int valueBytes) {
    this.clients = clients;
    this.kv = kv;
    this.prefix = prefix;
    this.keys = keys;
    this.value = "v".repeat(valueBytes);
  }

  public static void main(String[] args) throws Exception {
    List<ProcessHandle> servers =
        Stream.of(args)
            .skip(1)
            .map(id -> ProcessHandle.of(Long.parseLong(id)).orElseThrow())
            .toList();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    KvClientBuilder clients = KvClient.builder().endpoints(args[0].split(",", -1)).timeout(TIMEOUT);
    try (KvClient kv = clients.build()) {
      for (String line; (line = input.readLine()) != null; ) {
        String[] words = line.split(" ", -1);
        String prefix = kv.withTimeout(Duration.ofMinutes(1)).increment("runs", 1) + "/";
        ReleaseCost load =
            new ReleaseCost(
                clients, kv, prefix, Integer.parseInt(words[2]), Integer.parseInt(words[3]));
        String reply;
        try {
          Callable<?> call = load.prepare(words[0]);
          call.call();
          reply = load.measure(call, Integer.parseInt(words[1]), Long.parseLong(words[4]), servers);
        } catch (LinkageError e) {
          reply = "absent";
        }
        for (AutoCloseable each : load.resources) {
          each.close();
        }
        kv.deleteRange(KeyRange.prefix(prefix));
        System.out.println(reply);
      }
    } finally {
      THREADS.shutdownNow();
    }
  }

  private Callable<?> prepare(String operation) throws Exception {
    KvMap<String, Long> numbers = KvMap.of(kv, prefix, Codec.strings(), Codec.longs());
    KvMap<String, String> texts = KvMap.of(kv, prefix, Codec.strings(), Codec.strings());
    return switch (operation) {
      case "put" -> () -> kv.put(prefix + anyKey(), value);
      case "get" -> {
        fill();
        yield () -> kv.get(prefix + anyKey());
      }
      case "KvMap.put" -> () -> texts.put(anyKey(), value);
      case "KvMap.merge" -> () -> numbers.merge(anyKey(), 1L, Long::sum);
      case "transact" -> {
        fill();
        yield () -> swap(prefix + anyKey(), prefix + anyKey());
      }
      case "get-beside-leases" -> {
        fill();
        startLeaseHolders();
        // Without pauses, the few gets that meet a renewal would vanish among the others.
        pause = Duration.ofMillis(25);
        yield () -> kv.get(prefix + anyKey());
      }
      case "merge-beside-slow-transact" -> {
        startSlowFunction();
        leastDuration = SLOW_ATTEMPT.multipliedBy(4);
        yield () -> numbers.merge(anyKey(), 1L, Long::sum);
      }
      case "lock" -> lock();
      case "queue" -> queue();
      case "watch" -> watch();
      default -> throw new IllegalArgumentException("unknown operation " + operation);
    };
  }

  private String anyKey() {
    return key(ThreadLocalRandom.current().nextInt(keys));
  }

  private static String key(int number) {
    return number % MAX_WATCHES + "/" + number;
  }

  private void fill() {
    Queue<CompletableFuture<?>> pending = new ArrayDeque<>();
    for (int i = 0; i < keys; i++) {
      pending.add(kv.async().put(prefix + key(i), value));
      if (pending.size() * (value.length() + 1000L) > 2 << 20) {
        pending.remove().join();
      }
    }
    pending.forEach(CompletableFuture::join);
  }

  private boolean swap(String one, String other) {
    return kv.transact(tx -> {
      byte[] first = tx.get(one).value();
      tx.put(one, tx.get(other).value());
      tx.put(other, first);
      return true;
    });
  }

  /** Starts idle clients with a lease each, whose renewals are spread over time. */
  private void startLeaseHolders() throws InterruptedException {
    for (int i = 0; i < LEASE_HOLDERS; i++) {
      KvClient holder = clients.build();
      resources.add(holder);
      holder.lease(Duration.ofSeconds(10));
      Thread.sleep(25);
    }
  }

  /**
   * Starts a slow transaction that scans all keys, and always loses to another client. Returns when
   * its first retry starts.
   */
  private void startSlowFunction() throws Exception {
    KeyRange all = KeyRange.prefix(prefix);
    // A release without transact must fail on this thread.
    kv.transact(tx -> tx.scan(all));
    KvClient other = clients.build();
    AtomicLong attempts = new AtomicLong();
    AtomicBoolean isStopped = new AtomicBoolean();
    CompletableFuture<Void> retries = new CompletableFuture<>();
    Callable<?> job =
        () ->
            kv.withTimeout(Duration.ofMinutes(5))
                .transact(tx -> {
                  if (attempts.incrementAndGet() > 1) {
                    retries.complete(null);
                  }
                  if (!isStopped.get()) {
                    tx.put(prefix + "total", Integer.toString(tx.scan(all).size()));
                    other.increment(prefix + "other", 1);
                    LockSupport.parkNanos(SLOW_ATTEMPT.toNanos());
                  }
                  return null;
                });
    Future<?> running = THREADS.submit(job);
    resources.add(() -> {
      isStopped.set(true);
      running.get();
    });
    resources.add(other);
    retries.get(1, TimeUnit.MINUTES);
  }

  private Callable<?> lock() {
    Map<String, KvLock> locks = new ConcurrentHashMap<>();
    return () -> {
      KvLock lock = locks.computeIfAbsent(anyKey(), name -> new KvLock(kv, prefix + name, TTL));
      try (KvLock.Held held = lock.tryAcquire(TIMEOUT).orElseThrow()) {
        return held.token();
      }
    };
  }

  private Callable<?> queue() {
    Map<String, KvWorkQueue> queues = new ConcurrentHashMap<>();
    return () -> {
      KvWorkQueue queue =
          queues.computeIfAbsent(anyKey(), name -> new KvWorkQueue(kv, prefix + name, TTL));
      queue.add(value);
      try (KvWorkQueue.Job job = queue.tryTake(TIMEOUT).orElseThrow()) {
        return job.finish();
      }
    };
  }

  /** Returns a call that writes a key and waits until a watch has delivered that change. */
  private Callable<?> watch() throws Exception {
    Map<String, CompletableFuture<Void>> awaited = new ConcurrentHashMap<>();
    for (int i = 0; i < Math.min(keys, MAX_WATCHES); i++) {
      CompletableFuture<Void> started = new CompletableFuture<>();
      WatchListener listener =
          new WatchListener() {
            @Override
            public void state(List<Entry> entries) {
              started.complete(null);
            }

            @Override
            public void changed(List<Change> changes) {
              changes.forEach(change -> awaited.remove(change.valueAsString()).complete(null));
            }
          };
      resources.add(kv.watch(KeyRange.prefix(prefix + i + "/"), listener));
      started.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
    AtomicLong writes = new AtomicLong();
    return () -> {
      String unique = writes.incrementAndGet() + value;
      CompletableFuture<Void> delivered = new CompletableFuture<>();
      awaited.put(unique, delivered);
      kv.put(prefix + anyKey(), unique);
      return delivered.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    };
  }

  /** Repeats the call on each thread. The calls that are running at the end count in full. */
  private String measure(Callable<?> call, int threads, long millis, List<ProcessHandle> servers)
      throws Exception {
    LongAdder completed = new LongAdder();
    LongAdder pausedNanos = new LongAdder();
    AtomicLong failed = new AtomicLong();
    LongAccumulator longest = new LongAccumulator(Math::max, 0);
    CompletableFuture<Long> start = new CompletableFuture<>();
    Runnable loop =
        () -> {
          long end =
              start.join()
                  + TimeUnit.MILLISECONDS.toNanos(Math.max(millis, leastDuration.toMillis()));
          for (long began; (began = System.nanoTime()) - end < 0; ) {
            try {
              call.call();
              completed.increment();
            } catch (Exception e) {
              if (failed.getAndIncrement() == 0) {
                System.err.println("first failure: " + e);
              }
            }
            long ended = System.nanoTime();
            longest.accumulate(ended - began);
            if (!pause.isZero()) {
              LockSupport.parkNanos(pause.toNanos());
              pausedNanos.add(System.nanoTime() - ended);
            }
          }
        };
    List<Future<?>> running = new ArrayList<>();
    for (int i = 0; i < threads; i++) {
      running.add(THREADS.submit(loop));
    }
    List<ProcessHandle> client = List.of(ProcessHandle.current());
    double clientBefore = cpuMicros(client);
    double serversBefore = cpuMicros(servers);
    start.complete(System.nanoTime());
    for (Future<?> each : running) {
      each.get();
    }
    long calls = Math.max(1, completed.sum());
    return "%s %s %s %s %s"
        .formatted(
            completed.sum()
                * 1e9
                / (System.nanoTime() - start.join() - pausedNanos.sum() / threads),
            (cpuMicros(client) - clientBefore) / calls,
            (cpuMicros(servers) - serversBefore) / calls,
            failed.get(),
            longest.get() / 1e6);
  }

  /** Omits the JIT compiler, which can use more time in a short run than the calls do. */
  private static double cpuMicros(List<ProcessHandle> processes) throws IOException {
    double micros = 0;
    for (ProcessHandle process : processes) {
      micros += process.info().totalCpuDuration().orElseThrow().toNanos() / 1e3;
      try (DirectoryStream<Path> threads =
          Files.newDirectoryStream(Path.of("/proc/" + process.pid(), "task"))) {
        for (Path thread : threads) {
          micros -= compilerMicros(thread);
        }
      }
    }
    return micros;
  }

  /** Returns the CPU time of a thread if it is a compiler's, and otherwise 0. */
  private static long compilerMicros(Path thread) {
    try {
      Matcher times = COMPILER_TIMES.matcher(Files.readString(thread.resolve("stat"), ISO_8859_1));
      return times.find()
          ? (Long.parseLong(times.group(1)) + Long.parseLong(times.group(2))) * MICROS_PER_TICK
          : 0;
    } catch (IOException e) {
      // The thread has ended. With the options of the comparison, no compiler thread does.
      return 0;
    }
  }
}
