package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Value;
import java.lang.ref.Reference;
import java.util.Locale;

/**
 * Prints a table of the store's heap use per key: the overhead beyond key and value, the extra cost
 * of an expiry, and what remains after all keys are deleted. It measures no times.
 */
public final class MemoryPerKey {
  private static final int KEY_BYTES = Sample.key(0).length();

  private MemoryPerKey() {}

  /** Runs the measurement. The argument is the number of keys, a million by default. */
  public static void main(String[] arguments) {
    int keys = arguments.length > 0 ? Integer.parseInt(arguments[0]) : 1_000_000;
    System.out.println(
        "| keys | key bytes | value bytes | heap bytes a key | beyond the data | if it expires |"
            + " after deletion |");
    System.out.println("|---|---|---|---|---|---|---|");
    for (int valueBytes : new int[] {16, 128, 1024}) {
      long before = used();
      Store store = new Store(0);
      for (int key = 0; key < keys; key++) {
        store.replace(Sample.key(key), Value.of(Bytes.wrap(new byte[valueBytes]), key));
      }
      long perKey = (used() - before) / keys;
      for (int key = 0; key < keys; key++) {
        Bytes expiring = Sample.key(key);
        store.expire(expiring, new Expiry(1 + key, 0, expiring));
      }
      long expiring = (used() - before) / keys;
      for (int key = 0; key < keys; key++) {
        store.replace(Sample.key(key), null);
      }
      long deleted;
      try {
        deleted = (used() - before) / keys;
      } finally {
        Reference.reachabilityFence(store);
      }
      System.out.printf(
          Locale.ROOT,
          "| %,d | %d | %d | %d | %d | %d more | %d |%n",
          keys,
          KEY_BYTES,
          valueBytes,
          perKey,
          perKey - KEY_BYTES - valueBytes,
          expiring - perKey,
          deleted);
    }
  }

  private static long used() {
    Runtime runtime = Runtime.getRuntime();
    long used = Long.MAX_VALUE;
    for (int i = 0; i < 3; i++) {
      System.gc();
      used = Math.min(used, runtime.totalMemory() - runtime.freeMemory());
    }
    return used;
  }
}
