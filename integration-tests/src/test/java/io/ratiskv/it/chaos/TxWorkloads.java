package io.ratiskv.it.chaos;

import io.ratiskv.it.check.RecordedTx;
import java.util.Random;
import java.util.stream.IntStream;

/** Random functions for {@code transact}. Some only read, and all read in several requests. */
final class TxWorkloads {
  private static final int LISTS = 4;
  private static final int MAX_LIST_CHARS = 100;

  private TxWorkloads() {}

  /** Audits accounts with the keys PREFIX0, PREFIX1 and so on, or moves money between them. */
  static void bank(RecordedTx tx, String prefix, int accounts, Random random) {
    int first = random.nextInt(accounts);
    String from = prefix + first;
    String to = prefix + (first + 1 + random.nextInt(accounts - 1)) % accounts;
    long balance = Long.parseLong(tx.get(from, "0"));
    switch (random.nextInt(4)) {
      case 0 -> IntStream.range(0, accounts).forEach(i -> tx.get(prefix + i, "0"));
      case 1 -> {
        if (tx.scan(prefix).size() > accounts / 2) {
          tx.delete(from);
          tx.increment(to, balance);
        }
      }
      default -> {
        long amount = 1L + random.nextInt(100);
        tx.put(to, Long.toString(Long.parseLong(tx.get(to, "0")) + amount));
        tx.put(from, Long.toString(balance - amount));
      }
    }
  }

  /** Reads some lists, and appends a unique element to some, which need not be the same. */
  static void listAppend(RecordedTx tx, String prefix, String element, Random random) {
    for (int i = random.nextInt(3); i > 0; i--) {
      if (random.nextBoolean()) {
        tx.get(prefix + random.nextInt(LISTS), "");
      } else {
        tx.scan(random.nextBoolean() ? prefix : prefix + random.nextInt(LISTS));
      }
    }
    String list = prefix + random.nextInt(LISTS);
    if (tx.get(list, "").length() > MAX_LIST_CHARS) {
      tx.delete(list);
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      tx.append(prefix + random.nextInt(LISTS), element);
    }
  }
}
