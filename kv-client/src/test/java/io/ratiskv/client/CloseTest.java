package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests how closing a client affects its calls, session and threads. */
@Timeout(30)
@SuppressWarnings("FutureReturnValueIgnored") // These tests check the sent messages.
class CloseTest {
  /** An executor that never runs a task, to show that close completes the futures itself. */
  private static final Executor NEVER_RUNS = task -> {};

  private final ScriptedTransport transport = new ScriptedTransport();

  @Test
  void closeWaitsForCallsInFlightAndClosesTheSession() {
    AsyncKvClient client =
        Harness.scripted(transport)
            .callbackExecutor(NEVER_RUNS)
            .closeTimeout(Duration.ofSeconds(20))
            .buildAsync();
    CompletableFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    CompletableFuture<Void> closing = CompletableFuture.runAsync(client::close);
    stream.reply(applied(batch, 10));
    assertThat(stream.take().getClose().getSession()).isEqualTo(9);
    stream.reply(Messages.closed(9));
    result(closing);
    assertThat(put).isCompletedWithValue(new PutResult(true, 10));
    await().until(stream::isCancelled);
  }

  @Test
  void aLeaseThatIsClosedWhileTheSessionClosesIsNotSentInThatSession() {
    AsyncKvClient client =
        Harness.scripted(transport).closeTimeout(Duration.ofSeconds(20)).buildAsync();
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    client.put("k", "v");
    stream.reply(applied(stream.takeBatch(), 10));
    CompletableFuture<Void> closing = CompletableFuture.runAsync(client::close);
    assertThat(stream.take().getClose().getSession()).isEqualTo(9);

    KvFuture<Long> late = client.calls().writes().lease(Operation.Kind.CLOSE_LEASE, 1, 0);

    stream.assertNothingSent();
    assertThat(failure(late, ClientClosedException.class).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    stream.reply(Messages.closed(9));
    result(closing);
  }

  @Test
  void callsStillPendingAtCloseFailWithTheCorrectOutcome() {
    AsyncKvClient client = Harness.scripted(transport).callbackExecutor(NEVER_RUNS).buildAsync();
    CompletableFuture<PutResult> sent = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.takeBatch();
    client.put("k", "v");
    stream.takeBatch();
    CompletableFuture<PutResult> unsent = client.put("k", "v");
    CompletableFuture<GetResult> read = client.get("k");
    client.close();

    stream.assertNothingSent();
    assertThat(sent).isDone();
    assertThat(unsent).isDone();
    assertThat(read).isDone();
    assertThat(failure(sent, ClientClosedException.class).outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(failure(unsent, ClientClosedException.class).outcome())
        .isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure(read, ClientClosedException.class).outcome()).isEqualTo(Outcome.NOT_APPLIED);
  }

  @Test
  void closeKeepsTheSessionIfAWriteHasAnUnknownOutcome() {
    AsyncKvClient client =
        Harness.scripted(transport).closeTimeout(Duration.ofSeconds(20)).buildAsync();
    KvFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.takeBatch();
    put.cancel(false);
    client.close();
    stream.assertNothingSent();
  }

  @Test
  void closeKeepsTheSessionIfARequestIdWasObtained() {
    AsyncKvClient client =
        Harness.scripted(transport).closeTimeout(Duration.ofSeconds(20)).buildAsync();
    KvFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    stream.reply(applied(stream.takeBatch(), 10));
    result(put);
    assertThat(put.requestId()).contains(RequestId.parse("0-9-1-0"));
    client.close();
    stream.assertNothingSent();
  }

  @Test
  void aRaisedCloseTimeoutWaitsForAReleaseThroughoutALongFailover() {
    AsyncKvClient client = releasingWithoutALeader(Duration.ofHours(1));
    Thread closing = new Thread(client::close);
    closing.start();
    try {
      await().until(() -> closing.getState() == Thread.State.TIMED_WAITING);
      await().during(Duration.ofMillis(200)).until(closing::isAlive);
    } finally {
      closing.interrupt();
    }
    await().until(() -> !closing.isAlive());
  }

  @Test
  void closeDoesNotWaitAgainForAReleaseThatWasGivenUp() {
    Duration brief = Duration.ofMillis(200);
    AsyncKvClient client =
        Harness.scripted(transport)
            .tuning(Tuning.of(brief, brief, brief, brief, brief))
            .timeout(Duration.ofHours(1))
            .closeTimeout(brief)
            .buildAsync();
    KvFuture<?> release = client.commit(new Transaction().delete("lock"));
    release.awaitRelease(Duration.ofHours(1));
    // A close that has no time left never waits for the client's lock to be signalled.
    AtomicBoolean hasWaited = new AtomicBoolean();
    Thread closing = new Thread(client::close);
    closing.start();

    await()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          hasWaited.compareAndSet(false, LockSupport.getBlocker(closing) instanceof Condition);
          return !closing.isAlive();
        });

    assertThat(hasWaited).isFalse();
    failure(release, ClientClosedException.class);
  }

  /** Returns a client whose recipes have stopped waiting for a release that is still pending. */
  private AsyncKvClient releasingWithoutALeader(Duration closeTimeout) {
    AsyncKvClient client =
        Harness.scripted(transport)
            .tuning(Harness.SHORT_TIMEOUTS)
            .timeout(Duration.ofHours(1))
            .closeTimeout(closeTimeout)
            .buildAsync();
    client.commit(new Transaction().delete("lock")).awaitRelease(Duration.ofMillis(1));
    return client;
  }

  @Test
  void aCallAfterCloseFailsImmediately() {
    KvClient client = Harness.scripted(transport).build();
    client.close();
    client.close();
    assertThat(failure(client.async().put("k", "v"), ClientClosedException.class).outcome())
        .isEqualTo(Outcome.NOT_APPLIED);
    assertThatThrownBy(() -> client.get("k")).isInstanceOf(ClientClosedException.class);
    assertThat(transport.isIdle()).isTrue();
  }

  @Test
  void anInterruptStopsCloseFromWaiting() {
    AsyncKvClient client =
        Harness.scripted(transport).closeTimeout(Duration.ofSeconds(20)).buildAsync();
    CompletableFuture<GetResult> read = client.get("k");
    Thread.currentThread().interrupt();
    client.close();
    assertThat(Thread.interrupted()).isTrue();
    failure(read, ClientClosedException.class);
  }

  @Test
  void closeStopsTheClientThread() {
    AsyncKvClient client = Harness.scripted(transport).buildAsync();
    client.get("k");
    client.close();
    await()
        .until(() ->
            Thread.getAllStackTraces().keySet().stream()
                .noneMatch(thread -> thread.getName().startsWith("ratiskv-client-")));
  }
}
