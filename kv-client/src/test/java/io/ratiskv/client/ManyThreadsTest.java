package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.stream.ScanTurns;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.ThreadKind;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests blocking calls from any kind and any number of threads. */
class ManyThreadsTest {
  private static final int LIMIT = 2;

  private record Caller<T>(Thread thread, CompletableFuture<T> call) {}

  private final ScriptedTransport transport = new ScriptedTransport();
  private final KvClient kv =
      Harness.scripted(transport)
          .timeout(Duration.ofMinutes(1))
          .maxPendingOperations(LIMIT)
          .maxPendingBytes(Limits.MAX_BATCH_BYTES)
          .build();

  @AfterEach
  void close() {
    kv.close();
  }

  @ParameterizedTest
  @EnumSource
  void aBlockingWriteOnlyWaitsForItsResult(ThreadKind kind) throws Exception {
    ScriptedTransport.Session stream = Harness.ready(transport, kv.async());
    CompletableFuture<Thread> caller = new CompletableFuture<>();
    try (ThreadKind.Threads threads = kind.open(1)) {
      Future<PutResult> put =
          threads.start(() -> {
            caller.complete(Thread.currentThread());
            return kv.put("k", "v");
          });
      Batch batch = stream.takeBatch();
      awaitCall(result(caller), put);
      stream.reply(applied(batch, 10));

      assertThat(put.get(1, TimeUnit.MINUTES).version()).isEqualTo(10);
    }
  }

  @Test
  void blockingCallsBeyondTheLimitAreSentInCallOrderAndAsynchronousCallsKeepTheirLimit() {
    List<Caller<PutResult>> blocking = puts(0, 5);
    List<KvFuture<PutResult>> asynchronous =
        List.of(kv.async().put("k", "5"), kv.async().put("k", "6"));
    failure(kv.async().put("k", "rejected"), OverloadedException.class);
    Caller<PutResult> last = puts(7, 8).getFirst();

    assertThat(valuesOf(serveBatch())).containsExactly("0", "1", "2", "3", "4", "5", "6", "7");
    assertThat(blocking).allMatch(caller -> result(caller.call).applied());
    assertThat(asynchronous).allMatch(put -> result(put).applied());
    assertThat(result(last.call).applied()).isTrue();
  }

  @Test
  void blockingWritesBeyondTheByteLimitAreSentWhole() {
    List<String> values = Stream.of("a", "b", "c").map(each -> each.repeat(700_000)).toList();
    List<Caller<PutResult>> callers =
        values.stream().map(value -> blocked(() -> kv.put("k", value))).toList();

    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    List<String> sent = new ArrayList<>();
    for (Caller<PutResult> caller : callers) {
      Batch batch = stream.takeBatch();
      sent.addAll(valuesOf(batch));
      stream.reply(applied(batch, 10 + sent.size()));
      assertThat(result(caller.call).applied()).isTrue();
    }
    assertThat(sent.equals(values)).isTrue();
  }

  @Test
  void aWriteThatTimesOutWhileItWaitsForItsTurnIsNeverSent() {
    var _ = puts(0, 3);
    Caller<PutResult> late = blocked(() -> kv.withTimeout(Duration.ofMillis(50)).put("k", "late"));

    DeadlineExceededException timeout = failure(late.call, DeadlineExceededException.class);
    assertThat(timeout.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(timeout)
        .hasMessageContaining("waited among 4 pending calls, and timed out after 50");
    assertThat(valuesOf(serveBatch())).containsExactly("0", "1", "2");
  }

  /** With so many calls and no tick, the write is still queued when the batch is formed. */
  @Test
  void aWriteThatIsInterruptedWhileItWaitsForItsTurnIsNeverSent() {
    Duration hour = Duration.ofHours(1);
    Tuning noTicks = Tuning.of(hour, hour, hour, hour, hour);
    try (KvClient quiet = Harness.scripted(transport).tuning(noTicks).timeout(hour).build()) {
      List<Caller<PutResult>> callers =
          IntStream.range(0, 100).mapToObj(i -> blocked(() -> quiet.put("k", "v" + i))).toList();
      Caller<PutResult> interrupted = callers.get(40);

      interrupted.thread.interrupt();

      assertThat(failure(interrupted.call, KvInterruptedException.class).outcome())
          .isEqualTo(Outcome.NOT_APPLIED);
      assertThat(valuesOf(serveBatch())).hasSize(99).doesNotContain("v40");
      assertThat(result(callers.getLast().call).applied()).isTrue();
    }
  }

  @Test
  void closingTheClientFailsTheCallsThatWaitForTheirTurnAsNotApplied() {
    List<Caller<PutResult>> callers = puts(0, 5);

    kv.close();

    assertThat(callers)
        .extracting(caller -> failure(caller.call, ClientClosedException.class).outcome())
        .containsOnly(Outcome.NOT_APPLIED);
  }

  @Test
  void aRenewalOvertakesTheWaitingCallsAndAReleaseFollowsThem() {
    ScriptedTransport.Session stream = Harness.ready(transport, kv.async());
    CompletableFuture<Lease> opened = kv.async().lease(Duration.ofHours(1));
    stream.reply(applied(stream.takeBatch(), 5));
    KeptLease lease = (KeptLease) result(opened);
    stream.disconnect();
    var _ = puts(0, 3);

    lease.renew();
    lease.close(Duration.ZERO);

    assertThat(Messages.operations(serveBatch()).getOperationList())
        .extracting(Operation::getKind)
        .containsExactly(
            Operation.Kind.RENEW_LEASE,
            Operation.Kind.PUT,
            Operation.Kind.PUT,
            Operation.Kind.PUT,
            Operation.Kind.CLOSE_LEASE);
  }

  @Test
  void aCallbackMayMakeABlockingCallWhileTheClientIsAtItsLimit() {
    ScriptedTransport.Session stream = Harness.ready(transport, kv.async());
    CompletableFuture<PutResult> inCallback =
        kv.async()
            .put("k", "first")
            .thenApply(first -> {
              for (int i = 0; i < LIMIT; i++) {
                var _ = kv.async().get("never answered");
              }
              return kv.put("k", "second");
            });
    stream.reply(applied(stream.takeBatch(), 10));
    IntStream.range(0, LIMIT).forEach(i -> stream.takeRead());
    stream.reply(applied(stream.takeBatch(), 11));

    assertThat(result(inCallback).version()).isEqualTo(11);
  }

  @Test
  void scansBeyondTheLimitStartInCallOrderWhenOthersGetAReplyOrEnd() {
    transport.lead(kv);
    List<CompletableFuture<Long>> counts =
        IntStream.range(0, ScanTurns.MAX_STARTING + 3)
            .mapToObj(i -> kv.async().count(KeyRange.prefix(i + "/")))
            .toList();
    var started = Stream.generate(transport::nextScan).limit(ScanTurns.MAX_STARTING).toList();
    counts.get(ScanTurns.MAX_STARTING).cancel(false);
    transport.assertNoScan();

    started.getFirst().reply(ScanReply.newBuilder().setCount(1).build());
    assertThat(transport.nextScan().take().getFrom().toStringUtf8())
        .isEqualTo(ScanTurns.MAX_STARTING + 1 + "/");
    transport.assertNoScan();
    counts.get(1).cancel(false);
    assertThat(transport.nextScan().take().getFrom().toStringUtf8())
        .isEqualTo(ScanTurns.MAX_STARTING + 2 + "/");
  }

  /** A search of the pending calls for each would take minutes. */
  @Slow
  @Test
  void givingUpACallDoesNotSearchTheOthers() {
    int calls = 100_000;
    try (AsyncKvClient large =
        Harness.scripted(new ScriptedTransport())
            .timeout(Duration.ofHours(1))
            .maxPendingOperations(calls)
            .buildAsync()) {
      RequestId id = RequestId.parse("0-5-7-0");
      List<Future<?>> pending = new ArrayList<>();
      while (pending.size() < calls) {
        pending.addAll(List.of(large.put("k", "v"), large.get("k"), large.resolve(id)));
      }

      Thread.ofPlatform().daemon().start(() -> pending.forEach(call -> call.cancel(false)));

      await().atMost(Duration.ofSeconds(40)).until(pending.getLast()::isCancelled);
    }
  }

  private Batch serveBatch() {
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    stream.reply(applied(batch, 10));
    return batch;
  }

  /** Puts each number of a range from a thread of its own, in order. */
  private List<Caller<PutResult>> puts(int from, int end) {
    return IntStream.range(from, end)
        .mapToObj(i -> blocked(() -> kv.put("k", Integer.toString(i))))
        .toList();
  }

  /** Starts a blocking call, and returns once it waits or has ended. */
  private static <T> Caller<T> blocked(Supplier<T> call) {
    List<Thread> started = new ArrayList<>();
    CompletableFuture<T> future =
        CompletableFuture.supplyAsync(call, task -> started.add(Thread.startVirtualThread(task)));
    awaitCall(started.getFirst(), future);
    return new Caller<>(started.getFirst(), future);
  }

  private static void awaitCall(Thread thread, Future<?> task) {
    await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          Object blocker = LockSupport.getBlocker(thread);
          return task.isDone() || (blocker != null && isPartOfAFuture(blocker.getClass()));
        });
  }

  private static boolean isPartOfAFuture(Class<?> blocker) {
    return Future.class.isAssignableFrom(blocker.getNestHost());
  }
}
