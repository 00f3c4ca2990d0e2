package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ReadReply;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ServerMessage;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests on which thread and when callbacks run. */
@Timeout(30)
class CallbackTest {
  /** Disables the periodic timer, so only calls, replies and finished callbacks trigger a send. */
  private static final Tuning WITHOUT_TICKS =
      Tuning.of(
          Duration.ofSeconds(60),
          Duration.ofSeconds(60),
          Duration.ofHours(1),
          Duration.ofMillis(1),
          Duration.ofMillis(5));

  private final ScriptedTransport transport = new ScriptedTransport();

  @Test
  void callbacksRunOnTheExecutorInOneTaskForEachMessage() {
    AtomicInteger tasks = new AtomicInteger();
    ExecutorService pool = Executors.newSingleThreadExecutor(task -> new Thread(task, "mine"));
    try (AsyncKvClient client =
        Harness.scripted(transport)
            .callbackExecutor(task -> {
              tasks.incrementAndGet();
              pool.execute(task);
            })
            // A timer tick could complete slow calls in a second task.
            .tuning(WITHOUT_TICKS)
            .buildAsync()) {
      CompletableFuture<String> a =
          client.put("k", "a").thenApply(put -> Thread.currentThread().getName());
      CompletableFuture<String> b =
          client.put("k", "b").thenApply(put -> Thread.currentThread().getName());
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      assertThat(result(a)).isEqualTo("mine");
      assertThat(result(b)).isEqualTo("mine");
      assertThat(tasks).hasValue(1);
    } finally {
      pool.shutdownNow();
    }
  }

  @Test
  void aCallbackCanWaitForAnotherCallOfItsBatch() {
    try (AsyncKvClient client = Harness.scripted(transport).buildAsync()) {
      CompletableFuture<PutResult> a = client.put("k", "a");
      CompletableFuture<PutResult> b = client.put("k", "b");
      CompletableFuture<PutResult> waits = a.thenApply(put -> result(b));
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      assertThat(result(waits).version()).isEqualTo(11);
      assertThat(stream.unconsumed()).isZero();
    }
  }

  @Test
  void futuresCompleteEvenIfTheExecutorRejectsTasks() {
    try (AsyncKvClient client =
        Harness.scripted(transport)
            .callbackExecutor(task -> {
              throw new RejectedExecutionException("full");
            })
            .buildAsync()) {
      CompletableFuture<PutResult> put = client.put("k", "a");
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      assertThat(result(put).version()).isEqualTo(10);
    }
  }

  @Test
  void aTaskRunsOnceIfTheExecutorQueuesItAndThenThrows() {
    Queue<Runnable> queued = new ConcurrentLinkedQueue<>();
    AtomicInteger runs = new AtomicInteger();
    try (AsyncKvClient client =
        Harness.scripted(transport)
            .callbackExecutor(task -> {
              queued.add(task);
              throw new Error("unable to create a thread");
            })
            .buildAsync()) {
      client.callbackExecutor().execute(runs::incrementAndGet);
      await().until(() -> runs.get() == 1);
      queued.forEach(Runnable::run);
      assertThat(runs).hasValue(1);
    }
  }

  @Test
  void aStalledExecutorCausesBackpressureOnlyWhenTooManyValuesAreUndelivered() {
    Queue<Runnable> stalled = new ConcurrentLinkedQueue<>();
    try (AsyncKvClient client =
        Harness.scripted(transport)
            .callbackExecutor(stalled::add)
            .maxPendingBytes(Limits.MAX_BATCH_BYTES)
            .buildAsync()) {
      CompletableFuture<PutResult> put = client.put("k", "a");
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      ReadResult large =
          ReadResult.newBuilder()
              .setFound(true)
              .setValue(ByteString.copyFrom(new byte[1 << 20]))
              .build();
      for (int held = 0; held < 2; held++) {
        var _ = client.get("k");
        ReadReply.Builder reply = ReadReply.newBuilder().setId(stream.takeRead().getId());
        stream.reply(ServerMessage.newBuilder().setRead(reply.addResults(large)).build());
        assertThat(stream.unconsumed()).isEqualTo(held);
      }
      stalled.forEach(Runnable::run);
      assertThat(put).isCompleted();
      assertThat(stream.unconsumed()).isZero();
    }
  }

  @Test
  void aCallbackCanCallTheClient() {
    try (AsyncKvClient client = Harness.scripted(transport).buildAsync()) {
      CompletableFuture<PutResult> second =
          client.put("k", "a").thenCompose(put -> client.put("k", "b"));
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      stream.reply(applied(stream.takeBatch(), 11));
      assertThat(result(second).version()).isEqualTo(11);
    }
  }

  /** Calls that complete together often issue their follow-up calls together. */
  @Test
  void callsFromCallbacksAreBatched() {
    try (AsyncKvClient client = Harness.scripted(transport).tuning(WITHOUT_TICKS).buildAsync()) {
      awaitFirstTick();
      List<CompletableFuture<PutResult>> seconds =
          IntStream.range(0, 5)
              .mapToObj(i -> client.put("k", "a").thenCompose(put -> client.put("k", "b")))
              .toList();
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      Batch batched = stream.takeBatch();
      assertThat(valuesOf(batched)).containsExactly("b", "b", "b", "b", "b");
      stream.reply(applied(batched, 11));
      for (int i = 0; i < seconds.size(); i++) {
        assertThat(result(seconds.get(i)).version()).isEqualTo(11 + i);
      }
    }
  }

  /** Otherwise the callback would block until a timer tick sends the call. */
  @Test
  void aCallbackThatBlocksOnItsOwnCallFlushesThatCall() {
    try (AsyncKvClient client = Harness.scripted(transport).tuning(WITHOUT_TICKS).buildAsync()) {
      awaitFirstTick();
      CompletableFuture<PutResult> second =
          client.put("k", "a").thenApply(put -> client.put("k", "b").join());
      ScriptedTransport.Session stream = transport.welcome();
      stream.open(9);
      stream.reply(applied(stream.takeBatch(), 10));
      stream.reply(applied(stream.takeBatch(), 11));
      assertThat(result(second).version()).isEqualTo(11);
    }
  }

  /** Waits until the client's timer thread has run its initial tick and is idle. */
  private static void awaitFirstTick() {
    await()
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().matches("ratiskv-client-\\d+"))
                .allMatch(thread -> thread.getState() == Thread.State.TIMED_WAITING));
  }
}
