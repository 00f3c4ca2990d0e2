package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.found;
import static io.ratiskv.client.Messages.refused;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.OperationRefusal;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ServerMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests what the client resends after rejections and broken streams. */
@Timeout(30)
@SuppressWarnings("FutureReturnValueIgnored") // These tests check the sent messages.
class RetryTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();

  private CompletableFuture<PutResult> a;
  private CompletableFuture<PutResult> b;
  private Batch first;
  private Batch second;

  @AfterEach
  void close() {
    client.close();
  }

  /** Returns a stream on which the puts {@code a} and {@code b} are in flight as two batches. */
  private ScriptedTransport.Session twoBatches() {
    a = client.put("k", "a");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    first = stream.takeBatch();
    b = client.put("k", "b");
    second = stream.takeBatch();
    return stream;
  }

  @Test
  void aLateReplyWithAnEarlierSessionIdIsIgnored() {
    CompletableFuture<PutResult> put = client.put("k", "a");
    ScriptedTransport.Session stream = transport.welcome();
    OpenSession open = stream.takeOpen();
    stream.reply(Messages.opened(open.getNonce(), 9));
    Batch batch = stream.takeBatch();
    stream.reply(applied(batch, 10));
    assertThat(result(put).version()).isEqualTo(10);

    stream.reply(Messages.opened(open.getNonce(), 7));
    client.put("k", "b");
    Batch next = stream.takeBatch();
    assertThat(next.getSession()).isEqualTo(9);
    assertThat(next.getSequence()).isEqualTo(2);
  }

  @Test
  void batchesAreResentUnchangedAndInOrderOnANewStream() {
    ScriptedTransport.Session stream = twoBatches();
    CompletableFuture<GetResult> get = client.get("k");
    Read read = stream.takeRead();
    stream.disconnect();

    ScriptedTransport.Session next = transport.welcome();
    assertThat(next.takeBatch()).isEqualTo(first);
    assertThat(next.takeBatch()).isEqualTo(second);
    Read again = next.takeRead();
    assertThat(again.getKeysList()).isEqualTo(read.getKeysList());
    assertThat(again.getAfterSequence()).isEqualTo(2);

    // Late replies on the old stream are ignored.
    stream.reply(applied(first, 99));
    stream.reply(found(read, 0, List.of("old")));
    next.reply(applied(first, 10));
    next.reply(applied(second, 11));
    next.reply(found(again, 0, List.of("b")));
    assertThat(result(a).version()).isEqualTo(10);
    assertThat(result(b).version()).isEqualTo(11);
    assertThat(result(get).valueAsString()).isEqualTo("b");
    assertThat(stream.isCancelled()).isTrue();
  }

  @Test
  void aPendingOpenSessionIsResentWithTheSameNonce() {
    a = client.put("k", "a");
    ScriptedTransport.Session stream = transport.welcome();
    OpenSession open = stream.takeOpen();
    stream.disconnect();
    ScriptedTransport.Session next = transport.welcome();
    assertThat(next.takeOpen()).isEqualTo(open);
    next.reply(Messages.opened(open.getNonce(), 9));
    next.reply(applied(next.takeBatch(), 10));
    assertThat(result(a).version()).isEqualTo(10);
  }

  @Test
  void batchesThatAnOverloadedServerRejectedAreResentInOrder() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(refused(first, Code.OVERLOADED));
    stream.reply(refused(second, Code.OUT_OF_ORDER));
    Batch repeated = stream.takeBatch();
    assertThat(repeated).isEqualTo(first);
    assertThat(stream.takeBatch()).isEqualTo(second);
    stream.reply(applied(first, 10));
    stream.reply(applied(second, 11));
    assertThat(result(a).version()).isEqualTo(10);
    assertThat(result(b).version()).isEqualTo(11);
  }

  @Test
  void aRejectedBatchIsResentWithAllLaterBatches() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(refused(first, Code.OVERLOADED));
    assertThat(stream.takeBatch()).isEqualTo(first);
    assertThat(stream.takeBatch()).isEqualTo(second);
    // A delayed rejection of the second batch's first attempt causes a harmless extra retry.
    stream.reply(refused(second, Code.OUT_OF_ORDER));
    assertThat(stream.takeBatch()).isEqualTo(second);
    stream.reply(applied(first, 10));
    stream.reply(applied(second, 11));
    stream.reply(applied(second, 11));
    assertThat(result(a).version()).isEqualTo(10);
    assertThat(result(b).version()).isEqualTo(11);
  }

  @Test
  void aNewBatchNeverOvertakesARejectedBatch() {
    Tuning slow =
        Tuning.of(
            Duration.ofMinutes(18),
            Duration.ofMinutes(18),
            Duration.ofMillis(5),
            Duration.ofSeconds(2),
            Duration.ofSeconds(2));
    ScriptedTransport other = new ScriptedTransport();
    try (AsyncKvClient slowClient = Harness.scripted(other).tuning(slow).buildAsync()) {
      slowClient.put("k", "a");
      ScriptedTransport.Session stream = other.welcome();
      stream.open(9);
      Batch refused = stream.takeBatch();
      long start = System.nanoTime();
      stream.reply(refused(refused, Code.OVERLOADED));
      slowClient.put("k", "b");
      slowClient.get("k");
      assertThat(stream.takeBatch()).isEqualTo(refused);
      assertThat(System.nanoTime() - start)
          .as("later calls do not end the backoff, which jitter shortens by at most half")
          .isGreaterThanOrEqualTo(slow.minBackoffNanos() / 2);
      assertThat(valuesOf(stream.takeBatch())).containsExactly("b");
      assertThat(stream.takeRead().getAfterSequence()).isEqualTo(2);
    }
  }

  @Test
  void aReadThatArrivedBeforeAnEarlierWriteIsResent() {
    ScriptedTransport.Session stream = twoBatches();
    CompletableFuture<GetResult> get = client.get("k");
    ClientMessage read = stream.take();
    stream.reply(refused(read, Code.OUT_OF_ORDER));
    Read again = stream.takeRead();
    assertThat(again.getId()).isNotEqualTo(read.getRead().getId());
    stream.reply(found(read.getRead(), 0, List.of("late")));
    stream.reply(found(again, 0, List.of("b")));
    assertThat(result(get).valueAsString()).isEqualTo("b");
  }

  @Test
  void whenASessionExpiresSentWritesHaveUnknownOutcomesAndQueuedWritesUseANewSession() {
    ScriptedTransport.Session stream = twoBatches();
    CompletableFuture<PutResult> unsent = client.put("k", "c");
    stream.assertNothingSent();
    stream.reply(refused(first, Code.SESSION_EXPIRED));
    stream.reply(refused(second, Code.SESSION_EXPIRED));

    assertThat(failure(a, SessionExpiredException.class).outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure(b, SessionExpiredException.class).outcome()).isEqualTo(Outcome.UNKNOWN);
    stream.open(20);
    Batch batch = stream.takeBatch();
    assertThat(batch.getSession()).isEqualTo(20);
    assertThat(batch.getSequence()).isEqualTo(1);
    assertThat(valuesOf(batch)).containsExactly("c");
    stream.reply(applied(batch, 21));
    assertThat(result(unsent).version()).isEqualTo(21);
  }

  @Test
  void noWriteFailsWhenAnIdleSessionExpired() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(applied(first, 10));
    stream.reply(applied(second, 11));
    stream.disconnect();
    // The client reconnects even without a call, because only an open stream keeps a session alive.
    ScriptedTransport.Session next = transport.welcome();
    OpenSession open = next.takeOpen();
    CompletableFuture<PutResult> put = client.put("k", "c");
    next.assertNothingSent();
    next.reply(Messages.opened(open.getNonce(), 30));
    Batch batch = next.takeBatch();
    assertThat(batch.getSession()).isEqualTo(30);
    assertThat(batch.getSequence()).isEqualTo(1);
    next.reply(applied(batch, 31));
    assertThat(result(put).version()).isEqualTo(31);
  }

  @Test
  void aRejectedOpenSessionFailsQueuedWritesButNotReads() {
    a = client.put("k", "a");
    CompletableFuture<GetResult> get = client.get("k");
    ScriptedTransport.Session stream = transport.welcome();
    ClientMessage open = stream.take();
    stream.reply(
        ServerMessage.newBuilder()
            .setRefusal(
                Messages.refusal(open, Code.TOO_MANY_SESSIONS).setActual(10_000).setLimit(10_000))
            .build());
    OverloadedException failure = failure(a, OverloadedException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure).hasMessageContaining("TOO_MANY_SESSIONS").hasMessageContaining("10000");
    stream.reply(found(stream.takeRead(), 0, List.of("v")));
    assertThat(result(get).found()).isTrue();
    // The next write retries opening the session.
    b = client.put("k", "b");
    stream.open(9);
    stream.reply(applied(stream.takeBatch(), 10));
    assertThat(result(b).version()).isEqualTo(10);
  }

  @Test
  void aRejectedOperationDoesNotAffectTheRestOfItsBatch() {
    a = client.put("k", "a");
    CompletableFuture<AppendResult> append = client.append("k", "too much");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    stream.reply(
        applied(
            batch,
            BatchResult.newBuilder()
                .setVersion(10)
                .addNumbers(1)
                .addNumbers(1)
                .addRefusals(
                    OperationRefusal.newBuilder()
                        .setPosition(1)
                        .setCode(Code.VALUE_TOO_LARGE)
                        .setActual(1_048_580)
                        .setLimit(1_048_576))
                .build()));
    assertThat(result(a).version()).isEqualTo(10);
    LimitExceededException failure = failure(append, LimitExceededException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure.actual()).isEqualTo(1_048_580);
    assertThat(failure.limit()).isEqualTo(1_048_576);
  }

  @Test
  void theClientAbandonsItsSessionWhenABatchIsPermanentlyRejected() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(refused(first, Code.MALFORMED));
    assertThat(failure(a, ProtocolException.class).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure(b, SessionExpiredException.class).outcome()).isEqualTo(Outcome.UNKNOWN);
    // The session isn't closed, so that its unknown writes can be resolved.
    stream.assertNothingSent();
    client.put("k", "c");
    stream.open(20);
    assertThat(valuesOf(stream.takeBatch())).containsExactly("c");
  }

  @Test
  void aBatchWhoseRetryIsRejectedHasAnUnknownOutcome() {
    twoBatches().disconnect();
    ScriptedTransport.Session next = transport.welcome();
    next.takeBatch();
    next.takeBatch();
    next.reply(refused(first, Code.DENIED));
    assertThat(failure(a, AccessDeniedException.class).outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void aResultThatDoesNotMatchItsRequestIsAProtocolError() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(applied(first, BatchResult.newBuilder().setVersion(10).build()));
    assertThat(failure(a, ProtocolException.class).outcome()).isEqualTo(Outcome.UNKNOWN);

    CompletableFuture<GetResult> get = client.get("k");
    Read read = stream.takeRead();
    stream.reply(found(read, 0, List.of("one", "too many")));
    assertThat(failure(get, ProtocolException.class).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    stream.reply(applied(second, 11));
    assertThat(result(b).version()).isEqualTo(11);
  }

  @Test
  void aReplyThatMatchesNoRequestIsIgnored() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(ServerMessage.getDefaultInstance());
    stream.reply(applied(first.toBuilder().setSession(8).build(), 1));
    stream.reply(applied(first.toBuilder().setSequence(7).build(), 1));
    stream.reply(refused(first.toBuilder().setSequence(7).build(), Code.MALFORMED));
    stream.reply(found(Read.newBuilder().setId(77).build(), 0, List.of("v")));
    stream.reply(applied(first, 10));
    stream.reply(applied(first, 12));
    assertThat(result(a).version()).isEqualTo(10);
    assertThat(stream.unconsumed()).isZero();
  }

  @Test
  void anIdleClientOpensANewSessionWhenTheClusterHasLostTheOldOne() {
    CompletableFuture<PutResult> put = client.put("k", "a");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.reply(applied(stream.takeBatch(), 10));
    result(put);
    stream.disconnect();

    put = client.put("k", "b");
    ScriptedTransport.Session again = transport.welcome();
    again.open(2);
    Batch batch = again.takeBatch();
    assertThat(batch.getSession()).isEqualTo(2);
    assertThat(batch.getSequence()).isEqualTo(1);
    again.reply(applied(batch, 3));
    assertThat(result(put).version()).isEqualTo(3);
  }

  /** Another client may have been given the same session ID in the meantime. */
  @Test
  void whenTheClusterLosesASessionWritesInFlightHaveUnknownOutcomesAndLaterCallsSucceed() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(applied(first, 10));
    result(a);
    stream.disconnect();

    ScriptedTransport.Session again = transport.welcome();
    again.reply(refused(again.takeBatch(), Code.OUT_OF_ORDER));
    again.open(2);
    SessionExpiredException failure = failure(b, SessionExpiredException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure).hasMessageContaining("the cluster has lost data of session 9");

    CompletableFuture<PutResult> next = client.put("k", "c");
    again.open(3);
    again.reply(applied(again.takeBatch(), 4));
    assertThat(result(next).version()).isEqualTo(4);
  }

  /** The client gets the same session ID again, but the servers expect sequence number 1. */
  @Test
  void aClientOpensANewSessionIfTheClusterHasLostItsAppliedBatches() {
    ScriptedTransport.Session stream = twoBatches();
    stream.reply(applied(first, 10));
    result(a);
    stream.reply(refused(second, Code.OUT_OF_ORDER));
    stream.open(9);
    stream.reply(refused(stream.takeBatch(), Code.OUT_OF_ORDER));
    assertThat(failure(b, SessionExpiredException.class).outcome()).isEqualTo(Outcome.UNKNOWN);

    CompletableFuture<PutResult> next = client.put("k", "c");
    stream.open(10);
    stream.reply(applied(stream.takeBatch(), 4));
    assertThat(result(next).version()).isEqualTo(4);
  }
}
