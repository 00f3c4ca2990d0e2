package io.ratiskv.statemachine.core.watch;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.zeros;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.ClientSession;
import io.ratiskv.statemachine.core.Replica;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.Value;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ChangeHistoryTest {
  private final Replica replica = Replica.empty();
  private final ClientSession client = new ClientSession(replica, ALICE);
  private final ChangeHistory history = replica.state().history();

  /**
   * Returns the changes after a version as text, such as "2 key=value", or "2 key" for a deletion.
   */
  private static List<String> after(ChangeHistory history, long version) {
    return history.changesAfter(version, KeyRange.ALL).stream()
        .map(ChangeHistoryTest::text)
        .toList();
  }

  private static String text(ChangeHistory.Change change) {
    String key = new String(change.key().array(), StandardCharsets.UTF_8);
    Value value = change.value();
    return change.version()
        + " "
        + key
        + (value == null ? "" : "=" + new String(value.toByteArray(), StandardCharsets.UTF_8));
  }

  @Test
  void aBatchDoesNotRetainOldValuesThatPublishingItWouldEvict() {
    ChangeHistory changes = new ChangeHistory(0);
    Value first = Value.of(Bytes.wrap(new byte[1_000]), 0);
    WeakReference<Value> reference = new WeakReference<>(first);
    changes.add(Bytes.utf8("first"), null, first, 1, false);
    first = null;
    for (int i = 0; i < 5; i++) {
      changes.add(
          Bytes.utf8("k" + i), null, Value.of(Bytes.wrap(new byte[1 << 20]), 0), 2 + i, false);
    }

    System.gc();

    assertThat(reference.get()).isNull();
    changes.publish(6);
    assertThat(changes.covers(2, KeyRange.ALL)).isFalse();
    assertThat(after(changes, 3)).containsExactly("4 k2", "5 k3", "6 k4");
  }

  @Test
  void theHistoryHasAllChangesInTheOrderOfTheirVersions() {
    client.send(put("a", "1"), append("a", "2"), delete("missing"), increment("n", 7));
    client.send(put("b", "x"), deleteRange("a", "c"));

    assertThat(after(history, 0))
        .containsExactly("1 a=1", "2 a=12", "4 n=7", "5 b=x", "6 a", "6 b");
    assertThat(after(history, 2)).containsExactly("4 n=7", "5 b=x", "6 a", "6 b");
    assertThat(after(history, 6)).isEmpty();
    assertThat(history.covers(7, KeyRange.ALL)).as("a version to come").isFalse();
  }

  @Test
  void aTransactionThatIsRolledBackLeavesNoTrace() {
    client.send(
        put("a", "1"),
        all(put("a", "2"), put("b", "2"), increment("a", Long.MAX_VALUE)),
        all(put("c", "3"), delete("a")));
    assertThat(after(history, 0)).containsExactly("1 a=1", "3 c=3", "3 a");
  }

  @Test
  void theOldestChangesAreEvictedWhenTheHistoryIsFull() {
    String large = zeros(Limits.MAX_VALUE_BYTES).toStringUtf8();
    for (int i = 0; i < 20; i++) {
      client.send(put("k" + i, large));
    }
    assertThat(history.bytes())
        .isBetween(ChangeHistory.DEFAULT_BYTES - (1 << 20), ChangeHistory.DEFAULT_BYTES);
    assertThat(history.covers(16, KeyRange.ALL)).isFalse();
    assertThat(history.changesAfter(0, KeyRange.ALL)).isNull();
    assertThat(history.changesAfter(17, KeyRange.ALL))
        .extracting(ChangeHistory.Change::version)
        .containsExactly(18L, 19L, 20L);
  }

  @Test
  void theHistoryCountsOnlyTheAddedBytesOfAnAppendUntilTheValueIsReplaced() {
    client.send(put("k", zeros(500_000).toStringUtf8()));
    long before = history.bytes();
    client.send(append("k", "x"));
    assertThat(history.bytes() - before).isLessThan(1_000);
    client.send(delete("k"));
    assertThat(history.bytes() - before).isGreaterThan(500_000);
  }

  @Test
  void aChangeIncludesThePreviousValue() {
    client.send(put("k", "1"), append("k", "2"), put("k", "3"), delete("k"));
    assertThat(history.changesAfter(0, KeyRange.ALL))
        .extracting(change -> change.previous() == null ? null : change.previous().version())
        .containsExactly(null, 1L, 2L, 3L);
    long before = history.bytes();
    client.send(put("l", zeros(500_000).toStringUtf8()));
    client.send(put("l", ""));
    assertThat(history.bytes() - before).isGreaterThan(1_000_000);
  }

  @Test
  void theHistoryCoversAPrefixUntilItEvictsAChangeUnderThatPrefix() {
    KeyRange orders = new KeyRange(Bytes.utf8("shop/orders/"), Bytes.utf8("shop/orders0"));
    client.send(put("shop/orders/1", "paid"));
    for (int i = 0; i < 10_000; i++) {
      client.send(put("shop/cache/" + i, ""));
    }
    client.send(put("shop/orders/2", "paid"));

    assertThat(history.covers(0, orders)).isFalse();
    assertThat(history.covers(1, KeyRange.ALL)).isFalse();
    assertThat(history.covers(1, new KeyRange(Bytes.utf8("shop/a"), Bytes.utf8("shop/d"))))
        .isFalse();
    assertThat(history.changesAfter(1, orders))
        .last()
        .extracting(ChangeHistoryTest::text)
        .isEqualTo("10002 shop/orders/2=paid");
  }

  @Test
  void theHistoryOfARestoredStateStartsAtTheSnapshot() throws Exception {
    client.send(put("a", "1"), put("b", "2"));
    ChangeHistory restored = Replica.restored(replica.snapshot()).state().history();
    assertThat(restored.covers(1, KeyRange.ALL)).isFalse();
    assertThat(after(restored, 2)).isEmpty();
    assertThat(restored.bytes()).isZero();
  }

  @Test
  void aReaderIsWokenOnceByTheNextChange() {
    AtomicInteger woken = new AtomicInteger();
    history.await(0, woken::incrementAndGet);
    client.send(delete("missing"));
    assertThat(woken).hasValue(0);
    client.send(put("a", "1"));
    client.send(put("a", "2"));
    assertThat(woken).hasValue(1);
    history.await(1, woken::incrementAndGet);
    assertThat(woken).as("there is one already").hasValue(2);
  }

  @Test
  void aLargerHistoryHoldsMoreChanges() {
    history.setMaxBytes(8 << 20);
    for (int version = 1; version <= 20_000; version++) {
      history.add(Bytes.utf8("k"), null, null, version, false);
      history.publish(version);
    }

    assertThat(history.covers(3_000, KeyRange.ALL)).isFalse();
    assertThat(after(history, 4_000))
        .isEqualTo(IntStream.rangeClosed(4_001, 20_000).mapToObj(i -> i + " k").toList());
  }
}
