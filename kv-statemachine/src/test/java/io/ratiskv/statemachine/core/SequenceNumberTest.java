package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.BOB;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.applied;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.close;
import static io.ratiskv.statemachine.core.Entries.duplicate;
import static io.ratiskv.statemachine.core.Entries.operation;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.refused;
import static io.ratiskv.statemachine.core.Entries.result;
import static io.ratiskv.statemachine.core.Entries.tooLarge;
import static io.ratiskv.statemachine.core.Entries.zeros;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Operation.Kind;
import io.ratiskv.statemachine.core.map.Bytes;
import java.util.List;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

/**
 * Tests the sequence numbers of a session's batches, which make a write take effect exactly once.
 */
class SequenceNumberTest {
  private static final int WINDOW = Limits.SESSION_WINDOW;
  private static final long NOBODY = 999;

  private final Replica replica = Replica.empty();
  private final long session = replica.openSession(ALICE, "n");

  @Test
  void theNextBatchInOrderIsExecuted() {
    assertThat(send(1, 1, append("k", "a"), put("l", "bcd")))
        .isEqualTo(applied(session, 1, 1, 1, 3));
    assertThat(send(2, 1, append("k", "ef"))).isEqualTo(applied(session, 2, 3, 3));
    assertThat(replica.value("k")).isEqualTo("aef");
    assertThat(replica.state().lastSequence(session)).isEqualTo(2);
    assertThat(replica.state().duplicates()).isZero();
  }

  @Test
  void operationsOfABatchTakeEffectInTheirOrder() {
    send(1, 1, append("k", "a"), append("k", "b"), put("k", "c"), append("k", "d"));
    assertThat(replica.value("k")).isEqualTo("cd");
  }

  @Test
  void severalBatchesInOneEntryAreExecutedInOrder() {
    assertThat(
            replica.apply(
                batch(ALICE, session, 1, 1, append("k", "a")),
                batch(ALICE, session, 2, 1, append("k", "b")),
                batch(ALICE, session, 1, 1, append("k", "a"))))
        .containsExactly(
            applied(session, 1, 1, 1), applied(session, 2, 2, 2), duplicate(session, 1, 1, 1));
    assertThat(replica.value("k")).isEqualTo("ab");
  }

  @Test
  void aBatchWithoutASessionIsNotExecuted() {
    assertThat(replica.applyOne(batch(ALICE, NOBODY, 1, 1, put("k", "x"))))
        .isEqualTo(refused(Code.SESSION_EXPIRED, 0, 0));
    assertThat(replica.applyOne(batch(ALICE, 0, 1, 1, put("k", "x"))))
        .isEqualTo(refused(Code.SESSION_EXPIRED, 0, 0));
    assertThat(replica.applyOne(batch(ALICE, -1, 1, 1, put("k", "x"))))
        .isEqualTo(refused(Code.SESSION_EXPIRED, 0, 0));
    assertThat(replica.value("k")).isEqualTo("absent");
  }

  @Test
  void aBatchOfAnotherPrincipalIsDeniedAndChangesNothing() {
    send(1, 1, append("k", "a"));
    assertThat(replica.applyOne(batch(BOB, session, 2, 2, append("k", "b"))))
        .isEqualTo(refused(Code.DENIED, 0, 0));
    assertThat(replica.applyOne(batch("", session, 1, 1, append("k", "a"))))
        .isEqualTo(refused(Code.DENIED, 0, 0));
    assertThat(send(1, 1, append("k", "a"))).isEqualTo(duplicate(session, 1, 1, 1));
    assertThat(replica.value("k")).isEqualTo("a");
  }

  @Test
  void aDuplicateBatchGetsTheStoredReplyMarkedAsDuplicate() {
    send(1, 1, append("k", "a"));
    send(2, 1, put("k", "longer"));
    assertThat(send(1, 1, append("k", "a"))).isEqualTo(duplicate(session, 1, 1, 1));
    assertThat(send(1, 1, append("k", "a"))).isEqualTo(duplicate(session, 1, 1, 1));
    assertThat(replica.value("k")).isEqualTo("longer");
    assertThat(replica.state().duplicates()).isEqualTo(2);
  }

  @Test
  void aReusedSequenceNumberWithAnotherPayloadIsRejected() {
    send(1, 1, append("k", "a"));
    assertThat(send(1, 1, append("k", "b"))).isEqualTo(refused(Code.SEQUENCE_REUSED, 1, 2));
    assertThat(send(1, 1, put("k", "a"))).isEqualTo(refused(Code.SEQUENCE_REUSED, 1, 2));
    assertThat(send(1, 1, append("k", "a"), append("k", "a")))
        .isEqualTo(refused(Code.SEQUENCE_REUSED, 1, 2));
    assertThat(replica.value("k")).isEqualTo("a");
    // A retry of the first batch still gets its reply.
    assertThat(send(1, 1, append("k", "a"))).isEqualTo(duplicate(session, 1, 1, 1));
  }

  @Test
  void theSamePayloadWithTheNextSequenceNumberIsANewBatch() {
    send(1, 1, append("k", "a"));
    assertThat(send(2, 1, append("k", "a"))).isEqualTo(applied(session, 2, 2, 2));
    assertThat(replica.value("k")).isEqualTo("aa");
  }

  @Test
  void aBatchWhoseReplyWasAlreadyDroppedIsStale() {
    send(1, 1, append("k", "a"));
    send(2, 2, append("k", "b"));
    assertThat(send(1, 1, append("k", "a"))).isEqualTo(refused(Code.STALE, 1, 2));
    // A stale sequence number is rejected even with a different payload.
    assertThat(send(1, 1, append("k", "z"))).isEqualTo(refused(Code.STALE, 1, 2));
    assertThat(replica.value("k")).isEqualTo("ab");
  }

  @Test
  void aBatchThatSkipsASequenceNumberIsOutOfOrderAndNotRecorded() {
    assertThat(send(2, 1, append("k", "b"))).isEqualTo(refused(Code.OUT_OF_ORDER, 2, 1));
    assertThat(replica.value("k")).isEqualTo("absent");
    assertThat(replica.state().lastSequence(session)).isZero();
    assertThat(send(1, 1, append("k", "a"))).isEqualTo(applied(session, 1, 1, 1));
    // When the batch is resent in order, it is executed, even with another payload.
    assertThat(send(2, 1, append("k", "c"))).isEqualTo(applied(session, 2, 2, 2));
    assertThat(replica.value("k")).isEqualTo("ac");
    assertThat(replica.state().duplicates()).isZero();
  }

  @Test
  void aBatchIsRejectedIfTheWindowOfUnacknowledgedRepliesIsFull() {
    for (int i = 1; i <= WINDOW; i++) {
      send(i, 1, append("k", "x"));
    }
    assertThat(send(WINDOW + 1, 1, append("k", "y")))
        .isEqualTo(refused(Code.WINDOW_EXCEEDED, WINDOW + 1, WINDOW));
    assertThat(replica.value("k")).isEqualTo("x".repeat(WINDOW));
    assertThat(replica.state().lastSequence(session)).isEqualTo(WINDOW);
    // Retries in the window still get their replies. The rejected batch is executed once the client
    // has acknowledged one of them.
    assertThat(send(1, 1, append("k", "x"))).isEqualTo(duplicate(session, 1, 1, 1));
    assertThat(send(WINDOW + 1, 2, append("k", "y")))
        .isEqualTo(applied(session, WINDOW + 1, WINDOW + 1, WINDOW + 1));
    assertThat(send(1, 1, append("k", "x"))).isEqualTo(refused(Code.STALE, 1, 2));
    assertThat(send(2, 1, append("k", "x"))).isEqualTo(duplicate(session, 2, 2, 2));
  }

  @Test
  void onlyAcknowledgedRepliesAreDropped() {
    for (int i = 1; i <= 6; i++) {
      send(i, 1, append("k", "x"));
    }
    assertThat(send(7, 4, append("k", "x"))).isInstanceOf(Reply.Applied.class);
    assertThat(send(3, 1, append("k", "x"))).isEqualTo(refused(Code.STALE, 3, 4));
    for (int i = 4; i <= 7; i++) {
      assertThat(send(i, 1, append("k", "x"))).isEqualTo(duplicate(session, i, i, i));
    }
  }

  @Test
  void aDuplicateBatchDropsAcknowledgedRepliesButNotItsOwn() {
    for (int i = 1; i <= 3; i++) {
      send(i, 1, append("k", "x"));
    }
    assertThat(send(2, 2, append("k", "x"))).isEqualTo(duplicate(session, 2, 2, 2));
    assertThat(send(1, 1, append("k", "x"))).isEqualTo(refused(Code.STALE, 1, 2));
    assertThat(send(2, 1, append("k", "x"))).isEqualTo(duplicate(session, 2, 2, 2));
  }

  @Test
  void anOlderAcknowledgementDoesNotRestoreDroppedReplies() {
    send(1, 1, append("k", "x"));
    send(2, 1, append("k", "x"));
    send(3, 3, append("k", "x"));
    assertThat(send(3, 1, append("k", "x"))).isEqualTo(duplicate(session, 3, 3, 3));
    assertThat(send(2, 1, append("k", "x"))).isEqualTo(refused(Code.STALE, 2, 3));
  }

  @Test
  void anAcknowledgementBeyondTheNextSequenceNumberDropsAllRepliesButSkipsNoBatch() {
    send(1, 1, append("k", "x"));
    assertThat(send(9, 9, append("k", "x"))).isEqualTo(refused(Code.OUT_OF_ORDER, 9, 2));
    assertThat(send(1, 1, append("k", "x"))).isEqualTo(refused(Code.STALE, 1, 2));
    assertThat(send(2, 2, append("k", "x"))).isEqualTo(applied(session, 2, 2, 2));
  }

  @Test
  void aRetryOfARejectedAppendGetsTheSameReplyAfterItsCauseIsGone() {
    int half = Limits.MAX_VALUE_BYTES / 2 + 1;
    ByteString big =
        Entries.operations(operation(Kind.APPEND, ByteString.copyFromUtf8("k"), zeros(half)));
    assertThat(replica.applyOne(batch(ALICE, session, 1, 1, big)))
        .isEqualTo(applied(session, 1, 1, half));
    BatchResult full = result(2, half).addRefusals(tooLarge(0, 2L * half)).build();
    assertThat(replica.applyOne(batch(ALICE, session, 2, 1, big)))
        .isEqualTo(applied(session, 2, full));
    assertThat(replica.length("k")).isEqualTo(half);
    // After this put, the append would fit.
    send(3, 1, put("k", "short"));
    assertThat(replica.applyOne(batch(ALICE, session, 2, 1, big)))
        .isEqualTo(duplicate(session, 2, full));
    assertThat(replica.value("k")).isEqualTo("short");
  }

  @Test
  void aRejectedAppendDoesNotAffectTheOtherOperationsOfItsBatch() {
    ByteString full =
        Entries.operations(
            operation(Kind.PUT, ByteString.copyFromUtf8("k"), zeros(Limits.MAX_VALUE_BYTES)));
    replica.applyOne(batch(ALICE, session, 1, 1, full));
    assertThat(send(2, 1, put("a", "1"), append("k", "xy"), append("a", "2")))
        .isEqualTo(
            applied(
                session,
                2,
                result(2, 1, Limits.MAX_VALUE_BYTES, 2)
                    .addRefusals(tooLarge(1, Limits.MAX_VALUE_BYTES + 2L))
                    .build()));
    assertThat(replica.value("a")).isEqualTo("12");
    assertThat(replica.length("k")).isEqualTo(Limits.MAX_VALUE_BYTES);
  }

  @Test
  void sessionsAreIndependentOfEachOther() {
    long other = replica.openSession(BOB, "n");
    send(1, 1, append("k", "a"));
    assertThat(replica.applyOne(batch(BOB, other, 1, 1, append("k", "b"))))
        .isEqualTo(applied(other, 1, 2, 2));
    assertThat(replica.applyOne(batch(BOB, other, 3, 3, append("k", "b"))))
        .isEqualTo(refused(Code.OUT_OF_ORDER, 3, 2));
    assertThat(send(1, 1, append("k", "a"))).isInstanceOf(Reply.Applied.class);
    replica.applyOne(close(BOB, other));
    assertThat(send(2, 1, append("k", "c"))).isInstanceOf(Reply.Applied.class);
    assertThat(replica.value("k")).isEqualTo("abc");
  }

  @Test
  void twoProcessesOnOneSessionNeverGetEachOthersReplies() {
    send(1, 1, append("k", "mine"));
    assertThat(send(1, 1, append("k", "yours"))).isEqualTo(refused(Code.SEQUENCE_REUSED, 1, 2));
    send(2, 2, append("k", "!"));
    assertThat(send(1, 1, append("k", "yours"))).isEqualTo(refused(Code.STALE, 1, 2));
    assertThat(replica.value("k")).isEqualTo("mine!");
  }

  @Test
  void sequenceNumberZeroIsRejected() {
    assertMalformed(0, 0);
    assertMalformed(1, 0);
    assertMalformed(0, 1);
  }

  @Test
  void aBatchThatAcknowledgesItsOwnOrALaterReplyIsRejected() {
    assertMalformed(1, 2);
    assertMalformed(7, Long.MAX_VALUE);
  }

  @Test
  void sequenceNumbersHaveAtMost63Bits() {
    assertMalformed(Long.MIN_VALUE, 1);
    assertMalformed(-1, 1);
    assertMalformed(-1, -1);
    assertThat(replica.applyOne(numbered(Long.MAX_VALUE, 1)))
        .isEqualTo(refused(Code.OUT_OF_ORDER, Long.MAX_VALUE, 1));
    assertThat(replica.applyOne(numbered(Long.MAX_VALUE, Long.MAX_VALUE)))
        .isEqualTo(refused(Code.OUT_OF_ORDER, Long.MAX_VALUE, 1));
    assertThat(replica.applyOne(numbered(1, 1))).isInstanceOf(Reply.Applied.class);
  }

  @Test
  void aSessionWithAHighSequenceNumberContinues() {
    long next = Long.MAX_VALUE - 2;
    SessionTable table = new SessionTable(0);
    table.add(new Session(7, ALICE, Bytes.utf8("n"), next, List.of(), 7, null));
    Batch batch = batch(ALICE, 7, next, next).getBatch();
    assertThat(table.admit(8, ALICE, batch, 1)).isNull();
    table.executed(7, 1, BatchResult.getDefaultInstance());
    assertThat(table.all().get(7L).next()).isEqualTo(next + 1);
    assertThat(table.admit(9, ALICE, batch, 1))
        .isEqualTo(new Reply.Applied(7, next, true, ByteString.EMPTY));
    assertThat(table.admit(9, ALICE, batch(ALICE, 7, 1, 1).getBatch(), 1))
        .isEqualTo(refused(Code.STALE, 1, next));
  }

  private Reply send(long sequence, long first, io.ratiskv.protocol.v1.Operation... operations) {
    return replica.applyOne(batch(ALICE, session, sequence, first, operations));
  }

  private void assertMalformed(long sequence, long first) {
    assertThat(replica.applyOne(numbered(sequence, first)))
        .isEqualTo(refused(Code.MALFORMED, 0, 0));
    assertThat(replica.state().lastSequence(session)).isZero();
  }

  private io.ratiskv.protocol.v1.Command numbered(long sequence, long first) {
    return batch(ALICE, session, sequence, first, put("k", "v"));
  }
}
