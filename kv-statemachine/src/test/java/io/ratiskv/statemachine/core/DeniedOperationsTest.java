package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.applied;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.close;
import static io.ratiskv.statemachine.core.Entries.denied;
import static io.ratiskv.statemachine.core.Entries.denying;
import static io.ratiskv.statemachine.core.Entries.duplicate;
import static io.ratiskv.statemachine.core.Entries.fence;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.refused;
import static io.ratiskv.statemachine.core.Entries.result;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Command;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests denied operations: the leader evaluates the access rules, and the log entry carries its
 * decision to all replicas.
 */
class DeniedOperationsTest {
  private static final Command BATCH =
      batch(ALICE, 1, 1, 1, put("a", "1"), put("forbidden", "secret"), append("b", "333"));

  /** The result of {@link #BATCH} with its second operation denied. */
  private static final BatchResult RESULT = result(1, 1, 0, 3).addRefusals(denied(1)).build();

  private Replica replica = Replica.empty();

  @BeforeEach
  void openSession() {
    replica.apply(open(ALICE, "nonce"));
  }

  @Test
  void aDeniedOperationInABatchIsSkippedAndTheOthersTakeEffect() {
    assertThat(replica.applyOne(denying(BATCH, 1))).isEqualTo(applied(1, 1, RESULT));
    assertThat(replica.value("a")).isEqualTo("1");
    assertThat(replica.value("forbidden")).isEqualTo("absent");
    assertThat(replica.value("b")).isEqualTo("333");
  }

  @Test
  void theReplyToADeniedOperationRevealsNothingAboutTheValue() {
    replica.apply(batch(ALICE, 1, 1, 1, put("forbidden", "secret")));
    assertThat(replica.applyOne(denying(batch(ALICE, 1, 2, 1, append("forbidden", "x")), 0)))
        .isEqualTo(applied(1, 2, result(2, 0).addRefusals(denied(0)).build()));
    assertThat(replica.value("forbidden")).isEqualTo("secret");
  }

  @Test
  void aRetryOfADeniedOperationAfterTheRulesChangedGetsTheStoredReply() {
    replica.apply(denying(BATCH, 1));
    assertThat(replica.applyOne(BATCH)).isEqualTo(duplicate(1, 1, RESULT));
    assertThat(replica.applyOne(denying(BATCH, 0, 2))).isEqualTo(duplicate(1, 1, RESULT));
    assertThat(replica.applyOne(fence(BATCH))).isEqualTo(duplicate(1, 1, RESULT));
    assertThat(replica.value("forbidden")).isEqualTo("absent");
  }

  @Test
  void aRetryOfADeniedOperationAfterASnapshotAndARestartGetsTheStoredReply() throws Exception {
    replica.apply(denying(BATCH, 1));
    Replica restarted = Replica.restored(replica.snapshot());
    assertThat(restarted.applyOne(BATCH)).isEqualTo(duplicate(1, 1, RESULT));
    assertThat(restarted.value("forbidden")).isEqualTo("absent");
  }

  @Test
  void anAppliedOperationKeepsItsReplyWhenTheRulesForbidItLater() {
    replica.apply(BATCH);
    assertThat(replica.applyOne(denying(BATCH, 1))).isEqualTo(duplicate(1, 1, 1, 1, 6, 3));
  }

  @Test
  void anEntryThatDeniesANonexistentOperationIsMalformed() {
    assertMalformed(denying(BATCH, 3));
    assertMalformed(denying(BATCH, 1 << 20));
    assertMalformed(denying(BATCH, -1));
    assertMalformed(denying(open(ALICE, "other"), 0));
    assertMalformed(denying(close(ALICE, 1), 0));
    assertThat(replica.state().keys()).isZero();
  }

  private void assertMalformed(Command command) {
    assertThat(replica.apply(command)).containsExactly(refused(Code.MALFORMED, 0, 0));
  }

  /** Unknown fields of a client's message reach the log, but only nested inside the batch. */
  @Test
  void aClientCannotForgeTheListOfDeniedOperations() {
    UnknownFieldSet.Field zero = UnknownFieldSet.Field.newBuilder().addVarint(0).build();
    UnknownFieldSet fields =
        UnknownFieldSet.newBuilder().addField(Command.DENIED_FIELD_NUMBER, zero).build();
    Command.Builder forged = BATCH.toBuilder();
    forged.getBatchBuilder().setUnknownFields(fields);
    assertThat(replica.applyOne(forged.build())).isEqualTo(applied(1, 1, 1, 1, 6, 3));
  }
}
