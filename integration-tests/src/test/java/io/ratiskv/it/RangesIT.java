package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.ratiskv.client.DeleteResult;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests scans and range deletions, including across server failures and restarts. */
@Slow
class RangesIT {
  private static final KeyRange SCANNED = KeyRange.prefix("scanned/");
  private static final int PAIRS = 100;

  @RegisterExtension final KvCluster cluster = KvCluster.of(3).withEngines(Engines.MIXED);

  @Test
  void deletedKeysStayDeletedAfterARestartFromTheLogAndFromASnapshot() throws IOException {
    DeleteResult deleted;
    try (KvClient kv = cluster.client()) {
      // More keys than one log entry may delete.
      int many = Limits.MAX_DELETED_KEYS + 500;
      putMany(kv, many);
      kv.put("user/1", "stays");
      kv.put("user/2", "goes");
      deleted = kv.delete("user/2");
      assertThat(deleted.applied()).isTrue();
      assertThat(kv.deleteRange(KeyRange.prefix("many/"))).isEqualTo(many);
    }
    KvState.DigestAt digest = cluster.awaitEqualDigests();
    // One server restarts from a snapshot, the others from their logs.
    cluster.snapshot("s0");
    cluster.restartAll();
    for (String id : cluster.ids()) {
      Eventually.eventually(
          "the state of " + id, () -> assertThat(cluster.state(id).digest()).isEqualTo(digest));
      assertThat(cluster.state(id).keys()).as("keys of %s", id).isEqualTo(1);
    }

    // A recreated key has a higher version than its deletion.
    try (KvClient kv = cluster.client()) {
      assertThat(kv.get("user/2").found()).isFalse();
      assertThat(kv.count(KeyRange.all())).isEqualTo(1);
      assertThat(kv.put("user/2", "back").version()).isGreaterThan(deleted.version());
    }
  }

  private static void putMany(KvClient kv, int keys) {
    for (int first = 0; first < keys; first += 1000) {
      Transaction puts = new Transaction();
      for (int i = first; i < Math.min(keys, first + 1000); i++) {
        puts.put("many/" + i, "");
      }
      assertThat(kv.commit(puts).applied()).isTrue();
    }
  }

  /**
   * Writes counters of 1 between large values, far more data than a scan has in flight. Returns a
   * transaction that increments all counters.
   */
  private static Transaction fill(KvClient kv) {
    Transaction countAll = new Transaction();
    for (int i = 0; i < PAIRS; i++) {
      String name = "scanned/%03d/".formatted(i);
      var _ = kv.async().put(name + "large", "x".repeat(100_000));
      countAll.increment(name + "counter", 1);
    }
    assertThat(kv.commit(countAll).applied()).isTrue();
    return countAll;
  }

  @Test
  void aScanSeesOneLogPositionDespiteConcurrentWrites() {
    try (KvClient kv = cluster.client()) {
      Transaction countAll = fill(kv);
      List<String> counters = new ArrayList<>();
      try (Stream<Entry> entries = kv.scan(SCANNED)) {
        entries.forEach(entry -> {
          if (entry.keyAsString().endsWith("counter")) {
            counters.add(entry.valueAsString());
            // Increment all counters, including those that the scan has not reached yet.
            kv.commit(countAll);
          }
        });
      }
      assertThat(counters).hasSize(PAIRS).containsOnly("1");
      assertThat(kv.get("scanned/099/counter").valueAsString()).isEqualTo("" + (PAIRS + 1));
    }
  }

  @Test
  void aScanFailsAndReportsItsProgressWhenItsServerDies() {
    try (KvClient kv = cluster.client()) {
      fill(kv);
      List<Entry> seen = new ArrayList<>();
      try (Stream<Entry> entries = kv.scan(SCANNED)) {
        Iterator<Entry> iterator = entries.iterator();
        seen.add(iterator.next());
        cluster.kill(cluster.leader());
        assertThatExceptionOfType(UnavailableException.class)
            .isThrownBy(() -> iterator.forEachRemaining(seen::add))
            .withMessageContaining("after " + seen.size() + " entries");
      }
      assertThat(seen).hasSizeLessThan(2 * PAIRS);

      // A new scan finds the next leader.
      assertThat(kv.count(SCANNED)).isEqualTo(2 * PAIRS);
    }
  }
}
