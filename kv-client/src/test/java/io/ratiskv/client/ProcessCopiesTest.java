package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ScriptedTransport.Session;
import io.ratiskv.protocol.v1.Batch;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the session of a client whose process was paused, and may therefore have been copied. */
@Timeout(30)
class ProcessCopiesTest {
  private final ScriptedTransport transport = new ScriptedTransport();

  /** With its own executor, the client shares its clocks with no other. */
  private final AsyncKvClient client =
      Harness.scripted(transport).callbackExecutor(Runnable::run).buildAsync();

  private final AtomicLong aheadMillis = new AtomicLong();
  private Session stream;
  private ByteString nonce;

  @BeforeEach
  void writeOnce() throws ReflectiveOperationException {
    Object owner = client.calls().engine();
    for (String name : new String[] {"completions", "threads", "workers", "pauses"}) {
      owner = field(owner, name).get(owner);
    }
    LongSupplier wallClock = () -> System.currentTimeMillis() + aheadMillis.get();
    field(owner, "wallMillis").set(owner, wallClock);
    KvFuture<PutResult> put = client.put("k", "before");
    stream = transport.welcome();
    nonce = open(9);
    stream.reply(applied(stream.takeBatch(), 10));
    result(put);
  }

  @AfterEach
  void close() {
    client.close();
  }

  private static Field field(Object owner, String name) throws NoSuchFieldException {
    Field field = owner.getClass().getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private void pause() {
    aheadMillis.addAndGet(Duration.ofHours(1).toMillis());
  }

  private void reconnect() {
    stream.disconnect();
    stream = transport.welcome();
  }

  private ByteString open(long session) {
    ByteString sent = stream.takeOpen().getNonce();
    stream.reply(Messages.opened(sent, session));
    return sent;
  }

  private void assertAppliedAs(KvFuture<PutResult> put, long session, long sequence) {
    Batch batch = stream.takeBatch();
    assertThat(batch)
        .extracting(Batch::getSession, Batch::getSequence)
        .containsExactly(session, sequence);
    stream.reply(applied(batch, 20));
    assertThat(result(put).applied()).isTrue();
  }

  @Test
  void aWriteAfterAPauseIsNotSentOnADeadConnectionAndGetsANewSession() {
    pause();
    KvFuture<PutResult> put = client.put("k", "after");
    stream.takeOpen();
    stream.assertNothingSent();
    reconnect();

    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(put, 10, 1);
  }

  @Test
  void aProcessThatIsFrozenAgainAndAgainLeavesOnlyItsFirstSessionBehind() {
    for (long session = 10; session < 13; session++) {
      pause();
      reconnect();
      KvFuture<PutResult> put = client.put("k", "after");
      if (session > 10) {
        assertThat(stream.take().getClose().getSession()).isEqualTo(session - 1);
      }
      open(session);
      assertAppliedAs(put, session, 1);
    }
  }

  @Test
  void anIdleCopyNeitherReopensNorClosesTheSessionOfItsOriginal() {
    pause();
    reconnect();
    client.close();

    stream.assertNothingSent();
  }

  @Test
  void aPausedClientWhoseConnectionSurvivesKeepsItsSessionAlsoInALaterFailover() {
    pause();
    KvFuture<PutResult> put = client.put("k", "after");
    assertThat(open(9)).isEqualTo(nonce);
    assertAppliedAs(put, 9, 2);
    assertAppliedAs(client.put("k", "without another check"), 9, 3);

    reconnect();
    assertThat(open(9)).isEqualTo(nonce);
    assertAppliedAs(client.put("k", "after the failover"), 9, 4);
  }

  @Test
  void aWriteThatWasInFlightIsResentInItsSessionAndLaterOnesGetANewSession() {
    KvFuture<PutResult> inFlight = client.put("k", "in flight");
    stream.takeBatch();
    pause();
    KvFuture<PutResult> later = client.put("k", "after");
    stream.takeOpen();
    stream.assertNothingSent();
    reconnect();

    assertAppliedAs(inFlight, 9, 2);
    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(later, 10, 1);
  }

  @Test
  void aCopyThatHasReconnectedBeforeItsClockIsCorrectedGetsANewSession() {
    reconnect();
    assertThat(open(9)).isEqualTo(nonce);
    pause();
    KvFuture<PutResult> put = client.put("k", "after");

    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(put, 10, 1);
  }

  @Test
  void aWriteThatWaitedForAConnectionAtTheCheckpointIsSentInTheSessionOfEachCopy() {
    stream.disconnect();
    KvFuture<PutResult> waiting = client.put("k", "waiting");
    pause();
    stream = transport.welcome();

    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(waiting, 10, 1);
  }

  @Test
  void aResponseFromBeforeASecondPauseReleasesOnlyTheWritesThatAllCopiesHave() {
    pause();
    KvFuture<PutResult> shared = client.put("k", "in all copies");
    stream.takeOpen();
    pause();
    KvFuture<PutResult> own = client.put("k", "in this copy");
    stream.reply(Messages.opened(nonce, 9));
    assertThat(Messages.operations(stream.takeBatch()).getOperationCount()).isOne();
    stream.takeOpen();
    reconnect();

    assertAppliedAs(shared, 9, 2);
    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(own, 10, 1);
  }

  @Test
  void aProcessThatIsFrozenBeforeEveryResponseSendsItsWritesInTheNextInvocation() {
    pause();
    Runnable answerBatch = () -> {};
    for (int sequence = 2; sequence < 6; sequence++) {
      var unused = client.put("k", "before the check");
      stream.takeOpen();
      unused = client.put("k", "after the check");
      pause();
      answerBatch.run();
      stream.reply(Messages.opened(nonce, 9));

      Batch batch = stream.takeBatch();
      assertThat(batch.getSequence()).isEqualTo(sequence);
      assertThat(Messages.operations(batch).getOperationCount()).isEqualTo(2);
      answerBatch = () -> stream.reply(applied(batch, 20));
    }
  }

  @Test
  void theNextInvocationSendsSeveralBatches() {
    pause();
    KvFuture<PutResult> first = client.put("k", "1".repeat(700_000));
    stream.takeOpen();
    KvFuture<PutResult> second = client.put("k", "2".repeat(700_000));
    pause();
    stream.reply(Messages.opened(nonce, 9));

    assertAppliedAs(first, 9, 2);
    assertAppliedAs(second, 9, 3);
  }

  @Test
  void aCopyThatHasDroppedABatchDoesNotGiveItsNumberToTheNextOne() {
    pause();
    KvFuture<PutResult> dropped = client.put("k", "1".repeat(700_000));
    KvFuture<PutResult> equal = client.put("k", "1".repeat(700_000));
    stream.takeOpen();
    pause();
    dropped.cancel(false);
    stream.reply(Messages.opened(nonce, 9));

    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(equal, 10, 1);
  }

  @Test
  void theSequenceNumberOfAWriteThatOnlyThisCopyHasDroppedIsNeverReused() {
    pause();
    KvFuture<PutResult> dropped = client.put("k", "equal");
    stream.takeOpen();
    pause();
    dropped.cancel(false);
    stream.reply(Messages.opened(nonce, 9));
    KvFuture<PutResult> put = client.put("k", "equal");

    assertThat(open(10)).isNotEqualTo(nonce);
    assertAppliedAs(put, 10, 1);
  }
}
