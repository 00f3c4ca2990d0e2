package io.ratiskv.client;

import static io.ratiskv.client.Harness.NEVER_APPLIED;
import static io.ratiskv.client.Harness.assertLost;
import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.happened;
import static io.ratiskv.client.Harness.ready;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Harness.unknown;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.fenced;
import static io.ratiskv.client.Messages.refused;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.Fingerprint;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests fences, which ensure that a batch that has not been applied never will be. */
@Timeout(30)
@SuppressWarnings("FutureReturnValueIgnored") // These tests check the sent messages.
class FencedBatchTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();
  private final AsyncKvClient hasty = client.withTimeout(Duration.ofMillis(300));

  /** Its timeout is long enough for calls to be sent even if they must wait for a connection. */
  private final AsyncKvClient lessHasty = client.withTimeout(Harness.LONGER_THAN_A_PAUSE);

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void resolvingAnUnappliedWriteFencesItsBatch() {
    ScriptedTransport.Session stream = ready(transport, client);
    CompletableFuture<PutResult> put = hasty.put("k", "v");
    Batch first = stream.takeBatch();
    RequestId id = unknown(put);
    CompletableFuture<Resolution> resolve = client.resolve(id);
    Fence fence = stream.takeFence();
    assertThat(fence.getSession()).isEqualTo(9);
    assertThat(fence.getSequence()).isEqualTo(1);
    assertThat(fence.getFingerprint())
        .as("it asks for this batch and no other")
        .isEqualTo(Fingerprint.of(first.getOperations().asReadOnlyByteBuffer()));

    // On a new stream the fence is sent before the batch.
    CompletableFuture<PutResult> next = client.put("k", "next");
    Batch second = stream.takeBatch();
    stream.disconnect();
    ScriptedTransport.Session again = transport.welcome();
    assertThat(again.takeFence()).isEqualTo(fence);
    assertThat(again.takeBatch()).isEqualTo(first);
    assertThat(again.takeBatch()).isEqualTo(second);
    again.reply(fenced(fence));
    assertThat(result(resolve)).isEqualTo(NEVER_APPLIED);
    again.reply(refused(second, Code.OUT_OF_ORDER));

    // The client first confirms that its session still exists, then resends the second batch.
    again.open(9);
    Batch repeated = again.takeBatch();
    assertThat(repeated.getOperations()).isEqualTo(second.getOperations());
    assertThat(repeated.getSequence()).isEqualTo(2);
    assertThat(repeated.getFirstUnanswered()).isEqualTo(2);
    again.reply(applied(repeated, 11));
    assertThat(result(next).version()).isEqualTo(11);
    assertThat(result(client.resolve(id))).isEqualTo(NEVER_APPLIED);
    again.assertNothingSent();
  }

  @Test
  void aFenceThatArrivesAfterItsBatchReturnsTheBatchResult() {
    ScriptedTransport.Session stream = ready(transport, client);
    CompletableFuture<PutResult> put = hasty.put("k", "v");
    Batch first = stream.takeBatch();
    RequestId id = unknown(put);
    CompletableFuture<Resolution> resolve = client.resolve(id);
    stream.takeFence();
    stream.reply(applied(first, 10));
    assertThat(result(resolve)).isEqualTo(happened(10));
    // The fence and the batch each get the same reply; this is the second copy.
    stream.reply(applied(first, 10));
    assertThat(result(client.resolve(id))).isEqualTo(happened(10));
    stream.assertNothingSent();
  }

  @Test
  void aLateRefusalOfAFencedBatchChangesNothing() {
    ScriptedTransport.Session stream = ready(transport, client);
    CompletableFuture<PutResult> put = hasty.put("k", "v");
    Batch first = stream.takeBatch();
    CompletableFuture<Resolution> resolve = client.resolve(unknown(put));
    stream.takeFence();
    // The fence was logged before the batch, but the batch's refusal arrives first.
    stream.reply(refused(first, Code.FENCED));
    assertThat(result(resolve)).isEqualTo(NEVER_APPLIED);
    stream.reply(fenced(9, 1));
    CompletableFuture<PutResult> next = client.put("k", "next");
    Batch second = stream.takeBatch();
    assertThat(second.getSequence()).isEqualTo(2);
    stream.reply(refused(first, Code.FENCED));
    stream.reply(applied(second, 11));
    assertThat(result(next).version()).isEqualTo(11);
  }

  @Test
  void aFenceIsResentWithoutItsBatchAfterARetryableError() {
    ScriptedTransport.Session stream = ready(transport, client);
    CompletableFuture<PutResult> put = hasty.put("k", "v");
    stream.takeBatch();
    CompletableFuture<Resolution> resolve = client.resolve(unknown(put));
    Fence fence = stream.takeFence();
    for (Code code : List.of(Code.OVERLOADED, Code.UNAVAILABLE, Code.OUT_OF_ORDER)) {
      stream.reply(refused(fence, code));
      assertThat(stream.takeFence()).isEqualTo(fence);
    }
    stream.reply(fenced(fence));
    assertThat(result(resolve)).isEqualTo(NEVER_APPLIED);
  }

  @Test
  void aFenceAcknowledgesEarlierReplies() {
    CompletableFuture<PutResult> answered = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch first = stream.takeBatch();
    stream.reply(applied(first, 10));
    assertThat(result(answered).version()).isEqualTo(10);

    CompletableFuture<PutResult> put = hasty.put("k", "w");
    assertThat(stream.takeBatch().getSequence()).isEqualTo(2);
    CompletableFuture<Resolution> resolve = client.resolve(unknown(put));
    Fence fence = stream.takeFence();
    // The fence acknowledges the first batch, which frees a slot in the session window.
    assertThat(fence.getSequence()).isEqualTo(2);
    assertThat(fence.getFirstUnanswered()).isEqualTo(2);
    stream.reply(fenced(fence));
    assertThat(result(resolve)).isEqualTo(NEVER_APPLIED);
  }

  @Slow
  @Test
  void aBatchIsNotFencedWhileACallerWaitsForIt() {
    CompletableFuture<PutResult> late = lessHasty.put("k", "late");
    CompletableFuture<PutResult> patient = client.put("k", "patient");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch first = stream.takeBatch();
    CompletableFuture<Resolution> resolve = client.resolve(unknown(late));
    // A resolve has a separate deadline; if it times out, the write's outcome remains unknown.
    KvException failure = failure(hasty.resolve(unknown(late)), DeadlineExceededException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure.requestId()).contains(unknown(late));
    stream.assertNothingSent();
    stream.reply(applied(first, 10));
    assertThat(result(resolve)).isEqualTo(happened(10));
    assertThat(result(patient).version()).isEqualTo(11);
  }

  @Slow
  @Test
  void aBatchIsFencedOnceItsLastCallerHasTimedOut() {
    CompletableFuture<PutResult> late = lessHasty.put("k", "late");
    CompletableFuture<PutResult> later =
        client.withTimeout(Harness.LONGER_THAN_A_PAUSE.plusSeconds(1)).put("k", "later");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.takeBatch();
    CompletableFuture<Resolution> resolve = client.resolve(unknown(late));
    RequestId last = unknown(later);
    stream.reply(fenced(stream.takeFence()));
    assertThat(result(resolve)).isEqualTo(NEVER_APPLIED);
    assertThat(result(client.resolve(last))).isEqualTo(NEVER_APPLIED);
  }

  @Test
  void earlierBatchesOfADeadClientAreFencedToo() {
    long start = System.nanoTime();
    CompletableFuture<Resolution> resolve =
        client.withTimeout(Duration.ofSeconds(6)).resolve(RequestId.parse("0-5-7-0"));
    ScriptedTransport.Session stream = transport.welcome();
    Fence fence = stream.takeFence();
    Fence seen = fence;
    while (seen.getSequence() == 7) {
      stream.reply(outOfOrder(seen, 6));
      seen = stream.takeFence();
    }
    assertThat(Duration.ofNanos(System.nanoTime() - start))
        .isGreaterThanOrEqualTo(Duration.ofSeconds(3));
    assertThat(seen.getSequence()).isEqualTo(6);
    stream.reply(fenced(seen));
    assertThat(stream.takeFence()).isEqualTo(fence);
    stream.reply(fenced(fence));
    assertThat(result(resolve)).isEqualTo(NEVER_APPLIED);
  }

  private static ServerMessage outOfOrder(Fence fence, long next) {
    var refusal =
        Messages.refusal(ClientMessage.newBuilder().setFence(fence).build(), Code.OUT_OF_ORDER);
    return ServerMessage.newBuilder()
        .setRefusal(refusal.setActual(fence.getSequence()).setLimit(next))
        .build();
  }

  @Test
  void aSequenceNumberThatTheSessionHasNotUsedYetIsNotFenced() {
    client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch first = stream.takeBatch();
    assertLost(client.resolve(RequestId.parse("0-9-2-0")), "has not sent");
    stream.assertNothingSent();
    stream.reply(applied(first, 10));

    // That "lost" resolution is not cached, so the ID resolves normally once it has been used.
    KvFuture<PutResult> next = client.put("k", "next");
    Batch second = stream.takeBatch();
    next.cancel(false);
    stream.reply(applied(second, 11));
    assertThat(result(client.resolve(RequestId.parse("0-9-2-0")))).isEqualTo(happened(11));
  }

  @Test
  void aResolveReportsLostIfTheSessionExpiresDuringTheFence() {
    ScriptedTransport.Session stream = ready(transport, client);
    CompletableFuture<PutResult> put = hasty.put("k", "v");
    stream.takeBatch();
    CompletableFuture<Resolution> resolve = client.resolve(unknown(put));
    stream.reply(refused(stream.takeFence(), Code.SESSION_EXPIRED));
    assertLost(resolve, "the session is gone");
    client.put("k", "next");
    stream.open(20);
    assertThat(valuesOf(stream.takeBatch())).containsExactly("next");
  }

  @Test
  void aCallFailsWhenAnotherClientFencesItsBatch() {
    CompletableFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch first = stream.takeBatch();
    stream.reply(refused(first, Code.FENCED));
    KvException failure = failure(put, FencedException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure.requestId()).isEmpty();
    client.put("k", "next");
    assertThat(stream.takeBatch().getSequence()).isEqualTo(2);
  }
}
