import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.HdrHistogram.Histogram;
import org.HdrHistogram.Recorder;

/**
 * The client of one cluster. It reads commands from standard input, and answers each with a line of
 * JSON: the calls that completed since the previous command.
 *
 * <pre>
 * put CALLERS KEYS BYTES [RATE]   starts overwriting random keys
 * get CALLERS KEYS BYTES          starts reading random keys
 * insert CALLERS KEYS BYTES       starts writing new keys among the others, or after all if KEYS is 0
 * mixed CALLERS KEYS BYTES [RATE] starts gets, puts and appends of random keys, as 2 : 2 : 1
 * report                          only answers
 * stop                            waits for the calls in flight
 * </pre>
 */
abstract class Driver {
  private static final byte[] LAST = key(999_999_999_999L);

  private final AtomicLong inserted = new AtomicLong();
  private final Recorder micros = new Recorder(3);
  private final LongAdder errors = new LongAdder();
  private final Phaser callers = new Phaser(1);
  private long sinceNanos = System.nanoTime();
  private volatile boolean isStopping;

  abstract CompletableFuture<?> put(byte[] key, byte[] value);

  /** Appends 100 bytes. A store without appends writes a whole value instead. */
  CompletableFuture<?> append(byte[] key, int valueBytes) {
    return put(key, value(valueBytes));
  }

  /** Completes with the length of the value, or -1 if the key is missing. */
  abstract CompletableFuture<Integer> get(byte[] key);

  /** Runs a command that only this store has. */
  void other(String[] words) throws Exception {
    throw new IllegalArgumentException("unknown command " + Arrays.toString(words));
  }

  /** Returns a key of 16 bytes. Keys sort by their numbers. */
  static byte[] key(long number) {
    byte[] key = "key-000000000000".getBytes(StandardCharsets.US_ASCII);
    for (int at = key.length - 1; number > 0; number /= 10) {
      key[at--] += (byte) (number % 10);
    }
    return key;
  }

  /** Returns an incompressible value. */
  static byte[] value(int length) {
    byte[] value = new byte[length];
    ThreadLocalRandom.current().nextBytes(value);
    return value;
  }

  final void serve() throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      String[] words = line.split(" ");
      switch (words[0]) {
        case "put", "get", "insert", "mixed" -> start(words);
        case "report" -> {}
        case "stop" -> stop();
        default -> other(words);
      }
      report();
    }
    System.exit(0);
  }

  static int number(String[] words, int position) {
    return Integer.parseInt(words[position]);
  }

  private void start(String[] words) {
    int keys = number(words, 2);
    int valueBytes = number(words, 3);
    Supplier<byte[]> existing = () -> key(ThreadLocalRandom.current().nextInt(keys));
    Supplier<CompletableFuture<?>> call =
        switch (words[0]) {
          case "put" -> () -> put(existing.get(), value(valueBytes));
          case "insert" -> () -> put(newKey(keys == 0 ? LAST : existing.get()), value(valueBytes));
          case "mixed" -> () -> anyCall(existing.get(), valueBytes);
          default ->
              () ->
                  get(existing.get())
                      .thenAccept(length -> expect(length == valueBytes, "length " + length));
        };
    if (words.length > 4) {
      atRate(call, number(words, 1), number(words, 4));
      return;
    }
    for (int i = 0; i < number(words, 1); i++) {
      callers.register();
      repeat(call);
    }
  }

  private CompletableFuture<?> anyCall(byte[] key, int valueBytes) {
    return switch (ThreadLocalRandom.current().nextInt(5)) {
      case 0 -> append(key, valueBytes);
      case 1, 2 -> put(key, value(valueBytes));
      default -> get(key).thenAccept(length -> expect(length >= valueBytes, "length " + length));
    };
  }

  private byte[] newKey(byte[] prefix) {
    return ByteBuffer.allocate(prefix.length + Long.BYTES)
        .put(prefix)
        .putLong(inserted.incrementAndGet())
        .array();
  }

  static void expect(boolean holds, String wrong) {
    if (!holds) {
      throw new IllegalStateException("wrong result: " + wrong);
    }
  }

  private void repeat(Supplier<CompletableFuture<?>> call) {
    if (isStopping) {
      callers.arriveAndDeregister();
      return;
    }
    long start = System.nanoTime();
    call.get()
        .whenComplete(
            (result, error) -> {
              record(start, error);
              if (error == null) {
                repeat(call);
              } else {
                later(() -> repeat(call));
              }
            });
  }

  /** Starts calls on a fixed schedule, from which their latency counts. */
  private void atRate(Supplier<CompletableFuture<?>> call, int maxInFlight, int perSecond) {
    Semaphore inFlight = new Semaphore(maxInFlight);
    long[] next = {System.nanoTime()};
    startThread(
        () -> {
          long due = next[0] += 1_000_000_000 / perSecond;
          LockSupport.parkNanos(due - System.nanoTime());
          inFlight.acquire();
          call.get()
              .whenComplete(
                  (result, error) -> {
                    record(due, error);
                    inFlight.release();
                  });
        });
  }

  interface Step {
    void run() throws Exception;
  }

  /** Repeats a step on a new thread until the next {@code stop}. */
  final void startThread(Step step) {
    callers.register();
    new Thread(
            () -> {
              while (!isStopping) {
                try {
                  step.run();
                } catch (Exception e) {
                  record(0, e);
                }
              }
              callers.arriveAndDeregister();
            })
        .start();
  }

  private static void later(Runnable retry) {
    CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS).execute(retry);
  }

  final void record(long startNanos, Throwable error) {
    if (error == null) {
      micros.recordValue(Math.max(0, System.nanoTime() - startNanos) / 1000);
    } else {
      errors.increment();
      System.err.println(error);
    }
  }

  private void stop() {
    isStopping = true;
    callers.arriveAndAwaitAdvance();
    isStopping = false;
  }

  private void report() {
    Histogram done = micros.getIntervalHistogram();
    long now = System.nanoTime();
    System.out.printf(
        Locale.ROOT,
        "{\"calls\": %d, \"rate\": %.0f, \"p50\": %.1f, \"p99\": %.1f, \"max\": %.0f,"
            + " \"errors\": %d}%n",
        done.getTotalCount(),
        done.getTotalCount() * 1e9 / (now - sinceNanos),
        done.getValueAtPercentile(50) / 1e3,
        done.getValueAtPercentile(99) / 1e3,
        done.getMaxValue() / 1e3,
        errors.sumThenReset());
    sinceNanos = now;
  }
}
