package kvbench;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;

/** Chooses the next operation, its key and its value. */
final class Workload {

  enum Mix {
    PUT,
    GET,
    STALE,
    /** Puts from virtual threads that wait for each result. */
    BLOCKING,
    MIXED,
    APPEND
  }

  private final byte[][] keys;
  private final byte[][] appendKeys;
  private final byte[][] values;
  private final byte[][] pieces;
  private final double[] cumulative;
  final Mix mix;

  Workload(Mix mix, int keyCount, int valueSize, int pieceSize, boolean zipfian) {
    this.mix = mix;
    this.keys = keys("key-", keyCount);
    this.appendKeys = keys("app-", keyCount);
    this.values = randomValues(valueSize);
    // Printable, because one of the compared stores can append only strings.
    this.pieces = printable(randomValues(pieceSize));
    this.cumulative = zipfian ? zipf(keyCount, 0.99) : null;
  }

  static byte[] key(String prefix, long i) {
    return String.format("%s%012d", prefix, i).getBytes(StandardCharsets.US_ASCII);
  }

  private static byte[][] keys(String prefix, int count) {
    byte[][] all = new byte[count][];
    for (int i = 0; i < count; i++) {
      all[i] = key(prefix, i);
    }
    return all;
  }

  static byte[][] randomValues(int size) {
    Random random = new Random(42);
    byte[][] all = new byte[256][size];
    for (byte[] v : all) {
      random.nextBytes(v);
    }
    return all;
  }

  private static byte[][] printable(byte[][] values) {
    for (byte[] v : values) {
      for (int i = 0; i < v.length; i++) {
        v[i] = (byte) ('0' + (v[i] & 63));
      }
    }
    return values;
  }

  private static double[] zipf(int n, double theta) {
    double[] c = new double[n];
    double sum = 0;
    for (int i = 0; i < n; i++) {
      sum += 1 / Math.pow(i + 1, theta);
      c[i] = sum;
    }
    for (int i = 0; i < n; i++) {
      c[i] /= sum;
    }
    return c;
  }

  boolean nextIsRead(SplittableRandom random) {
    return mix == Mix.GET || mix == Mix.STALE || mix == Mix.MIXED && random.nextBoolean();
  }

  CompletableFuture<?> issue(Target target, SplittableRandom random, boolean read) {
    int k = nextKey(random);
    if (read) {
      return mix == Mix.STALE ? target.staleGet(keys[k]) : target.get(keys[k]);
    }
    if (mix == Mix.BLOCKING) {
      target.blockingPut(keys[k], values[random.nextInt(values.length)]);
      return CompletableFuture.completedFuture(null);
    }
    if (mix == Mix.APPEND) {
      return target.append(appendKeys[k], pieces[random.nextInt(pieces.length)]);
    }
    return target.put(keys[k], values[random.nextInt(values.length)]);
  }

  private int nextKey(SplittableRandom random) {
    if (cumulative == null) {
      return random.nextInt(keys.length);
    }
    int at = Arrays.binarySearch(cumulative, random.nextDouble());
    return Math.min(at < 0 ? -at - 1 : at, keys.length - 1);
  }
}
