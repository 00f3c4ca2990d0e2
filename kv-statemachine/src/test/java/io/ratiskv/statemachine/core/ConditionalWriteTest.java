package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.duplicate;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Transactions.atLeast;
import static io.ratiskv.statemachine.core.Transactions.atMost;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.get;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.lengthIs;
import static io.ratiskv.statemachine.core.Transactions.transaction;
import static io.ratiskv.statemachine.core.Transactions.valueIs;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.versionIsNot;
import static io.ratiskv.statemachine.core.Transactions.when;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests compare-and-set and other conditional writes, including their retries. */
class ConditionalWriteTest {
  private final Replica replica = Replica.of(KvState.empty(0, FeatureLevel.NEWEST), 0);
  private final ClientSession alice = new ClientSession(replica, ALICE);
  private final ClientSession bob = new ClientSession(replica, BOB);

  /** If both writes had the same version, Alice would overwrite a value that she never saw. */
  @Test
  void aCompareAndSetFailsAfterAnotherClientWroteTheKeyInTheSameEntry() {
    List<Reply> replies =
        replica.apply(alice.batch(put("config", "Alice's")), bob.batch(put("config", "Bob's")));
    long ofAlice = ClientSession.result(replies.get(0)).getVersion();
    long ofBob = ClientSession.result(replies.get(1)).getVersion();
    assertThat(ofBob).isGreaterThan(ofAlice);

    BatchResult late = alice.send(when(versionIs("config", ofAlice), put("config", "lost")));

    assertThat(late.getNumbersList()).containsExactly(0L);
    assertThat(late.getTransactions(0).getFailedVersion()).isEqualTo(ofBob);
    assertThat(replica.value("config")).isEqualTo("Bob's");
    assertThat(bob.number(when(versionIs("config", ofBob), put("config", "next")))).isEqualTo(1);
  }

  /** If two writes shared a version, a compare-and-set could mistake one for the other. */
  @Test
  void writesWithinAndAcrossBatchesGetDistinctVersions() {
    alice.send(put("a", "1"), put("b", "2"));
    alice.send(put("c", "3"));
    assertThat(replica.entries()).containsExactly("a = 1 of 1", "b = 2 of 2", "c = 3 of 3");
  }

  @Test
  void aConditionalDecrementStopsAtZero() {
    alice.send(put("stock", "2"));
    Operation sale = when(atLeast("stock", 1), increment("stock", -1));
    assertThat(List.of(alice.number(sale), bob.number(sale), alice.number(sale)))
        .containsExactly(1L, 1L, 0L);
    assertThat(replica.value("stock")).isEqualTo("0");
  }

  @Test
  void numericConditionsAreInclusiveAndTreatAMissingKeyAsZero() {
    alice.send(put("n", "-7"), put("most", Long.toString(Long.MAX_VALUE)));
    assertThat(holds(atLeast("n", -7), atMost("n", -7), atMost("n", Long.MAX_VALUE))).isTrue();
    assertThat(holds(atLeast("n", -6))).isFalse();
    assertThat(holds(atMost("n", -8))).isFalse();
    assertThat(holds(atLeast("most", Long.MAX_VALUE), atLeast("most", Long.MIN_VALUE))).isTrue();
    assertThat(holds(atLeast("missing", 0), atMost("missing", 0))).isTrue();
    assertThat(holds(atLeast("missing", 1))).isFalse();
  }

  @Test
  void aNonIntegerValueFailsEveryNumericCondition() {
    for (String value : List.of("", "x", "+1", "007", "1.5", " 1", "9223372036854775808")) {
      alice.send(put("k", value));
      assertThat(holds(atLeast("k", Long.MIN_VALUE))).as(value).isFalse();
      assertThat(holds(atMost("k", Long.MAX_VALUE))).as(value).isFalse();
    }
  }

  private boolean holds(Condition... conditions) {
    return bob.number(transaction(List.of(conditions), List.of(), List.of())) == 1;
  }

  /** If it were executed again, a retry would see its own write and report a failed condition. */
  @Test
  void aRetriedConditionalWriteReturnsItsOriginalResult() throws Exception {
    alice.send(put("k", "12"));
    List<Operation> writes =
        List.of(
            when(versionIs("new", 0), put("new", "mine")),
            when(versionIs("k", 1), put("k", "13")),
            when(versionIs("k", 1), put("k", "14")),
            when(versionIsNot("k", 0), increment("k", 1)),
            when(valueIs("k", "14"), append("k", "5")),
            when(valueIs("k", "14"), append("k", "6")),
            when(lengthIs("k", 3), append("k", "7")),
            when(lengthIs("k", 3), append("k", "8")),
            when(versionIsNot("k", 0), delete("k")),
            when(versionIsNot("k", 0), delete("k")),
            transaction(
                List.of(versionIs("k", 0)), List.of(put("k", "0"), get("k")), List.of(get("k"))));
    for (Operation write : writes) {
      Command batch = alice.batch(write);
      BatchResult first = ClientSession.result(replica.applyOne(batch));
      List<String> after = replica.entries();
      Replica restarted = Replica.restored(replica.snapshot());

      assertThat(replica.applyOne(batch)).isEqualTo(again(batch, first));
      assertThat(restarted.applyOne(batch)).as("from a snapshot").isEqualTo(again(batch, first));
      assertThat(replica.entries()).isEqualTo(after);
      assertThat(restarted.entries()).isEqualTo(after);
    }
    assertThat(replica.entries()).containsExactly("k = 0 of 12", "new = mine of 2");
  }

  private static Reply again(Command batch, BatchResult first) {
    return duplicate(batch.getBatch().getSession(), batch.getBatch().getSequence(), first);
  }
}
