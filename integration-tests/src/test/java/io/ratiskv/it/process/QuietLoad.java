package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.GetResult;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.recipes.KvWorkQueue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The calls of a small application whose data does not grow: puts, appends, lease renewals and
 * polls of an empty queue. It makes one call at a time, so each write is a log entry.
 */
final class QuietLoad {
  private static final int KEYS = 50;
  private static final int APPENDS_PER_PUT = 3;
  private static final Duration TTL = Duration.ofSeconds(2);

  private final KvClient kv;
  private final KvWorkQueue queue;
  private final Map<String, String> expected = new HashMap<>();
  private Lease lease;
  private long rounds;

  QuietLoad(KvClient kv) {
    this.kv = kv;
    this.queue = new KvWorkQueue(kv, "jobs", Duration.ofSeconds(30));
    this.lease = kv.lease(TTL);
  }

  /** Writes each key a few times, and checks the values before the next round replaces them. */
  void runRound() throws InterruptedException {
    String value = ++rounds + ",";
    for (int i = 0; i < KEYS; i++) {
      String key = "quiet/" + i;
      kv.put(key, value);
      for (int append = 0; append < APPENDS_PER_PUT; append++) {
        kv.append(key, value);
      }
      expected.put(key, value.repeat(1 + APPENDS_PER_PUT));
    }
    assertThat(queue.tryTake(Duration.ZERO)).isEmpty();
    if (!lease.isHeld()) {
      // So short a lease is renewed often, but does not survive a pause of the machine.
      lease.close();
      lease = kv.lease(TTL);
    }
    verify(kv);
  }

  /** Checks that a client reads exactly what was written. */
  void verify(KvClient reader) {
    List<String> keys = List.copyOf(expected.keySet());
    assertThat(reader.getAll(keys))
        .extracting(GetResult::valueAsString)
        .containsExactlyElementsOf(keys.stream().map(expected::get).toList());
  }
}
