package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.ScriptedTransport.ServerEnd;
import io.ratiskv.client.internal.stream.ScanCall;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ScanReply;
import io.ratiskv.protocol.v1.ScanRequest;
import io.ratiskv.testing.Slow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests scans with failing servers, and with consumers that are slow or stop early. */
@Timeout(30)
class ScanFaultsTest {
  private static final ScanReply LAST = ScanReply.newBuilder().setDone(true).build();

  private final ScriptedTransport transport = new ScriptedTransport();

  /** Callbacks run on the thread that triggers them, so assertions need not wait. */
  private final KvClient client =
      Harness.scripted(transport).callbackExecutor(Runnable::run).build();

  @BeforeEach
  void lead() {
    transport.lead(client);
  }

  @AfterEach
  void close() {
    client.close();
  }

  private static ScanReply page(String... keys) {
    ScanReply.Builder page = ScanReply.newBuilder();
    for (String key : keys) {
      page.addEntriesBuilder().setKey(ByteString.copyFromUtf8(key));
    }
    return page.build();
  }

  /** Sends a partial first reply, and returns the scan's restart on a dedicated connection. */
  private ServerEnd<ScanRequest, ScanReply> acceptLargeScan() {
    ServerEnd<ScanRequest, ScanReply> shared = transport.acceptScan();
    assertThat(shared.isAlone()).isFalse();
    shared.reply(page("too much"));
    assertThat(shared.isCancelled()).isTrue();
    assertThat(shared.unconsumed()).isZero();
    ServerEnd<ScanRequest, ScanReply> own = transport.acceptScan();
    assertThat(own.isAlone()).isTrue();
    return own;
  }

  private static ScanReply refusal(Refusal.Builder refusal) {
    return ScanReply.newBuilder().setRefusal(refusal).build();
  }

  @Test
  void aScanConsumesRepliesOnlyAsFastAsItsReader() {
    try (Stream<Entry> entries = client.scan(KeyRange.all())) {
      ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
      server.reply(page("a", "b"));
      server.reply(page("c"));
      server.reply(LAST);
      assertThat(server.unconsumed()).isEqualTo(3);
      Iterator<Entry> reader = entries.iterator();
      assertThat(reader.next().keyAsString()).isEqualTo("a");
      assertThat(reader.next().keyAsString()).isEqualTo("b");
      assertThat(server.unconsumed()).isEqualTo(2);
      assertThat(reader.next().keyAsString()).isEqualTo("c");
      assertThat(reader.hasNext()).isFalse();
      assertThat(server.unconsumed()).isZero();
    }
  }

  @Test
  void closingAScanEarlyCancelsItOnTheServer() {
    Stream<Entry> entries = client.scan(KeyRange.all());
    ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
    server.reply(page("a", "b"));
    Iterator<Entry> reader = entries.iterator();
    reader.next();
    assertThat(server.isCancelled()).isFalse();
    entries.close();
    assertThat(server.isCancelled()).isTrue();
    reader.next();
    assertThatThrownBy(reader::next).isInstanceOf(ClientClosedException.class);
  }

  @Test
  void aScanThatLosesItsConnectionReportsHowManyEntriesItReceived() {
    try (Stream<Entry> entries = client.scan(KeyRange.all())) {
      ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
      server.reply(page("a", "b"));
      server.disconnect();
      Iterator<Entry> reader = entries.iterator();
      reader.next();
      assertThat(reader.next().keyAsString()).isEqualTo("b");
      assertThatThrownBy(reader::next)
          .isInstanceOf(UnavailableException.class)
          .hasMessageContaining(
              "scan, after 2 entries: connection lost: h1:1 closed the stream: broken");
    }
  }

  @Test
  void aScanFailsOverUntilItsFirstEntryArrives() {
    CompletableFuture<Long> count = client.async().count(KeyRange.all());
    ServerEnd<ScanRequest, ScanReply> first = transport.acceptScan();
    assertThat(first.endpoint()).hasToString("h1:1");
    transport.leader().disconnect();
    first.disconnect();
    ServerEnd<ScanRequest, ScanReply> second = transport.acceptScan();
    assertThat(second.endpoint()).hasToString("h2:2");
    second.reply(refusal(Refusal.newBuilder().setCode(Code.OVERLOADED)));
    ServerEnd<ScanRequest, ScanReply> third = transport.acceptScan();
    third.reply(
        refusal(
            Refusal.newBuilder()
                .setCode(Code.NOT_LEADER)
                .setLeader(Messages.leader("n9", "h9:9"))));
    // Only the main connection follows redirects, because it can verify the cluster.
    ServerEnd<ScanRequest, ScanReply> leader = transport.acceptScan();
    assertThat(leader.endpoint()).hasToString("h2:2");
    assertThat(transport.leader().takeRead().getKeysCount()).as("whether it still leads").isOne();
    await().until(third::isCancelled);
    assertThat(leader.take()).isEqualTo(first.take());
    // Late replies to earlier attempts are ignored.
    second.reply(LAST.toBuilder().setCount(8).build());
    leader.reply(LAST.toBuilder().setCount(7).build());
    assertThat(result(count)).isEqualTo(7);
  }

  @Slow
  @Test
  void aScanIsRetriedWhenItsServerDoesNotRespond() {
    try (KvClient hasty =
        Harness.scripted(transport).tuning(Harness.SILENCE_LONGER_THAN_A_PAUSE).build()) {
      CompletableFuture<Long> count = hasty.async().count(KeyRange.all());
      ServerEnd<ScanRequest, ScanReply> silent = transport.acceptScan();
      transport.acceptScan().reply(LAST);
      await().until(silent::isCancelled);
      assertThat(result(count)).isZero();
    }
  }

  @Test
  void aPermanentRejectionFailsAScan() {
    CompletableFuture<Long> count = client.async().count(KeyRange.all());
    transport.acceptScan().reply(refusal(Refusal.newBuilder().setCode(Code.DENIED)));
    failure(count, AccessDeniedException.class);
  }

  @Slow
  @Test
  void theTimeoutAppliesToEachReplyOfAScan() {
    KvClient hasty = client.withTimeout(Duration.ofMillis(100));
    assertThatThrownBy(() -> hasty.count(KeyRange.all()))
        .isInstanceOf(DeadlineExceededException.class)
        .hasMessageContaining(
            "after 0 entries: timed out after 100 ms; last error: h1:1 has not responded yet");
    await().until(transport.acceptScan()::isCancelled);

    Collector collector = new Collector(Long.MAX_VALUE);
    client
        .async()
        .withTimeout(Harness.LONGER_THAN_A_PAUSE)
        .scan(KeyRange.all())
        .subscribe(collector);
    acceptLargeScan().reply(page("a"));
    assertThat(failure(collector.end(), DeadlineExceededException.class))
        .hasMessageContaining(
            "after 1 entries: timed out after 3000 ms; last error: h1:1 stopped sending");
  }

  /** The discarded first reply must not reset the scan's timeout. */
  @Test
  void restartingALargeScanDoesNotExtendItsTimeout() {
    Duration timeout = Duration.ofHours(1);
    Calls calls = client.withTimeout(timeout).async().calls();
    ScanCall call = calls.scan(Scan.of(KeyRange.all()));
    long begun = System.nanoTime();
    acceptLargeScan();
    assertThat(call.tick(begun + timeout.toNanos())).isTrue();
    assertThatThrownBy(() -> Calls.taken(call.poll(), call))
        .isInstanceOf(DeadlineExceededException.class)
        .hasMessageContaining("after 0 entries: timed out after 3600000 ms");
  }

  @Test
  void interruptingAReaderCancelsItsScan() {
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> client.count(KeyRange.all()))
        .isInstanceOf(KvInterruptedException.class);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(transport.acceptScan().isCancelled()).isTrue();
  }

  @Test
  void closingTheClientFailsItsOpenScans() {
    CompletableFuture<Long> count = client.async().count(KeyRange.all());
    ServerEnd<ScanRequest, ScanReply> server = transport.acceptScan();
    client.close();
    failure(count, ClientClosedException.class);
    assertThat(server.isCancelled()).isTrue();
    failure(client.async().count(KeyRange.all()), ClientClosedException.class);
  }

  @Test
  void cancellingACountCancelsItOnTheServer() {
    CompletableFuture<Long> count = client.async().count(KeyRange.all());
    count.cancel(false);
    assertThat(transport.acceptScan().isCancelled()).isTrue();
  }

  @Test
  void aSubscriberReceivesAsManyEntriesAsItAsksFor() {
    Collector collector = new Collector(0);
    client.async().scan(KeyRange.all()).subscribe(collector);
    ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
    server.reply(page("a", "b", "c"));
    server.reply(page("d"));
    server.reply(LAST);
    assertThat(collector.keys()).isEmpty();
    collector.subscription().request(2);
    assertThat(collector.keys()).containsExactly("a", "b");
    assertThat(server.unconsumed()).isEqualTo(2);
    collector.subscription().request(2);
    assertThat(collector.keys()).containsExactly("a", "b", "c", "d");
    // Completion is signalled even without demand.
    assertThat(collector.end()).isCompleted();
  }

  @Test
  void aSubscriberThatCancelsReceivesNothingMore() {
    Collector collector = new Collector(1);
    client.async().scan(KeyRange.all()).subscribe(collector);
    ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
    server.reply(page("a", "b"));
    collector.subscription().cancel();
    collector.subscription().request(1);
    assertThat(server.isCancelled()).isTrue();
    assertThat(collector.keys()).containsExactly("a");
    assertThat(collector.end()).isNotDone();
  }

  @Test
  void aSubscriberReceivesAllEntriesBeforeTheFailure() {
    Collector collector = new Collector(1);
    client.async().scan(KeyRange.all()).subscribe(collector);
    ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
    server.reply(page("a", "b"));
    server.disconnect();
    assertThat(collector.end()).isNotDone();
    collector.subscription().request(1);
    assertThat(collector.keys()).containsExactly("a", "b");
    assertThat(failure(collector.end(), UnavailableException.class))
        .hasMessageContaining("after 2 entries");
  }

  @Test
  void requestingZeroEntriesFailsTheSubscription() {
    Collector collector = new Collector(0);
    client.async().scan(KeyRange.all()).subscribe(collector);
    collector.subscription().request(0);
    assertThat(collector.end())
        .isCompletedExceptionally()
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(IllegalArgumentException.class);
    assertThat(transport.acceptScan().isCancelled()).isTrue();
  }

  @Test
  void aScanIsCancelledWhenItsSubscriberThrows() {
    Flow.Subscriber<Entry> throwing =
        new Flow.Subscriber<>() {
          @Override
          public void onSubscribe(Flow.Subscription subscription) {
            throw new IllegalStateException("of the subscriber's own");
          }

          @Override
          public void onNext(Entry entry) {}

          @Override
          public void onError(Throwable failure) {}

          @Override
          public void onComplete() {}
        };
    assertThatThrownBy(() -> client.async().scan(KeyRange.all()).subscribe(throwing))
        .hasMessage("of the subscriber's own");
    assertThat(transport.acceptScan().isCancelled()).isTrue();
  }

  /** A parallel stream must split the scan into chunks, because a scan may not fit in memory. */
  @Test
  void aParallelReaderDoesNotWaitForTheWholeScan() {
    try (Stream<Entry> entries = client.scan(KeyRange.all())) {
      acceptLargeScan().reply(page("k ".repeat(2000).split(" ")));
      List<Entry> firstPart = new ArrayList<>();
      entries.parallel().spliterator().trySplit().forEachRemaining(firstPart::add);
      assertThat(firstPart).hasSizeBetween(1, 1999);
    }
  }

  /** A thread that is blocked on the stream wakes up when entries arrive. */
  @Test
  void aReaderWaitsForTheNextEntries() {
    CompletableFuture<Long> read =
        CompletableFuture.supplyAsync(
            () -> {
              try (Stream<Entry> entries = client.scan(KeyRange.all())) {
                return entries.count();
              }
            },
            task -> new Thread(task, "reader").start());
    ServerEnd<ScanRequest, ScanReply> server = acceptLargeScan();
    server.reply(page("a", "b"));
    await().until(() -> server.unconsumed() == 0);
    server.reply(page("c"));
    server.reply(LAST);
    assertThat(result(read)).isEqualTo(3);
  }

  @Test
  void aPageOrCountOfAMapStartsAgainIfItsConnectionDrops() {
    KvMap<String, String> map = KvMap.of(client, "m/", Codec.strings(), Codec.strings());
    List<Supplier<Number>> calls =
        List.of(
            () -> map.page(null, 9).size(),
            () -> map.select().list().size(),
            () -> map.select().limit(9).count());
    for (Supplier<Number> call : calls) {
      var size = CompletableFuture.supplyAsync(call);
      ServerEnd<ScanRequest, ScanReply> lost = acceptLargeScan();
      lost.reply(page("m/a"));
      lost.disconnect();
      transport.acceptScan().reply(page("m/b", "m/c").toBuilder().setDone(true).build());

      assertThat(result(size).intValue()).isEqualTo(2);
    }
  }
}
