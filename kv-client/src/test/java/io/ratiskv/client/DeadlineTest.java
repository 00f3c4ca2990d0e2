package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.ready;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that every call completes by its deadline and reports an accurate outcome. */
@Timeout(30)
class DeadlineTest {
  private static final Duration SHORT = Duration.ofMillis(300);

  private final ScriptedTransport transport = new ScriptedTransport();
  private final KvClient client = Harness.scripted(transport).maxPendingOperations(20).build();
  private final AsyncKvClient async = client.async();
  private final AsyncKvClient hasty = async.withTimeout(SHORT);
  private final AsyncKvClient lessHasty = async.withTimeout(Harness.LONGER_THAN_A_PAUSE);

  @AfterEach
  void close() {
    client.close();
  }

  @Test
  void aWriteThatMissedItsDeadlineBeforeItWasSentIsNeverSent() {
    CompletableFuture<PutResult> late = hasty.put("k", "late");
    CompletableFuture<PutResult> inTime = async.put("k", "in time");
    ScriptedTransport.Session stream = transport.accept();
    DeadlineExceededException failure = failure(late, DeadlineExceededException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure).hasMessageContaining("put: timed out after 300 ms");

    stream.reply(Messages.welcome());
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(valuesOf(batch)).containsExactly("in time");
    stream.reply(applied(batch, 10));
    assertThat(result(inTime).version()).isEqualTo(10);
  }

  @Test
  void aSentWriteThatTimesOutHasAnUnknownOutcomeAndIsStillRetried() {
    ScriptedTransport.Session stream = ready(transport, async);
    CompletableFuture<PutResult> late = hasty.put("k", "late");
    Batch batch = stream.takeBatch();
    assertThat(failure(late, DeadlineExceededException.class).outcome()).isEqualTo(Outcome.UNKNOWN);

    CompletableFuture<PutResult> next = async.put("k", "next");
    assertThat(stream.takeBatch().getSequence()).isEqualTo(2);
    stream.disconnect();
    ScriptedTransport.Session again = transport.welcome();
    assertThat(again.takeBatch()).isEqualTo(batch);
    again.reply(applied(batch, 10));
    again.reply(applied(again.takeBatch(), 11));
    assertThat(result(next).version()).isEqualTo(11);
  }

  @Test
  void aReadThatTimesOutHasTheOutcomeNotApplied() {
    ScriptedTransport.Session stream = ready(transport, async);
    CompletableFuture<GetResult> late = hasty.get("k");
    stream.takeRead();
    assertThat(failure(late, DeadlineExceededException.class).outcome())
        .isEqualTo(Outcome.NOT_APPLIED);
  }

  @Test
  void aTimeoutMessageIncludesTheLastFailure() {
    var _ = async.get("k");
    transport.accept().reply(Messages.welcomeWithoutLeader());
    assertThat(failure(hasty.get("k"), DeadlineExceededException.class))
        .hasMessageContaining("knows no leader");
  }

  @Slow
  @Test
  void aTimeoutMessageIncludesTheLimitOfAnOverloadedServer() {
    CompletableFuture<GetResult> first = async.get("k");
    transport.accept().reply(Messages.welcome("c", "n2", Messages.leader("n1", "h1:1")));
    ScriptedTransport.Session stream = transport.welcome();
    stream.reply(Messages.found(stream.takeRead(), 0, List.of("v")));
    result(first);
    CompletableFuture<GetResult> late = lessHasty.get("k");
    Refusal.Builder refusal =
        Messages.refusal(stream.take(), Code.OVERLOADED).setActual(70_001).setLimit(70_000);
    stream.reply(ServerMessage.newBuilder().setRefusal(refusal).build());
    assertThat(failure(late, DeadlineExceededException.class))
        .hasMessageContaining("last error: h1:1 rejected: OVERLOADED (70001, limit 70000)");
    assertThat(failure(hasty.get("k"), DeadlineExceededException.class))
        .as("made after the last refusal")
        .hasMessageNotContaining("OVERLOADED");
  }

  @Slow
  @Test
  void aTimeoutMessageReportsTheLeadersRejectionInsteadOfALaterRedirect() {
    ServerMessage redirect = Messages.welcome("c", "n2", Messages.leader("n1", "h1:1"));
    var _ = async.get("k");
    transport.accept().reply(redirect);
    ScriptedTransport.Session leader = transport.accept();
    CompletableFuture<GetResult> late = lessHasty.get("k");
    CompletableFuture<Long> lateScan = lessHasty.count(KeyRange.all());
    Refusal.Builder refusal =
        Messages.refusal(ClientMessage.getDefaultInstance(), Code.OVERLOADED)
            .setMessage("10001 streams, the limit is 10000");
    leader.reply(ServerMessage.newBuilder().setRefusal(refusal).build());
    transport.accept().reply(redirect);
    assertThat(failure(late, DeadlineExceededException.class))
        .hasMessageContaining("last error: h1:1 rejected: OVERLOADED: 10001 streams");
    assertThat(failure(lateScan, DeadlineExceededException.class))
        .hasMessageContaining("last error: h1:1 rejected: OVERLOADED: 10001 streams");
  }

  @Slow
  @Test
  void anAsynchronousCallBeyondThePendingCallLimitFailsImmediately() {
    List<KvFuture<PutResult>> admitted =
        IntStream.range(0, 20).mapToObj(i -> lessHasty.put("k", "v" + i)).toList();
    OverloadedException failure = failure(async.put("k", "v"), OverloadedException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure).hasMessageContaining("20");

    // Failed calls no longer count toward the limit, even if they were sent.
    admitted.forEach(put -> failure(put, DeadlineExceededException.class));
    List<KvFuture<PutResult>> sent =
        IntStream.range(0, 20).mapToObj(i -> lessHasty.put("k", "w" + i)).toList();
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    failure(async.put("k", "v"), OverloadedException.class);
    sent.forEach(put ->
        assertThat(failure(put, DeadlineExceededException.class).outcome())
            .isEqualTo(Outcome.UNKNOWN));
    CompletableFuture<PutResult> admittedNow = async.put("k", "v");
    stream.reply(applied(batch, 10));
    stream.reply(applied(stream.takeBatch(), 11));
    assertThat(result(admittedNow).version()).isEqualTo(11);
  }

  @Test
  void theBlockingClientThrowsWithTheCallersStackTrace() {
    assertThatThrownBy(() -> client.withTimeout(SHORT).put("k", "v"))
        .isInstanceOf(DeadlineExceededException.class)
        .satisfies(thrown ->
            assertThat(thrown.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(DeadlineTest.class.getName())));
  }

  @Test
  void anInterruptAbortsABlockingCallAndPreservesTheInterruptStatus() {
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> client.put("k", "v"))
        .isInstanceOf(KvInterruptedException.class)
        .satisfies(
            thrown -> assertThat(((KvException) thrown).outcome()).isEqualTo(Outcome.NOT_APPLIED));
    assertThat(Thread.interrupted()).isTrue();

    ScriptedTransport.Session stream = transport.welcome();
    stream.assertNothingSent();
    CompletableFuture<PutResult> next = async.put("k", "next");
    stream.open(9);
    Batch batch = stream.takeBatch();
    assertThat(valuesOf(batch)).containsExactly("next");
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> client.put("k", "sent"))
        .satisfies(
            thrown -> assertThat(((KvException) thrown).outcome()).isEqualTo(Outcome.UNKNOWN));
    assertThat(Thread.interrupted()).isTrue();
    stream.reply(applied(batch, 10));
    assertThat(result(next).version()).isEqualTo(10);
  }

  @Test
  void aCallFailsSoonAfterItsDeadline() {
    long start = System.nanoTime();
    failure(hasty.get("k"), DeadlineExceededException.class);
    assertThat(Duration.ofNanos(System.nanoTime() - start)).isBetween(SHORT, SHORT.plusSeconds(8));
  }
}
