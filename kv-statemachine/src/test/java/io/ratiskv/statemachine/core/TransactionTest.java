package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.operation;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.zeros;
import static io.ratiskv.statemachine.core.Transactions.all;
import static io.ratiskv.statemachine.core.Transactions.delete;
import static io.ratiskv.statemachine.core.Transactions.deleteRange;
import static io.ratiskv.statemachine.core.Transactions.get;
import static io.ratiskv.statemachine.core.Transactions.increment;
import static io.ratiskv.statemachine.core.Transactions.lengthIs;
import static io.ratiskv.statemachine.core.Transactions.transaction;
import static io.ratiskv.statemachine.core.Transactions.valueIs;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.versionIsNot;
import static io.ratiskv.statemachine.core.Transactions.when;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.TransactionResult;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class TransactionTest {
  private final Replica replica = Replica.empty();
  private final ClientSession client = new ClientSession(replica, ALICE);

  @Test
  void eachConditionHoldsForTheKeysThatItDescribes() {
    client.send(put("k", "abc"), put("empty", ""));
    for (Condition holds :
        List.of(
            versionIs("k", 1),
            versionIs("missing", 0),
            versionIsNot("k", 0),
            versionIsNot("missing", 5),
            valueIs("k", "abc"),
            valueIs("empty", ""),
            lengthIs("k", 3),
            lengthIs("missing", 0))) {
      assertThat(client.number(when(holds, delete("x")))).as(holds.toString()).isEqualTo(1);
    }
    for (Condition fails :
        List.of(
            versionIs("k", 0),
            versionIs("k", 2),
            versionIs("missing", 1),
            versionIsNot("k", 1),
            versionIsNot("missing", 0),
            valueIs("k", "ab"),
            valueIs("k", "abd"),
            valueIs("missing", ""),
            lengthIs("k", 2),
            lengthIs("missing", 1))) {
      assertThat(client.number(when(fails, delete("x")))).as(fails.toString()).isZero();
    }
  }

  @Test
  void aTransactionExecutesItsFirstBranchIfAllConditionsHoldAndElseTheSecond() {
    client.send(put("stock", "1"));
    Operation buy =
        transaction(
            List.of(versionIsNot("stock", 0), versionIs("sold-out", 0)),
            List.of(increment("stock", -1), put("sold-out", "yes")),
            List.of(append("waiting", "me;")));

    BatchResult result = client.send(buy, buy);

    assertThat(result.getNumbersList()).containsExactly(1L, 0L);
    assertThat(result.getTransactions(0))
        .isEqualTo(TransactionResult.newBuilder().addNumbers(0).addNumbers(3).build());
    assertThat(result.getTransactions(1))
        .as("the second condition failed, and its key has the version of the first transaction")
        .isEqualTo(
            TransactionResult.newBuilder()
                .setPosition(1)
                .addNumbers(3)
                .setFailed(1)
                .setFailedVersion(2)
                .build());
    assertThat(replica.entries())
        .containsExactly("sold-out = yes of 2", "stock = 0 of 2", "waiting = me; of 3");
  }

  @Test
  void aTransactionWithARejectedOperationChangesNothing() {
    client.send(put("a", "1"), append("b", "2"), put("c", "3"), put("c1", "3"), put("text", "x"));
    List<String> before = replica.entries();
    long bytes = replica.state().bytes();

    BatchResult result =
        client.send(
            all(
                put("a", "new"),
                append("b", "new"),
                append("b", "newer"),
                delete("b"),
                put("b", "again"),
                deleteRange("c", "d"),
                increment("n", 1),
                increment("text", 1)),
            put("z", ""));

    assertThat(result.getNumbersList()).containsExactly(0L, 0L);
    assertThat(result.getTransactionsList()).isEmpty();
    assertThat(result.getRefusalsList()).hasSize(1);
    assertThat(result.getRefusals(0).getCode()).isEqualTo(Code.NOT_A_NUMBER);
    assertThat(client.number(delete("z"))).as("the next operation took effect").isEqualTo(1);
    assertThat(replica.entries()).isEqualTo(before);
    assertThat(replica.state().bytes()).isEqualTo(bytes);
    assertThat(replica.state().keys()).isEqualTo(5);
  }

  /**
   * An append shares memory with the value that it extends, so a rollback could leave stale bytes.
   */
  @Test
  void aRolledBackAppendIsVisibleNeitherInAViewNorAfterTheNextAppend() {
    client.send(append("k", "ab"), append("k", "cd"), put("text", "x"));
    byte[] before = replica.snapshot();
    SnapshotView view = replica.state().view(Replica.TERM, replica.index());

    client.send(all(append("k", "LOST"), increment("text", 1)));
    assertThat(replica.value("k")).isEqualTo("abcd");
    client.send(append("k", "e"));
    assertThat(replica.value("k")).isEqualTo("abcde");
    client.send(append("k", "f"));

    assertThat(replica.value("k")).isEqualTo("abcdef");
    assertThat(Arrays.equals(Replica.write(view), before)).isTrue();
  }

  @Test
  void aTransactionReadsItsOwnWrites() {
    client.send(put("k", "old"));
    Operation change = all(get("k"), append("k", "er"), get("k"), delete("k"), get("k"));

    TransactionResult result = client.send(change).getTransactions(0);

    assertThat(result.getNumbersList()).containsExactly(1L, 5L, 2L, 1L, 0L);
    assertThat(result.getValuesList())
        .containsExactly(read("old", 1), read("older", 2), ReadResult.getDefaultInstance());
  }

  private static ReadResult read(String value, long version) {
    return ReadResult.newBuilder()
        .setFound(true)
        .setValue(ByteString.copyFromUtf8(value))
        .setVersion(version)
        .build();
  }

  @Test
  void aTransactionThatReadsMoreThan64KibibytesIsRejected() {
    ByteString key = ByteString.copyFromUtf8("k");
    client.send(operation(Operation.Kind.PUT, key, zeros(Limits.MAX_TRANSACTION_READ_BYTES)));
    assertThat(client.number(all(put("seen", ""), get("k"), get("seen")))).isEqualTo(1);

    BatchResult result = client.send(all(put("seen", "x"), get("k"), get("seen")));

    assertRefused(result, Code.ANSWER_TOO_LARGE, (64 << 10) + 1, 64 << 10);
    assertThat(replica.value("seen")).isEmpty();
  }

  @Test
  void aTransactionThatWouldMakeAValueTooLargeIsRejected() {
    ByteString key = ByteString.copyFromUtf8("k");
    client.send(operation(Operation.Kind.PUT, key, zeros(Limits.MAX_VALUE_BYTES)));

    BatchResult result = client.send(all(put("a", ""), append("k", "x")));

    assertRefused(result, Code.VALUE_TOO_LARGE, Limits.MAX_VALUE_BYTES + 1, Limits.MAX_VALUE_BYTES);
    assertThat(replica.value("a")).isEqualTo("absent");
  }

  @Test
  void theTransactionsOfABatchDeleteRangesAtomicallyUpToASharedLimit() {
    int limit = Limits.MAX_DELETED_KEYS;
    for (int i = 0; i <= limit; i += 500) {
      Operation[] puts = new Operation[500];
      for (int j = 0; j < puts.length; j++) {
        puts[j] = put(String.format("k%05d", i + j), "");
      }
      client.send(puts);
    }
    long keys = replica.state().keys();

    assertRefused(client.send(all(deleteRange("k", "l"))), Code.TOO_MANY_KEYS, limit + 1, limit);
    assertRefused(
        client.send(all(deleteRange("k", "k06"), deleteRange("k06", "l"))),
        Code.TOO_MANY_KEYS,
        limit + 1,
        limit);
    assertThat(replica.state().keys()).isEqualTo(keys);
    BatchResult both = client.send(all(deleteRange("k", "k06")), all(deleteRange("k06", "k10")));
    assertThat(both.getRefusalsList()).isEmpty();
    assertThat(replica.state().keys()).isEqualTo(keys - limit);
  }

  private static void assertRefused(BatchResult result, Code code, long actual, long limit) {
    assertThat(result)
        .isEqualTo(
            BatchResult.newBuilder()
                .setVersion(result.getVersion())
                .addNumbers(0)
                .addRefusals(
                    OperationRefusal.newBuilder().setCode(code).setActual(actual).setLimit(limit))
                .build());
  }
}
