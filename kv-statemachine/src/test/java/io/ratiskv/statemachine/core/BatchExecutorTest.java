package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.put;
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
import io.ratiskv.statemachine.core.OperationCounts.Kind;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests the operations outside transactions. */
class BatchExecutorTest {
  private final Replica replica = Replica.empty();
  private final ClientSession client = new ClientSession(replica, ALICE);

  @Test
  void aDeleteReportsWhetherTheKeyExisted() {
    client.send(put("k", "value"));

    BatchResult result = client.send(delete("k"), delete("k"), delete("other"));

    assertThat(result.getNumbersList()).containsExactly(1L, 0L, 0L);
    assertThat(replica.value("k")).isEqualTo("absent");
    assertThat(replica.state().keys()).isZero();
    assertThat(replica.state().bytes()).isZero();
  }

  @Test
  void anAppendAfterADeleteStartsFromAnEmptyValue() {
    client.send(put("k", "old"), delete("k"));
    assertThat(client.number(append("k", "new!"))).isEqualTo(4);
    assertThat(replica.entries()).containsExactly("k = new! of 3");
  }

  @Test
  void eachOperationGetsTheNextVersionEvenIfItChangesNothing() {
    assertThat(client.send(put("a", "1"), delete("missing"), put("a", "2")).getVersion())
        .isEqualTo(1);
    assertThat(client.send(increment("a", 0)).getVersion()).isEqualTo(4);
    assertThat(client.send(put("b", "1")).getVersion()).isEqualTo(5);
    assertThat(replica.entries()).containsExactly("a = 2 of 4", "b = 1 of 5");
    assertThat(replica.state().version()).isEqualTo(5);
  }

  @Test
  void aRangeIsDeletedFromItsFirstKeyUpToButNotIncludingItsEnd() {
    client.send(put("a", ""), put("b", ""), put("ba", ""), put("c", ""), put("d", ""));

    assertThat(client.number(deleteRange("b", "c"))).isEqualTo(2);
    assertThat(replica.entries()).containsExactly("a =  of 1", "c =  of 4", "d =  of 5");
    assertThat(client.number(deleteRange("d", "a"))).as("its end is before it").isZero();
    assertThat(client.number(deleteRange("", ""))).as("all keys").isEqualTo(3);
    assertThat(replica.state().keys()).isZero();
  }

  @Test
  void rangeDeletionsStopAtTheEntrysSharedLimitAndAreReportedAsUnfinished() {
    ClientSession other = new ClientSession(replica, BOB);
    fill(Limits.MAX_DELETED_KEYS + 5);

    List<Reply> replies =
        replica.apply(
            client.batch(deleteRange("k", "k04"), put("l", ""), deleteRange("k", "l")),
            other.batch(deleteRange("k", "l"), deleteRange("m", "n")));

    BatchResult first = ClientSession.result(replies.get(0));
    assertThat(first.getNumbersList()).containsExactly(4_000L, 0L, 6_000L);
    assertThat(first.getUnfinishedList()).containsExactly(2);
    BatchResult second = ClientSession.result(replies.get(1));
    assertThat(second.getNumbersList()).containsExactly(0L, 0L);
    assertThat(second.getUnfinishedList()).containsExactly(0);

    BatchResult rest = client.send(deleteRange("k", "l"));
    assertThat(rest.getNumbersList()).containsExactly(5L);
    assertThat(rest.getUnfinishedList()).isEmpty();
    assertThat(replica.entries()).hasSize(1);
  }

  @Test
  void aRangeWithExactlyAsManyKeysAsTheLimitIsDeletedInOneStep() {
    fill(Limits.MAX_DELETED_KEYS);
    BatchResult result = client.send(deleteRange("k", ""));
    assertThat(result.getNumbersList()).containsExactly((long) Limits.MAX_DELETED_KEYS);
    assertThat(result.getUnfinishedList()).isEmpty();
  }

  /** Puts keys named "k" followed by five digits. */
  private void fill(int keys) {
    for (int i = 0; i < keys; i += 1_000) {
      Operation[] puts = new Operation[Math.min(1_000, keys - i)];
      for (int j = 0; j < puts.length; j++) {
        puts[j] = put(String.format("k%05d", i + j), "");
      }
      client.send(puts);
    }
  }

  @Test
  void anIncrementAddsToDecimalTextAndTreatsAMissingKeyAsZero() {
    assertThat(client.number(increment("n", 5))).isEqualTo(5);
    assertThat(client.number(increment("n", -7))).isEqualTo(-2);
    assertThat(replica.value("n")).isEqualTo("-2");
    client.send(put("n", "41"));
    assertThat(client.number(increment("n", 1))).isEqualTo(42);
    client.send(put("n", Long.toString(Long.MIN_VALUE)));
    assertThat(client.number(increment("n", Long.MAX_VALUE))).isEqualTo(-1);
  }

  @Test
  void anIncrementOfANonIntegerIsRejectedWithTheStartOfTheValue() {
    List<String> others =
        List.of("", "x", " 1", "1 ", "+1", "-0", "007", "1.5", "١", "9223372036854775808");
    for (String text : others) {
      client.send(put("n", text));
      OperationRefusal refusal = refusal(client.send(increment("n", 1)));
      assertThat(refusal.getCode()).as(text).isEqualTo(Code.NOT_A_NUMBER);
      assertThat(refusal.getFound().toStringUtf8()).isEqualTo(text);
      assertThat(replica.value("n")).isEqualTo(text);
    }
    client.send(put("n", "1".repeat(100)));
    assertThat(refusal(client.send(increment("n", 1))))
        .isEqualTo(
            OperationRefusal.newBuilder()
                .setCode(Code.NOT_A_NUMBER)
                .setActual(100)
                .setLimit(20)
                .setFound(ByteString.copyFromUtf8("1".repeat(32)))
                .build());
  }

  @Test
  void anIncrementThatWouldOverflowIsRejectedAndNamesBothNumbers() {
    client.send(put("most", Long.toString(Long.MAX_VALUE - 1)));
    assertThat(client.number(increment("most", 1))).isEqualTo(Long.MAX_VALUE);
    assertThat(refusal(client.send(increment("most", 1)))).isEqualTo(overflow(Long.MAX_VALUE, 1));
    client.send(put("least", "-3"));
    assertThat(refusal(client.send(increment("least", Long.MIN_VALUE))))
        .isEqualTo(overflow(-3, Long.MIN_VALUE));
    assertThat(replica.value("least")).isEqualTo("-3");
  }

  private static OperationRefusal overflow(long number, long delta) {
    return OperationRefusal.newBuilder()
        .setCode(Code.NUMBER_OVERFLOW)
        .setActual(number)
        .setLimit(delta)
        .build();
  }

  /** Returns the result's only refusal, and asserts that the operation's numeric result is 0. */
  private static OperationRefusal refusal(BatchResult result) {
    assertThat(result.getNumbersList()).containsExactly(0L);
    assertThat(result.getRefusalsList()).hasSize(1);
    return result.getRefusals(0);
  }

  @Test
  void operationsAreCountedByKindAndThoseInATransactionAreNot() {
    client.send(put("n", "x"), put("n", "y"), append("m", "1"), delete("m"), delete("m"));
    client.send(deleteRange("a", "b"), increment("i", 1), increment("n", 1));
    client.send(all(put("n", "1"), put("m", "1")), all(put("m", "x"), increment("m", 1)));

    OperationCounts counts = replica.state().operations();
    assertThat(counts.executed(Kind.PUT)).isEqualTo(2);
    assertThat(counts.executed(Kind.APPEND)).isEqualTo(1);
    assertThat(counts.executed(Kind.DELETE)).isEqualTo(2);
    assertThat(counts.executed(Kind.DELETE_RANGE)).isEqualTo(1);
    assertThat(counts.executed(Kind.INCREMENT)).isEqualTo(1);
    assertThat(counts.refused(Kind.INCREMENT)).isEqualTo(1);
    assertThat(counts.executed(Kind.TRANSACTION)).isEqualTo(1);
    assertThat(counts.refused(Kind.TRANSACTION)).isEqualTo(1);
    assertThat(counts.all()).isEqualTo(10);
  }
}
