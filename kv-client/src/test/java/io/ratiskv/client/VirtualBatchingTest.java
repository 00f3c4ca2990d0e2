package io.ratiskv.client;

import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.testing.ThreadKind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests the batches of virtual threads that one response wakes. They share one carrier. */
class VirtualBatchingTest {
  /** A tick would send the held calls too. */
  private static final Duration NEVER = Duration.ofMinutes(10);

  private final ScriptedTransport transport = new ScriptedTransport();
  private final ThreadKind.Threads oneCarrier = ThreadKind.VIRTUAL.open(1);
  private KvClient kv;
  private ScriptedTransport.Session stream;
  private volatile boolean isOver;

  @AfterEach
  void close() {
    isOver = true;
    oneCarrier.close();
    kv.close();
  }

  @Test
  void theThreadsThatOneResponseWakesShareTheirNextBatch() {
    connect(NEVER);

    wakeTogether(() -> kv.put("k", "a"), () -> kv.put("k", "b"), () -> kv.put("k", "c"));

    assertThat(valuesOf(stream.takeBatch())).containsExactlyInAnyOrder("a", "b", "c");
  }

  @Test
  void aCallDoesNotWaitForAWokenThreadThatKeepsTheCarrier() {
    connect(Duration.ofSeconds(1));

    wakeTogether(() -> kv.put("k", "held"), this::compute);

    assertThat(valuesOf(stream.takeBatch())).containsExactly("held");
  }

  @Test
  void aPlatformThreadDoesNotWaitForTheWokenThreads() {
    connect(NEVER);
    wakeTogether(this::compute, this::compute);

    Thread.ofPlatform().daemon().start(() -> untilClosed(() -> kv.put("k", "platform")));

    assertThat(valuesOf(stream.takeBatch())).containsExactly("platform");
  }

  @Test
  void aWokenThreadThatIsInterruptedStillSendsItsCleanup() {
    connect(NEVER);

    wakeTogether(
        () -> {
          Thread.currentThread().interrupt();
          kv.put("k", "cleanup");
        },
        this::compute);

    assertThat(valuesOf(stream.takeBatch())).containsExactly("cleanup");
  }

  /** The longest hold is a tenth of the backoff. */
  private void connect(Duration backoff) {
    kv =
        Harness.scripted(transport)
            .tuning(Tuning.of(NEVER, NEVER, NEVER, backoff, backoff))
            .timeout(NEVER)
            .build();
    stream = Harness.ready(transport, kv.async());
  }

  /** Runs the tasks in virtual threads, in order, after one response has ended a put of each. */
  private void wakeTogether(Runnable... tasks) {
    // Behind two batches in flight, the threads' puts share the third.
    List<Batch> inFlight = Stream.generate(this::sendBatch).limit(2).toList();
    for (Runnable task : tasks) {
      Thread thread =
          Thread.startVirtualThread(() -> {
            kv.put("k", "first");
            untilClosed(task);
          });
      await()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> thread.getState() == Thread.State.WAITING);
    }
    inFlight.forEach(batch -> stream.reply(applied(batch, 10)));
    Batch shared = stream.takeBatch();
    assertThat(valuesOf(shared)).hasSize(tasks.length);

    // No thread may run before all are woken.
    CompletableFuture<Void> replied = new CompletableFuture<>();
    CompletableFuture<Void> occupied = new CompletableFuture<>();
    oneCarrier.execute(() -> {
      occupied.complete(null);
      while (!replied.isDone()) {
        Thread.onSpinWait();
      }
    });
    occupied.join();
    stream.reply(applied(shared, 20));
    replied.complete(null);
  }

  private Batch sendBatch() {
    var _ = kv.async().put("k", "ahead");
    return stream.takeBatch();
  }

  private void compute() {
    while (!isOver) {
      Thread.onSpinWait();
    }
  }

  private static void untilClosed(Runnable task) {
    try {
      task.run();
    } catch (KvException _) {
      // The tests never answer these calls.
    }
  }
}
