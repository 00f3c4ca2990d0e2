package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Leases.attach;
import static io.ratiskv.statemachine.core.Leases.close;
import static io.ratiskv.statemachine.core.Leases.open;
import static io.ratiskv.statemachine.core.SelectorTest.select;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static org.apache.ratis.thirdparty.com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.WorkSteps;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the work limits of operations, batches and entries from feature level 5 on. */
class WorkBudgetTest {
  private static final Operation WALK = select("k", Selector.newBuilder().setLeased(true));
  private static final Operation TOO_WIDE = all(deleteRange("k", "m"));

  private final Replica replica = Replica.of(KvState.empty(0, ReplayRules.ENFORCED_LIMITS), 0);
  private final ClientSession client = new ClientSession(replica, ALICE);

  @Test
  void theLimitOnExaminedKeysAppliesPerTransactionNotPerBatch() {
    putKeys();
    Operation small = all(select("k", Selector.newBuilder().setPattern(copyFromUtf8("?"))));
    assertThat(client.send(times(128, small)).getRefusalsList()).isEmpty();

    Operation last =
        select("k", Selector.newBuilder().setPattern(copyFromUtf8("????")).setSkip(8_999));
    BatchResult result = client.send(all(times(20, last)), all(times(21, last)), all(last));
    assertThat(result.getRefusalsList())
        .extracting(refusal -> refusal.getPosition() + " " + refusal.getCode())
        .containsExactly("1 TOO_MANY_KEYS");
  }

  @Test
  void eachLeaseClosedInABatchHasItsOwnLimitOnDeletedKeys() {
    for (int i = 1; i <= 12; i++) {
      fillLease(i, "l" + i + "/");
    }
    assertThat(client.send(each(12, i -> close(i + 1))).getNumbersList()).containsOnly(1_000L);
  }

  @Test
  void rejectedRangeDeletionsConsumeTheBatchsWorkBudget() {
    putKeys();
    client.send(put("l", ""));
    assertThat(client.send(times(1_024, TOO_WIDE)).getRefusalsList())
        .hasSize(1_024)
        .filteredOn(refusal -> refusal.getCode() != Code.OVERLOADED)
        .hasSize(25);
    assertThat(client.send(all(WALK)).getRefusalsList()).isEmpty();
  }

  @Test
  void rolledBackLeaseClosuresConsumeTheBatchsWorkBudget() {
    client.send(put("text", "x"));
    fillLease(1, "l".repeat(500));
    Operation fails = all(close(1), increment("text", 1));
    assertThat(client.send(times(1_024, fails)).getRefusalsList())
        .filteredOn(refusal -> refusal.getCode() != Code.OVERLOADED)
        .hasSize(86);
  }

  @Test
  void longSelectorPatternsAndSuffixesCountTowardsEstimatedAndActualWork() {
    client.send(each(1_000, i -> put("k".repeat(i + 1), "")));
    Selector.Builder deep =
        Selector.newBuilder().setSkip(5_000).setUnlessSuffix(copyFromUtf8("k".repeat(999) + "x"));
    Operation marks = all(select("k", deep));
    assertThat(WorkSteps.of(marks)).isGreaterThan(WorkSteps.PER_BATCH);
    assertThat(client.send(times(15, marks)).getRefusalsList())
        .isNotEmpty()
        .allMatch(refusal -> refusal.getCode() == Code.OVERLOADED);

    Selector.Builder wide = Selector.newBuilder().setPattern(copyFromUtf8("?".repeat(3_203)));
    assertThat(WorkSteps.of(all(select("p", wide)))).isEqualTo(7);
    Store store = new Store(0);
    store.put(Bytes.utf8("p" + "x".repeat(3_203)), Value.of(Bytes.EMPTY, 1));
    assertThat(store.values().select(Bytes.utf8("p"), wide.build(), 1).work()).isEqualTo(101);
  }

  @Test
  void anEntryWithASpentWorkBudgetPostponesOnlyNewBatchesThatNeedWork() {
    putKeys();
    client.send(put("l", ""));
    ClientSession other = new ClientSession(replica, BOB);
    Command applied = client.batch(times(30, TOO_WIDE));
    Command second = other.batch(times(30, TOO_WIDE));
    Command postponed = client.batch(all(WALK));
    List<Reply> replies =
        replica.apply(applied, second, applied, postponed, other.batch(put("plain", "x")));
    assertThat(replies.get(2)).isInstanceOf(Reply.Applied.class);
    assertThat(((Reply.Refused) replies.get(3)).code()).isEqualTo(Code.OVERLOADED);
    assertThat(replica.value("plain")).isEqualTo("x");
    assertThat(ClientSession.result(replica.applyOne(postponed)).getNumbersList())
        .containsExactly(1L);
  }

  @Test
  void anEntryCanCarryALowerWorkLimit() {
    putKeys();
    Command first = client.batch(all(WALK));
    byte[] entry = Entries.at(0, first, client.batch(all(WALK)));

    List<Reply> replies = replica.apply(Entries.withMaxWork(100, entry));

    assertThat(replies.get(0)).isInstanceOf(Reply.Applied.class);
    assertThat(((Reply.Refused) replies.get(1)).code()).isEqualTo(Code.OVERLOADED);
    assertThat(((Reply.Refused) replies.get(1)).limit()).isEqualTo(100);
  }

  /** Puts as many keys as a selector may examine. */
  private void putKeys() {
    for (int batch = 0; batch < Limits.MAX_SELECTOR_KEYS / 1_000; batch++) {
      int first = 1_000 * batch;
      client.send(each(1_000, i -> put("k" + (first + i), "")));
    }
  }

  private void fillLease(long lease, String prefix) {
    client.send(open(lease, 1_000));
    client.send(each(1_000, i -> all(put(prefix + i, ""), attach(prefix + i, lease))));
  }

  private static Operation[] times(int count, Operation operation) {
    return each(count, i -> operation);
  }

  private static Operation[] each(int count, IntFunction<Operation> operation) {
    return IntStream.range(0, count).mapToObj(operation).toArray(Operation[]::new);
  }
}
