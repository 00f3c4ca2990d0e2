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
 * Which calls to make: their kinds, keys and values. Appends have keys of their own; a value that
 * has grown too large is left, and a new key takes its place. Any thread may call.
 */
final class Workload {
  /** The kinds of calls. */
  enum Kind {
    PUT,
    GET,
    APPEND,
    DELETE,
    INCREMENT,
    /** A get, and a put under the condition that nobody has written the key in between. */
    CAS,
    SCAN;

    /** As on the command line. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** A key that was written can't be found. */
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
  private static final int LOADED_TOGETHER = 256;

  private final String description;
  private final List<Kind> kinds;
  private final ToIntFunction<RandomGenerator> kindChoice;
  private final ToIntFunction<RandomGenerator> keyChoice;
  private final int keys;
  private final byte[][] values;
  private final AtomicIntegerArray appends;

  /** Part of the appended keys: to go on with those of another run would measure longer values. */
  private final String run = Long.toString(System.currentTimeMillis(), Character.MAX_RADIX);

  /**
   * @param mix as in {@code put=50,get=40,append=10}; a kind without a number has the weight 1
   * @param isZipfian whether few keys are used often; else each as often as any other
   * @throws IllegalArgumentException naming the part of the mix that is wrong
   */
  Workload(String mix, int keys, boolean isZipfian, int valueBytes) {
    Map<Kind, Integer> weights = weights(mix);
    kinds = List.copyOf(weights.keySet());
    kindChoice = weighted(weights.values().stream().mapToDouble(weight -> weight).toArray());
    keyChoice = isZipfian ? zipfian(keys) : random -> random.nextInt(keys);
    this.keys = keys;
    appends = new AtomicIntegerArray(kinds.contains(Kind.APPEND) ? keys : 0);
    values = new byte[VALUES][valueBytes];
    // Incompressible.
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

  /** How often each kind of call is made, relative to the others. */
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

  /** Draws numbers from 0 on, each in proportion to its weight. Takes over the array. */
  private static ToIntFunction<RandomGenerator> weighted(double[] upTo) {
    Arrays.parallelPrefix(upTo, Double::sum);
    int last = upTo.length - 1;
    return random -> {
      int found = Arrays.binarySearch(upTo, random.nextDouble() * upTo[last]);
      return Math.min(found < 0 ? -found - 1 : found + 1, last);
    };
  }

  /**
   * Draws the number r in proportion to (r + 1)<sup>-0.99</sup>, as in the YCSB benchmark: of
   * 10,000 keys, the first gets every tenth call.
   */
  static ToIntFunction<RandomGenerator> zipfian(int keys) {
    return weighted(IntStream.rangeClosed(1, keys).mapToDouble(r -> Math.pow(r, -0.99)).toArray());
  }

  boolean reads() {
    return kinds.contains(Kind.GET) || kinds.contains(Kind.SCAN);
  }

  /**
   * Writes all keys, so that they can be read.
   *
   * @throws java.util.concurrent.CompletionException if one can't be written
   */
  void load(List<AsyncKvClient> clients) {
    for (int first = 0; first < keys; first += LOADED_TOGETHER) {
      CompletableFuture.allOf(
              IntStream.range(first, Math.min(first + LOADED_TOGETHER, keys))
                  .mapToObj(
                      i -> clients.get(i % clients.size()).put(key("", i), values[i % VALUES]))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    }
  }

  Kind nextKind() {
    return kinds.get(kindChoice.applyAsInt(ThreadLocalRandom.current()));
  }

  /** Makes a call. A write is answered when it can't be lost any more. */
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
