package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.fenced;
import static io.ratiskv.client.Messages.found;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that cancelling a call stops the wait but does not undo a write. */
@Timeout(30)
class CancelTest {
  /** How long a test repeats a race. */
  private static final long RACE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client =
      Harness.scripted(transport).maxPendingOperations(2).buildAsync();

  private final ExecutorService second = Executors.newSingleThreadExecutor();

  @AfterEach
  void close() {
    second.shutdownNow();
    client.close();
  }

  @Test
  void aWriteThatIsCancelledBeforeItWasSentIsNeverSent() {
    KvFuture<PutResult> cancelled = client.put("k", "cancelled");
    CompletableFuture<PutResult> kept = client.put("k", "kept");
    ScriptedTransport.Session stream = transport.welcome();
    CompletableFuture<String> after =
        cancelled.handle((put, failure) -> failure.getClass().getSimpleName());
    assertThat(cancelled.cancel(true)).isTrue();
    assertThat(cancelled).isCancelled();
    assertThat(cancelled.requestId()).isEmpty();
    assertThat(result(after)).isEqualTo(CancellationException.class.getSimpleName());
    assertThat(cancelled.cancel(true)).isTrue();

    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(valuesOf(batch)).containsExactly("kept");
    stream.reply(applied(batch, 10));
    assertThat(result(kept).version()).isEqualTo(10);
    assertThat(cancelled).isCancelled();

    // The cancelled call no longer counts toward the limit of pending calls.
    CompletableFuture<PutResult> a = client.put("k", "a");
    Batch second = stream.takeBatch();
    CompletableFuture<PutResult> b = client.put("k", "b");
    Batch third = stream.takeBatch();
    stream.reply(applied(second, 11));
    stream.reply(applied(third, 12));
    result(a);
    result(b);
  }

  @Test
  void aWriteCancelledAfterItWasSentIsStillRetriedAndCanBeResolved() {
    KvFuture<PutResult> cancelled = client.put("k", "cancelled");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(cancelled.cancel(true)).isTrue();
    RequestId id = cancelled.requestId().orElseThrow();
    assertThat(id).hasToString("0-9-1-0");
    stream.disconnect();
    ScriptedTransport.Session again = transport.welcome();
    assertThat(again.takeBatch()).isEqualTo(batch);
    again.reply(applied(batch, 10));
    assertThat(result(client.resolve(id))).isEqualTo(new Resolution.Applied(10, 1));
    assertThat(cancelled).isCancelled();
  }

  @Test
  void aResolveDoesNotWaitForAFutureThatTheApplicationCompleted() {
    KvFuture<PutResult> timedOut = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.takeBatch();
    result(timedOut.completeOnTimeout(new PutResult(true, -1), 1, TimeUnit.MILLISECONDS));
    CompletableFuture<Resolution> resolve = client.resolve(timedOut.requestId().orElseThrow());
    stream.reply(fenced(stream.takeFence()));
    assertThat(result(resolve)).isEqualTo(new Resolution.NeverApplied());
  }

  @Test
  void cancellingAfterTheReplyHasNoEffect() {
    ExecutorService pool = Executors.newSingleThreadExecutor();
    CompletableFuture<Void> go = new CompletableFuture<>();
    pool.execute(go::join);
    try (AsyncKvClient slow = Harness.scripted(transport).callbackExecutor(pool).buildAsync()) {
      KvFuture<PutResult> put = slow.put("k", "v");
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      assertThat(put.cancel(true)).isFalse();
      go.complete(null);
      assertThat(result(put).version()).isEqualTo(10);
      assertThat(put.cancel(true)).isFalse();
    } finally {
      pool.shutdownNow();
    }
  }

  @Test
  void aCancelledCallStopsCountingAsPendingEvenIfTheCallbackExecutorIsBusy() {
    try (AsyncKvClient full =
        Harness.scripted(transport)
            .maxPendingOperations(1)
            .callbackExecutor(neverRun -> {})
            .buildAsync()) {
      assertThat(full.put("k", "cancelled").cancel(false)).isTrue();
      assertThat(full.put("k", "accepted")).isNotDone();
    }
  }

  @Test
  void readsAndResolvesCanBeCancelled() {
    CompletableFuture<GetResult> cancelled = client.get("a");
    CompletableFuture<GetResult> kept = client.get("b");
    CompletableFuture<Resolution> resolve = client.resolve(RequestId.parse("0-5-7-0"));
    ScriptedTransport.Session stream = transport.accept();
    assertThat(cancelled.cancel(true)).isTrue();
    assertThat(resolve.cancel(true)).isTrue();
    stream.reply(Messages.welcome());
    var read = stream.takeRead();
    assertThat(read.getKeysCount()).isEqualTo(1);
    stream.reply(found(read, 0, List.of("v")));
    assertThat(result(kept).valueAsString()).isEqualTo("v");
    stream.assertNothingSent();
  }

  @Test
  void aCallThatFailedImmediatelyCannotBeCancelled() {
    AsyncKvClient closed = Harness.scripted(new ScriptedTransport()).buildAsync();
    closed.close();
    KvFuture<PutResult> put = closed.put("k", "v");
    assertThat(put.cancel(true)).isFalse();
    KvFuture<PutResult> wrong = closed.put("", "v");
    assertThat(wrong.cancel(true)).isFalse();
    assertThat(wrong.requestId()).isEmpty();
  }

  @Test
  void aRangeDeletionThatIsCancelledBeforeItWasSentIsNeverSent() {
    assertThat(client.deleteRange(KeyRange.all()).cancel(false)).isTrue();
    assertThat(client.put("k", "a")).isNotDone();
    assertThat(client.put("k", "b")).isNotDone();
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    assertThat(valuesOf(stream.takeBatch())).containsExactly("a", "b");
  }

  @Test
  void cancellingARangeDeletionStopsItAfterTheRequestInFlight() {
    CompletableFuture<Long> deleted = client.deleteRange(KeyRange.all());
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch part = stream.takeBatch();
    deleted.cancel(false);
    stream.reply(
        applied(
            part,
            BatchResult.newBuilder().setVersion(10).addNumbers(10_000).addUnfinished(0).build()));
    // If the deletion had continued, its next request would precede this put.
    CompletableFuture<PutResult> put = client.put("k", "v");
    Batch next = stream.takeBatch();
    assertThat(valuesOf(next)).containsExactly("v");
    stream.reply(applied(next, 11));
    assertThat(result(put).version()).isEqualTo(11);
    stream.assertNothingSent();
  }

  @Test
  void theCapacityIsFreeWhenEitherOfTwoConcurrentCancelsReturns() {
    try (AsyncKvClient full = Harness.scripted(transport).maxPendingOperations(1).buildAsync()) {
      long start = System.nanoTime();
      for (int i = 0; System.nanoTime() - start < RACE_NANOS; i++) {
        CompletableFuture<?> call = i % 2 == 0 ? full.get("k") : full.deleteRange(KeyRange.all());
        AtomicBoolean hasStarted = new AtomicBoolean();
        CompletableFuture<Void> other =
            CompletableFuture.runAsync(
                () -> {
                  hasStarted.set(true);
                  call.cancel(false);
                },
                second);
        while (!hasStarted.get()) {
          Thread.onSpinWait();
        }

        assertThat(call.cancel(false)).isTrue();

        assertThat(full.get("next").cancel(false)).as("accepted in round " + i).isTrue();
        other.join();
      }
    }
  }

  @Test
  void aRejectedCallNeverDisplacesOneThatFits() {
    try (AsyncKvClient full =
        Harness.scripted(transport)
            .maxPendingOperations(2)
            .maxPendingBytes(1_200_000)
            .buildAsync()) {
      KvFuture<PutResult> pending = full.put("pending", new byte[1_000_000]);
      AtomicBoolean isOver = new AtomicBoolean();
      List<String> keys = Collections.nCopies(100, "k".repeat(4_000));
      CompletableFuture<Void> other =
          CompletableFuture.runAsync(
              () -> {
                while (!isOver.get()) {
                  assertThat(full.getAll(keys)).isCompletedExceptionally();
                }
              },
              second);
      try {
        for (long start = System.nanoTime(); System.nanoTime() - start < RACE_NANOS; ) {
          assertThat(full.put("small", "x").cancel(false)).as("accepted").isTrue();
        }
      } finally {
        isOver.set(true);
      }
      other.join();
      pending.cancel(false);
    }
  }
}
