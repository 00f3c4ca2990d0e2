package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.OperationRefusal;
import org.junit.jupiter.api.Test;

/** Tests operations that the log entry marks as rejected by the leader. */
class RefusedOperationTest {
  private static final OperationRefusal TOO_LARGE =
      OperationRefusal.newBuilder()
          .setPosition(1)
          .setCode(Code.DATA_TOO_LARGE)
          .setActual(11)
          .setLimit(10)
          .build();

  private static Command batch(OperationRefusal... refusals) {
    Command batch = Entries.batch(ALICE, 1, 1, 1, put("a", "x"), put("b", "x"), put("c", "x"));
    Command.Builder refusing = batch.toBuilder();
    for (OperationRefusal refusal : refusals) {
      refusing.addRefused(refusal);
    }
    return refusing.build();
  }

  @Test
  void anOperationRejectedByTheLeaderIsSkippedAndItsReasonReturned() {
    Replica replica = Replica.withExpiry();
    replica.openSession(ALICE, "n");
    BatchResult result = ClientSession.result(replica.applyOne(batch(TOO_LARGE)));
    assertThat(result.getRefusalsList()).containsExactly(TOO_LARGE);
    assertThat(replica.entries()).containsExactly("a = x of 1", "c = x of 3");
  }

  /** Older servers do not know the field that lists the rejected operations. */
  @Test
  void theLeadersRejectionsAreIgnoredAtTheFirstFeatureLevel() {
    Replica replica = Replica.empty();
    replica.openSession(ALICE, "n");
    BatchResult result = ClientSession.result(replica.applyOne(batch(TOO_LARGE)));
    assertThat(result.getRefusalsList()).isEmpty();
    assertThat(replica.state().keys()).isEqualTo(3);
  }

  @Test
  void aRefusalWithAnInvalidPositionOrUnknownCodeMakesTheEntryMalformed() {
    Replica replica = Replica.withExpiry();
    replica.openSession(ALICE, "n");
    OperationRefusal beyond = TOO_LARGE.toBuilder().setPosition(3).build();
    OperationRefusal negative = TOO_LARGE.toBuilder().setPosition(-1).build();
    OperationRefusal unknown = TOO_LARGE.toBuilder().setCodeValue(999).build();
    for (OperationRefusal wrong : new OperationRefusal[] {beyond, negative, unknown}) {
      assertThat(replica.applyOne(batch(wrong))).isEqualTo(refused(Code.MALFORMED, 0, 0));
    }
    assertThat(replica.state().keys()).isZero();
  }
}
