package io.ratiskv.service.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.protocol.v1.Transaction;
import io.ratiskv.protocol.v1.TransactionResult;
import io.ratiskv.statemachine.core.Reply;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/** Tests which conflicts make the leader tell other clients that a key is contended. */
class ContendedKeysTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");

  private long now;
  private final ContendedKeys keys = new ContendedKeys(() -> now);

  @Test
  void aKeyIsContendedForASecondAfterAClientHasFailedTwiceWithoutReadingIt() {
    send("writer", expecting(1), false);
    assertThat(isReported(KEY)).isFalse();

    send("writer", expecting(2), false);
    assertThat(isReported(KEY)).isTrue();
    assertThat(isReported(ByteString.copyFromUtf8("other"))).isFalse();

    now += ContendedKeys.MEMORY_NANOS;
    send("writer", expecting(3), false);
    assertThat(isReported(KEY)).isFalse();
  }

  @Test
  void aClientThatReadsTheKeyItselfDelaysNoOtherReader() {
    send("writer", expecting(1), false);
    keys.read("writer", KEY, 3);
    send("writer", expecting(2), false);
    send("writer", expecting(3), false);

    assertThat(isReported(KEY)).isFalse();
  }

  @Test
  void aClientThatRepeatsOneComparisonDelaysNoReader() {
    send("writer", expecting(1), false);
    send("writer", expecting(1), false);

    assertThat(isReported(KEY)).isFalse();
  }

  @Test
  void singleConflictsOfDifferentClientsDelayNoReader() {
    send("first", expecting(1), false);
    send("second", expecting(2), false);

    assertThat(isReported(KEY)).isFalse();
  }

  @Test
  void successesCreationsAndConflictsThatTheSecondBranchHandlesDelayNoReader() {
    send("writer", expecting(1), false);
    send("writer", expecting(2), true);
    send("writer", expecting(0), false);
    send("writer", expecting(3).addOtherwise(operation(Operation.Kind.GET)), false);

    assertThat(isReported(KEY)).isFalse();
  }

  @Test
  void aRoundRobinLoopIsFoundAlthoughTheWritingClientReadsToo() {
    send("writer", expecting(1), false);
    keys.read("writer", KEY, 2);
    send("writer", expecting(3), false);

    assertThat(isReported(KEY)).isTrue();
  }

  private boolean isReported(ByteString key) {
    return keys.read("reader", key, 9);
  }

  private static Transaction.Builder expecting(long version) {
    return Transaction.newBuilder()
        .addWhen(
            Condition.newBuilder()
                .setKind(Condition.Kind.VERSION_IS)
                .setKey(KEY)
                .setNumber(version))
        .addThen(operation(Operation.Kind.PUT));
  }

  private static Operation.Builder operation(Operation.Kind kind) {
    return Operation.newBuilder().setKind(kind).setKey(KEY);
  }

  private void send(String client, Transaction.Builder transaction, boolean holds) {
    Operations batch =
        Operations.newBuilder()
            .addOperation(
                Operation.newBuilder()
                    .setKind(Operation.Kind.TRANSACTION)
                    .setTransaction(transaction))
            .build();
    BatchResult result =
        BatchResult.newBuilder()
            .addNumbers(holds ? 1 : 0)
            .addTransactions(TransactionResult.getDefaultInstance())
            .build();
    keys.observer(client, batch.getOperationList(), batch.toByteString())
        .accept(new Reply.Applied(1, 1, false, result.toByteString()));
  }
}
