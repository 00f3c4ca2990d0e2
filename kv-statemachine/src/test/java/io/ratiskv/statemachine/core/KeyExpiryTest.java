package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Leases.attach;
import static io.ratiskv.statemachine.core.Leases.expire;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.when;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Frozen;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import io.ratiskv.statemachine.core.watch.Histories;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

class KeyExpiryTest {
  private final Replica replica = Replica.withExpiry().tick(1_000);
  private final KvState state = replica.state();
  private final ClientSession client = new ClientSession(replica, ALICE);

  @Test
  void aKeyIsDeletedAtItsDeadlineAndNotBefore() {
    assertThat(client.number(all(put("k", "v"), expire("k", 500)))).isEqualTo(1);
    assertThat(state.nextExpiryMillis()).isEqualTo(1_500);
    assertThat(replica.tick(1_499).value("k")).isEqualTo("v");
    assertThat(replica.tick(1_500).value("k")).isEqualTo("absent");
    assertThat(state.nextExpiryMillis()).isEqualTo(Long.MAX_VALUE);
    assertThat(state.expiringKeys()).isZero();
    assertThat(state.expiredKeys()).isEqualTo(1);
  }

  @Test
  void expiredKeysAreDeletedBeforeTheCommandsOfAnEntry() {
    client.send(put("k", "v"), expire("k", 500));
    var batch = client.batch(when(versionIs("k", 0), put("k", "new")));
    BatchResult result = ClientSession.result(replica.apply(Entries.at(9_000, batch)).get(0));
    assertThat(result.getNumbersList()).containsExactly(1L);
    assertThat(result.getVersion()).as("after the version of the deletion").isEqualTo(4);
    assertThat(replica.tick(99_000).value("k")).isEqualTo("new");
  }

  @Test
  void keysThatExpireInOneEntryShareOneVersionInTheHistory() {
    client.send(put("a", "1"), expire("a", 20), put("b", "2"), expire("b", 10), put("c", "3"));
    replica.tick(1_009);
    assertThat(state.version()).as("nothing was due").isEqualTo(5);
    replica.tick(1_030);
    assertThat(state.version()).isEqualTo(6);
    ChangeHistory history = state.history();
    assertThat(Histories.changesAfter(history, 5))
        .extracting(change -> change.version() + StoreTest.hex(change.key()))
        .containsExactly("662", "661"); // version 6, then the key in hex
  }

  @Test
  void oneEntryDeletesALimitedNumberOfExpiredKeysAndLaterEntriesContinue() {
    putKeysThatExpireTogether(client, 5);
    assertThat(state.expiringKeys()).isEqualTo(2_560);
    assertThat(replica.tick(2_000).state().keys()).isEqualTo(1_560);
    assertThat(state.nextExpiryMillis()).isEqualTo(1_001);
    assertThat(replica.tick(2_000).tick(2_000).state().keys()).isZero();
  }

  @Test
  void anExpiredLeaseIsDeletedAheadOfABacklogOfExpiredKeys() {
    client.send(Leases.open(7, 300), put("lock", ""), attach("lock", 7));
    putKeysThatExpireTogether(client, 2);
    assertThat(replica.tick(2_000).value("lock")).isEqualTo("absent");
    assertThat(state.keys()).isPositive();
  }

  @Test
  void expiryFollowsDeadlineOrderUntilAllServersSupportLeasesFirst() {
    Store store = new Store(0);
    store.expiries().put(new Lease(7, ALICE, 300));
    store.put(Bytes.utf8("k"), Value.of(Bytes.utf8("v"), 1));
    store.expire(Bytes.utf8("k"), new Expiry(1, 0, Bytes.utf8("k")));
    store.expiries().advance(new ClusterTime(1_000, 1, 0));
    assertThat(store.expiries().firstDue(false).lease()).isZero();
    assertThat(store.expiries().firstDue(true).lease()).isEqualTo(7);
  }

  /** Puts 512 keys per batch, all with the same deadline. */
  private static void putKeysThatExpireTogether(ClientSession client, int batches) {
    List<Operation> puts = new ArrayList<>();
    for (int i = 0; i < Limits.MAX_BATCH_OPERATIONS / 2; i++) {
      puts.add(put("k" + i, ""));
      puts.add(expire("k" + i, 1));
    }
    for (int i = 0; i < batches; i++) {
      int batch = i;
      client.send(
          puts.stream()
              .map(each -> each.toBuilder().setKey(each.getKey().concat(Entries.zeros(batch))))
              .map(Operation.Builder::build)
              .toArray(Operation[]::new));
    }
  }

  @Test
  void aPutOrADeleteClearsATtlAndOtherWritesKeepIt() {
    for (String key : List.of("put", "deleted", "appended", "incremented", "kept")) {
      client.send(put(key, "1"), expire(key, 10));
    }
    client.send(put("put", "2"), delete("deleted"), put("deleted", "2"), expire("kept", 0));
    client.send(append("appended", "2"), increment("incremented", 1));
    assertThat(state.expiringKeys()).isEqualTo(2);
    replica.tick(2_000);
    assertThat(replica.entries())
        .extracting(entry -> entry.substring(0, entry.indexOf(' ')))
        .containsExactly("deleted", "kept", "put");
  }

  @Test
  void settingATtlChangesNeitherTheKeysVersionNorTheHistory() {
    client.send(put("k", "v"));
    long changes = state.history().end();
    assertThat(client.number(expire("k", 10))).isEqualTo(1);
    assertThat(state.get(Bytes.utf8("k")).version()).isEqualTo(1);
    assertThat(state.history().end()).isEqualTo(changes);
    assertThat(client.number(expire("missing", 10))).isZero();
  }

  @Test
  void theDeadlineOfAValueIsThatOfItsKeyOrItsLease() {
    client.send(Leases.open(7, 300), put("a", ""), put("b", ""), put("c", ""));
    client.send(expire("a", 10), attach("b", 7));
    assertThat(deadline("a")).isEqualTo(1_010);
    assertThat(deadline("b")).isEqualTo(1_300);
    assertThat(deadline("c")).isEqualTo(Long.MAX_VALUE);
  }

  private long deadline(String key) {
    return state.expiryMillis(state.get(Bytes.utf8(key)));
  }

  @Test
  void aTransactionThatIsRolledBackLeavesAllExpiriesAsTheyWere() {
    client.send(Leases.open(7, 300), put("a", "x"), expire("a", 10), put("b", ""), attach("b", 7));
    BatchResult result =
        client.send(
            all(put("a", "x"), expire("b", 20), put("c", ""), attach("c", 7), increment("a", 1)));
    assertThat(result.getRefusalsCount()).isEqualTo(1);
    assertThat(state.expiringKeys()).isEqualTo(2);
    assertThat(deadline("a")).isEqualTo(1_010);
    assertThat(deadline("b")).isEqualTo(1_300);
    assertThat(replica.tick(1_010).value("a")).isEqualTo("absent");
    assertThat(replica.tick(1_300).value("b")).isEqualTo("absent");
  }

  @Test
  void theExpiryIndexAfterRandomOperationsEqualsOneRebuiltFromTheValues() {
    Seeds.each(
        5,
        random -> {
          Store store = new Store(0);
          for (int lease = 1; lease <= 3; lease++) {
            store.expiries().put(new Lease(lease, ALICE, 50L * lease));
          }
          for (int i = 0; i < 20_000; i++) {
            if (random.nextInt(10) == 0) {
              store.begin();
              change(store, random, i);
              change(store, random, i);
              store.rollBack();
            }
            change(store, random, i);
          }
          assertSameOrder(store, rebuilt(store));
        });
  }

  private static void change(Store store, RandomGenerator random, int version) {
    Bytes key = Bytes.utf8("k" + random.nextInt(200));
    switch (random.nextInt(6)) {
      case 0 -> store.put(key, Value.of(Bytes.utf8("v"), version));
      case 1 -> store.append(key, Bytes.utf8("v"), version);
      case 2 -> store.delete(key, version);
      case 3 -> store.expire(key, new Expiry(0, 1 + random.nextInt(3), key));
      default -> store.expire(key, new Expiry(1 + random.nextInt(200), 0, key));
    }
  }

  private static Expiries rebuilt(Store store) {
    Expiries index = new Expiries();
    for (Lease lease : store.expiries().leases().values()) {
      index.put(new Lease(lease.id(), lease.principal(), lease.deadlineMillis()));
    }
    Frozen.forEach(store.freeze(), (key, value) -> index.changed(value, null));
    return index;
  }

  /** Expires everything, and asserts that both indexes yield the same order. */
  private static void assertSameOrder(Store store, Expiries rebuilt) {
    Expiries index = store.expiries();
    assertThat(index.leases()).isEqualTo(rebuilt.leases());
    assertThat(index.keys()).isEqualTo(rebuilt.keys());
    assertThat(index.keys()).isPositive();
    index.advance(new ClusterTime(1_000, 1, 0));
    rebuilt.advance(index.time());
    for (Expiry due = index.firstDue(true); due != null; due = index.firstDue(true)) {
      assertThat(rebuilt.firstDue(true)).isEqualTo(due);
      Lease lease = rebuilt.lease(due.lease());
      if (lease == null) {
        rebuilt.changed(null, store.get(due.key()));
        store.delete(due.key(), 1);
      } else {
        assertThat(index.keysOf(lease)).isEqualTo(rebuilt.keysOf(lease));
        rebuilt.remove(lease);
        store.end(index.lease(due.lease()), 1);
      }
    }
    assertThat(rebuilt.firstDue(true)).isNull();
    assertThat(index.keys()).isZero();
  }
}
