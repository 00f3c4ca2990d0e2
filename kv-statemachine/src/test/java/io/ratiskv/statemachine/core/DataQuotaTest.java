package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Leases.attach;
import static io.ratiskv.statemachine.core.Leases.close;
import static io.ratiskv.statemachine.core.Leases.expire;
import static io.ratiskv.statemachine.core.Leases.open;
import static io.ratiskv.statemachine.core.Leases.putKeepingExpiry;
import static io.ratiskv.statemachine.core.SelectorTest.select;
import static io.ratiskv.statemachine.core.SelectorTest.suffixed;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the data limit and its reserve, which replicas enforce from feature level 5 on. */
class DataQuotaTest {
  private static final long LIMIT = 100_000;
  private static final long RESERVE = 128 << 10;
  private static final long LEASE = 7;
  private static final long YEARS = Limits.MAX_EXPIRY_MILLIS;

  private Replica replica = Replica.of(KvState.empty(0, ReplayRules.ENFORCED_LIMITS), 0);
  private ClientSession client = new ClientSession(replica, ALICE);
  private long limit = LIMIT;

  @Test
  void theDataLimitIsExactAndARejectedOperationLeavesNoTrace() {
    fill();
    assertThat(size()).isEqualTo(LIMIT);
    long changes = replica.state().history().end();
    assertThat(send(append("filler", "x")).getRefusals(0))
        .extracting(OperationRefusal::getActual, OperationRefusal::getLimit)
        .containsExactly(LIMIT + 1, LIMIT);
    for (Operation grows :
        List.of(
            put("k", ""),
            putKeepingExpiry("k", ""),
            increment("k", 1),
            expire("filler", 1_000),
            all(open(8, 1_000), delete("filler"), put("k", "x".repeat((int) LIMIT))))) {
      assertThat(fits(grows)).isFalse();
    }
    assertThat(size()).isEqualTo(LIMIT);
    assertThat(replica.state().leases()).isEqualTo(1);
    assertThat(replica.state().history().end()).isEqualTo(changes);
  }

  @Test
  void keysDerivedFromALongSelectedKeyCountInFullTowardsTheDataLimit() {
    send(put("p" + "x".repeat(4_000), ""));
    Operation[] parts = new Operation[30];
    parts[0] = select("p", Selector.newBuilder());
    for (int i = 1; i < parts.length; i++) {
      parts[i] = suffixed(put("p", ""), "/" + i);
    }
    assertThat(fits(all(parts))).isFalse();
    assertThat(replica.state().keys()).isEqualTo(1);
  }

  @Test
  void writesThatDoNotGrowTheDataAreAllowedEvenFarBeyondALoweredLimit() {
    limit = 0;
    send(put("a", "x".repeat(500_000)), put("b", "12"), put("ttl", "x"), expire("ttl", 1_000));
    limit = LIMIT;
    for (Operation allowed :
        List.of(
            put("b", "34"),
            increment("b", 1),
            expire("ttl", 2_000),
            put("ttl", "permanent"),
            all(put("c", "56"), delete("b")),
            put("a", "x".repeat(400_000)),
            deleteRange("c", "d"),
            open(LEASE, 1_000))) {
      assertThat(fits(allowed)).isTrue();
    }
    assertThat(fits(lock("lock"))).isFalse();
  }

  @Test
  void onlySmallLeasedWritesUseTheQuotaReserveAndNeverExceedIt() {
    fill();
    assertThat(fits(all(put("k", "x".repeat(513)), attach("k", LEASE)))).isFalse();
    assertThat(fits(all(put("k", ""), expire("k", 1_000)))).isFalse();
    assertThat(fits(lock("k"))).isTrue();
    assertThat(fits(append("k", "x".repeat(500)))).isFalse();
    assertThat(fits(putKeepingExpiry("k", "x".repeat(513)))).isFalse();
    send(IntStream.range(0, 900).mapToObj(i -> lock("k" + i)).toArray(Operation[]::new));
    assertThat(size()).isBetween(LIMIT + RESERVE - 400, LIMIT + RESERVE);
    send(close(LEASE));
    assertThat(size()).isEqualTo(LIMIT);
  }

  @Test
  void noKeyStoredInTheQuotaReserveCanBecomePermanent() {
    fill();
    assertThat(fits(lock("k")) && fits(lock("ttl")) && fits(expire("ttl", 1_000))).isTrue();
    for (Operation permanent :
        List.of(
            expire("k", 0),
            expire("ttl", 0),
            put("k", ""),
            all(delete("k"), put("other", "")),
            all(close(LEASE), put("other", "")),
            all(put("j", ""), attach("j", LEASE), increment("other", 1)),
            all(put("j", ""), attach("j", LEASE), expire("j", 0)))) {
      assertThat(fits(permanent)).as("%s", permanent).isFalse();
    }
    assertThat(fits(put("filler", "x".repeat(replica.length("filler"))))).isTrue();
  }

  @Test
  void keysWithATtlLeaveHalfOfTheQuotaReserveToLocksEvenAfterASnapshot() throws IOException {
    fill();
    for (int i = 0; i < 600; i++) {
      if (i == 150) {
        replica = Replica.restored(replica.snapshot());
      }
      send(lock("k" + i), expire("k" + i, YEARS));
    }
    send(close(LEASE), open(LEASE, 1_000));
    assertThat(size()).isBetween(LIMIT + RESERVE / 2 - 400, LIMIT + RESERVE / 2);
    assertThat(fits(lock("lock"))).isTrue();
  }

  @Test
  void belowFeatureLevelFiveReplicasIgnoreTheDataLimitAsOlderServersDo() {
    replica = Replica.of(KvState.empty(0, ReplayRules.SELECTORS), 0);
    client = new ClientSession(replica, ALICE);
    assertThat(fits(put("k", "x".repeat(500_000)))).isTrue();
  }

  private void fill() {
    send(open(LEASE, 1_000), put("filler", "x".repeat((int) LIMIT - 106)));
  }

  private static Operation lock(String key) {
    return all(put(key, "x".repeat(100)), attach(key, LEASE));
  }

  private boolean fits(Operation operation) {
    List<OperationRefusal> refusals = send(operation).getRefusalsList();
    assertThat(refusals).allMatch(refusal -> refusal.getCode() == Code.DATA_TOO_LARGE);
    return refusals.isEmpty();
  }

  private BatchResult send(Operation... operations) {
    byte[] entry = Entries.limited(limit, Entries.entry(client.batch(operations)));
    return ClientSession.result(replica.apply(entry).get(0));
  }

  private long size() {
    return replica.state().dataBytes();
  }
}
