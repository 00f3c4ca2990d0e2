package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.applied;
import static io.ratiskv.statemachine.core.Entries.batch;
import static io.ratiskv.statemachine.core.Entries.duplicate;
import static io.ratiskv.statemachine.core.Entries.fence;
import static io.ratiskv.statemachine.core.Entries.fenced;
import static io.ratiskv.statemachine.core.Entries.open;
import static io.ratiskv.statemachine.core.Entries.opened;
import static io.ratiskv.statemachine.core.Entries.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests fences, which resolve an unknown outcome: either the batch was applied, or it never will
 * be.
 */
class FenceTest {
  private static final String ALICE = "alice";
  private static final String BOB = "bob";

  private Replica replica = Replica.empty();

  @BeforeEach
  void session() {
    assertThat(replica.applyOne(open(ALICE, "n"))).isEqualTo(opened(1));
  }

  @Test
  void aFencedBatchNeverTakesEffect() {
    assertThat(replica.applyOne(fence(ALICE, 1, 1))).isEqualTo(fenced(1, 1));

    assertThat(replica.applyOne(batch(ALICE, 1, 1, 1, append("k", "x"))))
        .isEqualTo(refused(Code.FENCED, 1, 2));
    assertThat(replica.state().keys()).isZero();
  }

  @Test
  void aFenceAfterItsBatchReturnsTheReplyOfTheBatch() {
    replica.applyOne(batch(ALICE, 1, 1, 1, append("k", "x")));

    assertThat(replica.applyOne(fence(ALICE, 1, 1))).isEqualTo(duplicate(1, 1, 1, 1));
  }

  @Test
  void theFirstOfAFenceAndItsBatchWinsEvenWithinOneEntry() {
    assertThat(
            replica.apply(
                fence(ALICE, 1, 1),
                batch(ALICE, 1, 1, 1, append("k", "x")),
                batch(ALICE, 1, 2, 1, append("k", "y")),
                fence(ALICE, 1, 2)))
        .containsExactly(
            fenced(1, 1), refused(Code.FENCED, 1, 2), applied(1, 2, 1, 1), duplicate(1, 2, 1, 1));
  }

  @Test
  void aRepeatedFenceGetsTheSameReply() {
    replica.applyOne(fence(ALICE, 1, 1));

    assertThat(replica.applyOne(fence(ALICE, 1, 1))).isEqualTo(fenced(1, 1));
    assertThat(replica.applyOne(batch(ALICE, 1, 2, 1, append("k", "y"))))
        .as("the next sequence number continues")
        .isEqualTo(applied(1, 2, 1, 1));
  }

  @Test
  void aFenceBeyondTheNextSequenceNumberIsRejectedAndChangesNothing() {
    assertThat(replica.applyOne(fence(ALICE, 1, 2))).isEqualTo(refused(Code.OUT_OF_ORDER, 2, 1));
    assertThat(replica.applyOne(batch(ALICE, 1, 1, 1, append("k", "x"))))
        .isEqualTo(applied(1, 1, 1, 1));
  }

  @Test
  void aFenceIsStaleIfTheReplyOfItsBatchWasDropped() {
    replica.applyOne(batch(ALICE, 1, 1, 1, append("k", "x")));
    replica.applyOne(batch(ALICE, 1, 2, 2, append("k", "y")));

    assertThat(replica.applyOne(fence(ALICE, 1, 1))).isEqualTo(refused(Code.STALE, 1, 2));
  }

  @Test
  void fencesHaveASeparateWindowLimit() throws Exception {
    for (int i = 1; i <= Limits.SESSION_FENCE_WINDOW; i++) {
      assertThat(replica.applyOne(fence(ALICE, 1, i))).isEqualTo(fenced(1, i));
    }

    assertThat(replica.applyOne(fence(ALICE, 1, 17)))
        .isEqualTo(refused(Code.WINDOW_EXCEEDED, 17, 16));
    replica = Replica.restored(replica.snapshot());
    assertThat(replica.applyOne(fence(ALICE, 1, 17)))
        .isEqualTo(refused(Code.WINDOW_EXCEEDED, 17, 16));
  }

  @Test
  void aFenceSucceedsEvenIfTheWindowOfBatchesIsFull() {
    for (int i = 1; i <= Limits.SESSION_WINDOW; i++) {
      replica.applyOne(batch(ALICE, 1, i, 1, append("k", "x")));
    }

    // The client received all eight replies and sent eight more batches, which were lost. Then it
    // crashed, and another process fences these batches.
    for (int i = 9; i <= 2 * Limits.SESSION_WINDOW; i++) {
      assertThat(replica.applyOne(fence(ALICE, 1, i))).isEqualTo(fenced(1, i));
    }
    assertThat(replica.applyOne(batch(ALICE, 1, 17, 1, append("k", "y"))))
        .as("the window of batches is still full")
        .isEqualTo(refused(Code.WINDOW_EXCEEDED, 17, 8));
  }

  @Test
  void aFenceDoesNotReturnTheReplyOfABatchWithAnotherPayload() {
    var mine = batch(ALICE, 1, 1, 1, append("k", "mine"));
    var other = batch(ALICE, 1, 1, 1, append("k", "other"));
    replica.applyOne(other);

    assertThat(replica.applyOne(fence(mine))).isEqualTo(refused(Code.SEQUENCE_REUSED, 1, 2));
    assertThat(replica.applyOne(fence(other))).isEqualTo(duplicate(1, 1, 1, 5));
    assertThat(replica.applyOne(fence(ALICE, 1, 1))).isEqualTo(duplicate(1, 1, 1, 5));
  }

  @Test
  void aFenceDropsRepliesThatTheClientHasReceived() {
    for (int i = 1; i <= Limits.SESSION_WINDOW; i++) {
      replica.applyOne(batch(ALICE, 1, i, 1, append("k", "x")));
    }

    // The client received all eight replies; the ninth batch was lost.
    assertThat(replica.applyOne(fence(ALICE, 1, 9, 9))).isEqualTo(fenced(1, 9));
    assertThat(replica.applyOne(batch(ALICE, 1, 9, 9, append("k", "y"))))
        .isEqualTo(refused(Code.FENCED, 9, 10));
  }

  @Test
  void aFenceOfAnotherPrincipalIsDenied() {
    assertThat(replica.applyOne(fence(BOB, 1, 1))).isEqualTo(refused(Code.DENIED, 0, 0));
    assertThat(replica.applyOne(fence(ALICE, 7, 1))).isEqualTo(refused(Code.SESSION_EXPIRED, 0, 0));
  }

  @Test
  void aFenceIsRestoredFromASnapshot() throws Exception {
    replica.applyOne(fence(ALICE, 1, 1));

    replica = Replica.restored(replica.snapshot());

    assertThat(replica.applyOne(batch(ALICE, 1, 1, 1, append("k", "x"))))
        .isEqualTo(refused(Code.FENCED, 1, 2));
  }
}
