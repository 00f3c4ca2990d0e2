package io.ratiskv.statemachine.core;

import static io.ratiskv.statemachine.core.Entries.ALICE;
import static io.ratiskv.statemachine.core.Entries.append;
import static io.ratiskv.statemachine.core.Entries.fence;
import static io.ratiskv.statemachine.core.Entries.fenced;
import static io.ratiskv.statemachine.core.Entries.put;
import static io.ratiskv.statemachine.core.Entries.refused;
import static io.ratiskv.statemachine.core.Transactions.versionIs;
import static io.ratiskv.statemachine.core.Transactions.when;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.Sections;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.Test;

/** Tests the outcomes that a session retains for batches whose replies were dropped. */
class PastWritesTest {
  private static final Operation APPLIED = append("k", "x");
  private static final Operation FAILING = when(versionIs("k", 1_000_000), put("k", "no"));

  /** The position of the SESSIONS section in a snapshot with a TIME section. */
  private static final int SESSIONS_PLACE = 2;

  private Replica replica = Replica.withExpiry();
  private final long session = replica.openSession(ALICE, "n");
  private long next = 1;

  /** Sends a batch that acknowledges all earlier replies. */
  private Reply send(Operation... operations) {
    next++;
    return replica.applyOne(Entries.batch(ALICE, session, next - 1, next - 1, operations));
  }

  private Reply ask(long sequence) {
    return replica.applyOne(fence(ALICE, session, sequence));
  }

  private Reply remembered(long sequence, Integer... withoutEffect) {
    BatchResult.Builder result = BatchResult.newBuilder().setShortened(true);
    for (int position : withoutEffect) {
      result.addWithoutEffect(position);
    }
    return Entries.duplicate(session, sequence, result.build());
  }

  @Test
  void aSessionRemembersWhichOfManyWritesTookEffect() throws Exception {
    send(APPLIED);
    send(APPLIED, FAILING, APPLIED, FAILING);
    replica.applyOne(fence(ALICE, session, next++));
    for (int i = 0; i < 5_000; i++) {
      send(APPLIED);
    }
    for (int i = 0; i < 2; i++) {
      assertThat(ask(1)).isEqualTo(remembered(1));
      assertThat(ask(2)).isEqualTo(remembered(2, 1, 3));
      assertThat(ask(3)).isEqualTo(fenced(session, 3));
      assertThat(ask(4_000)).isEqualTo(remembered(4_000));
      replica = Replica.restored(replica.snapshot());
    }
  }

  @Test
  void theListOfWritesWithoutEffectIsBoundedAndOlderOutcomesBecomeUnknown() throws Exception {
    send(APPLIED);
    for (int i = 0; i < Limits.SESSION_PAST_FAILURES; i++) {
      send(FAILING);
    }
    assertThat(ask(1)).isEqualTo(remembered(1));
    byte[] full = replica.snapshot();

    send(FAILING);
    long known = next - 1 - Limits.SESSION_PAST_FAILURES / 2;
    assertThat(ask(known)).isEqualTo(remembered(known, 0));
    assertThat(ask(known - 1)).isEqualTo(refused(Code.STALE, known - 1, next - 1));
    assertThat(replica.snapshot().length).isLessThan(full.length);
  }

  @Test
  void aBatchInWhichNothingTookEffectIsRememberedWhole() throws Exception {
    for (int i = 0; i < 3; i++) {
      send(FAILING);
      send(Collections.nCopies(Limits.MAX_BATCH_OPERATIONS, FAILING).toArray(new Operation[0]));
    }
    send(APPLIED);
    BatchResult result = ClientSession.result(ask(next - 2));
    assertThat(result.getWithoutEffectCount()).isEqualTo(Limits.MAX_BATCH_OPERATIONS);
    assertThat(ask(next - 3)).isEqualTo(refused(Code.STALE, next - 3, next - 1));
    assertThat(Replica.restored(replica.snapshot()).snapshot()).isEqualTo(replica.snapshot());
  }

  /** Older servers do not track outcomes, and all replicas must reply identically. */
  @Test
  void aSessionTracksOutcomesOnlyOnceAllServersSupportIt() throws Exception {
    replica = Replica.empty();
    replica.openSession(ALICE, "n");
    send(APPLIED);
    send(FAILING);
    assertThat(ask(1)).isEqualTo(refused(Code.STALE, 1, 2));
    Replica steady = replica;
    Replica restarted = Replica.restored(replica.snapshot());

    for (Replica each : new Replica[] {steady, restarted}) {
      replica = each;
      next = 3;
      replica.tick(1);
      send(APPLIED);
      send(APPLIED);
      assertThat(ask(2)).isEqualTo(refused(Code.STALE, 2, 4));
      assertThat(ask(3)).isEqualTo(remembered(3));
    }
    assertThat(replica.snapshot()).isEqualTo(steady.snapshot());
    assertThat(replica.state().digest()).isEqualTo(steady.state().digest());
  }

  @Test
  void aFenceWithAFingerprintIsStaleOnceTheReplyWasDropped() {
    var batch = Entries.batch(ALICE, session, 1, 1, APPLIED);
    replica.applyOne(batch);
    next = 2;
    send(APPLIED);
    assertThat(replica.applyOne(fence(batch))).isEqualTo(refused(Code.STALE, 1, 2));
  }

  @Test
  void aSnapshotWithMalformedPastWritesIsRejected() {
    send(APPLIED);
    byte[] sessions = Sections.of(replica.snapshot()).content(SESSIONS_PLACE);
    assertThat(sessions).as("known from 1 on, no failures").endsWith(1, 0);
    refuse("known from 1 to 2, found 3", sessions, 3, 0);
    refuse("known from 1 to 2, found 0", sessions, 0, 0);
    refuse("without effect from 2050 to 4095, found 2048", sessions, 1, 2, 0x81, 16, 0x80, 16);
    refuse("without effect from 1 to 4095, found 4096", sessions, 1, 1, 0x80, 32);
    refuse("without effect from 0 to 1024, found 1025", sessions, 1, 0x81, 8);
  }

  private void refuse(String message, byte[] sessions, int... last) {
    byte[] changed = Arrays.copyOf(sessions, sessions.length - 2 + last.length);
    for (int i = 0; i < last.length; i++) {
      changed[sessions.length - 2 + i] = (byte) last[i];
    }
    byte[] snapshot =
        Sections.of(replica.snapshot()).replace(SESSIONS_PLACE, Sections.SESSIONS, changed).bytes();
    assertThatThrownBy(() -> Replica.restored(snapshot))
        .isInstanceOf(CorruptSnapshotException.class)
        .hasMessageContaining(message);
  }
}
