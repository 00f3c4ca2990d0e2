package io.ratiskv.it.engine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * A fixed sequence of transactions, of about 6 KB each. Each stores its number, so any state shows
 * which contents it must have. One thread at a time writes.
 */
final class Ledger {
  private static final String PREFIX = "ledger/";
  static final KeyRange RANGE = KeyRange.prefix(PREFIX);
  static final String COUNT = PREFIX + "count";

  /** Each key is replaced within this many transactions. */
  private static final int PERIOD = 60;

  private final AtomicInteger written = new AtomicInteger();

  /** Returns the number of acknowledged transactions. */
  int written() {
    return written.get();
  }

  /** Commits the next transactions. */
  void write(KvClient kv, int count) {
    for (int i = 0; i < count; i++) {
      assertThat(kv.commit(transaction(written() + 1, new TreeMap<>())).applied()).isTrue();
      written.incrementAndGet();
    }
  }

  /** Returns a transaction, and applies it to {@code model}. */
  private static Transaction transaction(int number, Map<String, String> model) {
    Random random = new Random(number);
    Transaction transaction = new Transaction().increment(COUNT, 1);
    model.put(COUNT, Integer.toString(number));

    String expiring = PREFIX + "expiring/" + number % 3;
    model.put(expiring, text(random, 20));
    transaction.put(expiring, model.get(expiring), Expiry.after(Duration.ofDays(1)));

    String kept = PREFIX + "kept/" + number % PERIOD;
    model.put(kept, text(random, 4_000));
    transaction.put(kept, model.get(kept));

    // Alternates between short and long values, and is deleted in between.
    String changing = PREFIX + "changing/" + number % 5;
    model.put(changing, text(random, number % 2 == 0 ? 100 : 1_500));
    transaction.put(changing, model.get(changing));
    String deleted = PREFIX + "changing/" + (number + 2) % 5;
    model.remove(deleted);
    transaction.delete(deleted);

    // Grows from a short to a long value. An append that is replayed twice would show here.
    String log = PREFIX + "log";
    if (number % 10 == 0) {
      model.remove(log);
      transaction.delete(log);
    } else {
      String tail = text(random, 400);
      model.merge(log, tail, String::concat);
      transaction.append(log, tail);
    }
    return transaction;
  }

  private static String text(Random random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return Base64.getEncoder().encodeToString(bytes).substring(0, length);
  }

  /** Scans the ledger, and checks that it has at least the transactions acknowledged so far. */
  void verify(KvClient kv) {
    int acknowledged = written();
    Map<String, String> found = new TreeMap<>();
    try (Stream<Entry> entries = kv.scan(RANGE)) {
      entries.forEach(entry -> found.put(entry.keyAsString(), entry.valueAsString()));
    }
    verify(found, acknowledged);
  }

  /** Checks the state that a stopped server reaches by replaying its whole log. */
  static void verify(Path data, int acknowledged) throws IOException {
    Path file = Files.createTempFile("ledger-", ".snapshot");
    try (OfflineData offline = OfflineData.open(data, LongSteps.logged());
        OutputStream out = Files.newOutputStream(file)) {
      SnapshotWriter.write(offline.state(), out);
      KvState state = SnapshotReader.read(file).state();
      Map<String, String> found = new TreeMap<>();
      var all = new io.ratiskv.statemachine.core.map.KeyRange(Bytes.utf8(""), Bytes.utf8(""));
      try (KeyWalk walk = state.freeze().walk(all, false)) {
        while (walk.next()) {
          found.put(
              walk.key().toByteString().toStringUtf8(),
              new String(walk.value().toByteArray(), UTF_8));
        }
      }
      verify(found, acknowledged);
    } finally {
      Files.delete(file);
    }
  }

  private static void verify(Map<String, String> found, int acknowledged) {
    int count = Integer.parseInt(found.getOrDefault(COUNT, "0"));
    assertThat(count).as("transactions").isGreaterThanOrEqualTo(acknowledged);
    Map<String, String> model = new TreeMap<>();
    for (int number = Math.max(1, count - PERIOD); number <= count; number++) {
      var _ = transaction(number, model);
    }
    assertThat(found.keySet()).isEqualTo(model.keySet());
    assertThat(model.keySet())
        .as("values after %d transactions", count)
        .allMatch(key -> model.get(key).equals(found.get(key)));
  }
}
