package io.ratiskv.cli.dev;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.Scan;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Chooses the kind, key and value of each benchmark call. Appends use separate keys, and move on to
 * a new key when a value has grown too large. Thread-safe.
 */
final class Workload {
  /** The kinds of calls. */
  enum Kind {
    PUT,
    GET,
    APPEND,
    DELETE,
    INCREMENT,
    /** Compare-and-set: a get, then a put that is conditional on the version read. */
    CAS,
    SCAN;

    /** Returns the name used on the command line. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** Thrown if a get does not find a key that was preloaded. */
  static final class MissingKeyException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private static final String KINDS =
      Arrays.stream(Kind.values()).map(Kind::toString).collect(Collectors.joining(", "));
  private static final Pattern PART =
      Pattern.compile(
          "\\s*(" + KINDS.replace(", ", "|") + ")\\s*(=\\s*(\\d{1,7})\\s*)?",
          Pattern.CASE_INSENSITIVE);

  private static final int SCANNED = 100;
  private static final int VALUES = 64;
  private static final int LARGEST_APPENDED = 64 << 10;
  private static final int PRELOAD_BATCH = 256;

  private final String description;
  private final List<Kind> kinds;
  private final ToIntFunction<RandomGenerator> kindChoice;
  private final ToIntFunction<RandomGenerator> keyChoice;
  private final int keys;
  private final byte[][] values;
  private final AtomicIntegerArray appends;

  /**
   * Makes append keys unique per run. Reusing an earlier run's keys would measure longer values.
   */
  private final String run = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  /**
   * Creates a workload.
   *
   * @param mix weights such as {@code put=50,get=40,append=10}; the default weight is 1
   * @param isZipfian whether keys follow a Zipfian distribution instead of a uniform one
   * @throws IllegalArgumentException naming the invalid part of the mix
   */
  Workload(String mix, int keys, boolean isZipfian, int valueBytes) {
    Map<Kind, Integer> weights = weights(mix);
    kinds = List.copyOf(weights.keySet());
    kindChoice = weighted(weights.values().stream().mapToDouble(weight -> weight).toArray());
    keyChoice = isZipfian ? zipfian(keys) : random -> random.nextInt(keys);
    this.keys = keys;
    appends = new AtomicIntegerArray(kinds.contains(Kind.APPEND) ? keys : 0);
    values = new byte[VALUES][valueBytes];
    // Random bytes are incompressible.
    SplittableRandom random = new SplittableRandom(1);
    Arrays.stream(values).forEach(random::nextBytes);
    description =
        String.format(
            Locale.ROOT,
            "%s on %d keys (%s), values of %d bytes",
            weights.entrySet().stream().map(String::valueOf).collect(Collectors.joining(",")),
            keys,
            isZipfian ? "zipfian" : "uniform",
            valueBytes);
  }

  /** Parses the relative weight of each kind of call. */
  private static Map<Kind, Integer> weights(String mix) {
    Map<Kind, Integer> weights = new EnumMap<>(Kind.class);
    for (String part : mix.split(",", -1)) {
      Matcher matcher = PART.matcher(part);
      if (!matcher.matches()) {
        throw new IllegalArgumentException(
            "'" + part + "' is not one of " + KINDS + ", with an optional weight as in put=50");
      }
      Kind kind = Kind.valueOf(matcher.group(1).toUpperCase(Locale.ROOT));
      int weight = matcher.group(3) == null ? 1 : Integer.parseInt(matcher.group(3));
      if (weights.put(kind, weight) != null) {
        throw new IllegalArgumentException(kind + " is listed twice");
      }
    }
    weights.values().removeIf(weight -> weight == 0);
    if (weights.isEmpty()) {
      throw new IllegalArgumentException("'" + mix + "' has no operation with a weight above 0");
    }
    return weights;
  }

  /** Returns a sampler that draws each index in proportion to its weight. Overwrites the array. */
  private static ToIntFunction<RandomGenerator> weighted(double[] upTo) {
    Arrays.parallelPrefix(upTo, Double::sum);
    int last = upTo.length - 1;
    return random -> {
      int found = Arrays.binarySearch(upTo, random.nextDouble() * upTo[last]);
      return Math.min(found < 0 ? -found - 1 : found + 1, last);
    };
  }

  /**
   * Returns a sampler that draws index r in proportion to (r + 1)<sup>-0.99</sup>, as YCSB does.
   * With 10,000 keys, the first key gets a tenth of the calls.
   */
  static ToIntFunction<RandomGenerator> zipfian(int keys) {
    return weighted(IntStream.rangeClosed(1, keys).mapToDouble(r -> Math.pow(r, -0.99)).toArray());
  }

  boolean reads() {
    return kinds.contains(Kind.GET) || kinds.contains(Kind.SCAN);
  }

  /**
   * Preloads all keys, so that reads find them.
   *
   * @throws java.util.concurrent.CompletionException if a write fails
   */
  void load(List<AsyncKvClient> clients) {
    for (int first = 0; first < keys; first += PRELOAD_BATCH) {
      CompletableFuture.allOf(
              IntStream.range(first, Math.min(first + PRELOAD_BATCH, keys))
                  .mapToObj(
                      i -> clients.get(i % clients.size()).put(key("", i), values[i % VALUES]))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  Kind nextKind() {
    return kinds.get(kindChoice.applyAsInt(ThreadLocalRandom.current()));
  }

  /** Starts a call. For a write, the future completes once the write is committed. */
  CompletableFuture<?> call(Kind kind, AsyncKvClient client) {
    RandomGenerator random = ThreadLocalRandom.current();
    int number = keyChoice.applyAsInt(random);
    byte[] key = key("", number);
    byte[] value = values[random.nextInt(VALUES)];
    return switch (kind) {
      case PUT -> client.put(key, value);
      case GET -> client.get(key).thenApply(this::requireFound);
      case APPEND -> client.append(appendedKey(number), value);
      case DELETE -> client.delete(key);
      case INCREMENT -> client.increment(key("-number", number), 1);
      case CAS ->
          client.get(key).thenCompose(read -> client.put(key, value, If.version(read.version())));
      case SCAN -> {
        ScanEnd end = new ScanEnd(new CompletableFuture<>());
        client.scan(Scan.of(KeyRange.from(key)).limit(SCANNED)).subscribe(end);
        yield end.reached();
      }
    };
  }

  private GetResult requireFound(GetResult result) {
    if (!result.found() && !kinds.contains(Kind.DELETE)) {
      throw new MissingKeyException();
    }
    return result;
  }

  private byte[] appendedKey(int number) {
    int fitting = Math.max(1, LARGEST_APPENDED / Math.max(1, values[0].length));
    int generation = appends.getAndIncrement(number) / fitting;
    return key("-append/" + run + "/" + generation, number);
  }

  private static byte[] key(String family, int number) {
    return ("bench" + family + "/" + Long.toString(10_000_000_000L + number).substring(1))
        .getBytes(US_ASCII);
  }

  private record ScanEnd(CompletableFuture<Void> reached) implements Flow.Subscriber<Entry> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Entry entry) {}

    @Override
    public void onError(Throwable failure) {
      reached.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      reached.complete(null);
    }
  }

  @Override
  public String toString() {
    return description;
  }
}
