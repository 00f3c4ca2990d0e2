package io.ratiskv.client;

import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Operation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/**
 * Tests how a client renews a lease, and how long it considers the lease held. Each test plays the
 * server and advances the lease's clock.
 */
@Timeout(60)
@SuppressWarnings("FutureReturnValueIgnored") // These tests check the sent messages.
class LeaseKeepingTest {
  private static final Duration TTL = Duration.ofSeconds(1000);

  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client =
      Harness.scripted(transport).maxPendingOperations(4).buildAsync();
  private final AtomicLong ahead = new AtomicLong();

  /** How far the lease's clock advances each time it is read. */
  private volatile long perReadNanos;

  @AfterEach
  void close() {
    client.close();
  }

  private void pause(int seconds) {
    ahead.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
  }

  /** Opens a lease whose response takes the given number of seconds on the lease's clock. */
  private KeptLease open(ScriptedTransport.Session stream, Duration ttl, int seconds) {
    KeptLease lease =
        new KeptLease(client.calls(), ttl, () -> System.nanoTime() + ahead.getAndAdd(perReadNanos));
    KvFuture<Long> open = lease.open(client.calls());
    Batch batch = take(stream, Operation.Kind.OPEN_LEASE);
    pause(seconds);
    stream.reply(applied(batch, 10));
    lease.opened(result(open));
    return lease;
  }

  private static Batch take(ScriptedTransport.Session stream, Operation.Kind first) {
    Batch batch = stream.takeBatch();
    assertThat(Messages.operations(batch).getOperation(0).getKind()).isEqualTo(first);
    return batch;
  }

  @Test
  void theTtlOfALeaseIsMeasuredFromBeforeItsRequestWasSent() {
    KeptLease lease = open(Harness.ready(transport, client), TTL, 500);
    pause(480);
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.remaining()).isPositive().isLessThanOrEqualTo(Duration.ofSeconds(10));
    pause(15);
    assertThat(lease.remaining()).isZero();
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void theRemainingTimeOfALeaseIsNeverNegative() {
    KeptLease lease = open(Harness.ready(transport, client), TTL, 0);
    perReadNanos = TTL.toNanos();
    assertThat(lease.remaining()).isZero();
  }

  @Test
  void aLeaseStaysLostAfterAProcessPauseEvenIfARenewalSucceeds() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    KeptLease lease = open(stream, TTL, 0);
    lease.renew();
    Batch renewal = take(stream, Operation.Kind.RENEW_LEASE);
    pause(1000);
    assertThat(lease.isHeld()).isFalse();
    stream.reply(applied(renewal, 11));
    result(lease.lost());
    pause(-1000);
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void aLeaseIsLostIfNoServerRespondsWithinItsTtl() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    KeptLease lease = open(stream, Duration.ofSeconds(1), 0);
    result(lease.lost());
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void closingALostLeaseDoesNotWaitForAServer() {
    KeptLease lease = open(Harness.ready(transport, client), TTL, 0);
    pause(1000);
    lease.close();
    result(lease.lost());
  }

  @Test
  void aRenewalOvertakesQueuedCallsEvenIfTheQueueIsFull() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    KeptLease lease = open(stream, TTL, 0);
    stream.disconnect();
    client.put("k", "1");
    client.put("k", "2");
    client.put("k", "3");
    client.put("k", "4");
    Harness.failure(client.put("k", "5"), OverloadedException.class);
    lease.renew();
    ScriptedTransport.Session next = transport.welcome();
    next.open(9);
    assertThat(Messages.valuesOf(take(next, Operation.Kind.RENEW_LEASE)))
        .containsExactly("", "1", "2", "3", "4");
  }

  @Test
  void aReadStillWaitsForAWriteThatARenewalOvertook() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    KeptLease lease = open(stream, TTL, 0);
    client.put("k", "1");
    Batch first = stream.takeBatch();
    client.put("k", "2");
    stream.takeBatch();
    client.put("k", "3");
    lease.renew();
    client.get("k");
    stream.assertNothingSent();
    stream.reply(applied(first, 11));
    assertThat(Messages.valuesOf(take(stream, Operation.Kind.RENEW_LEASE)))
        .containsExactly("", "3");
    assertThat(stream.takeRead().getAfterSequence()).isEqualTo(4);
  }

  @Test
  void aRenewalWithAnUnknownOutcomeIsRetriedEvenAfterARestore() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    // With this TTL the retry comes after 2.2 s; a regular renewal would come too late for the
    // test.
    KeptLease lease = open(stream, Duration.ofSeconds(66), 0);
    lease.renew();
    take(stream, Operation.Kind.RENEW_LEASE);
    stream.disconnect();
    stream = transport.welcome(7);
    stream.open(1);
    stream.reply(applied(take(stream, Operation.Kind.RENEW_LEASE), 5));
    assertThat(lease.isHeld()).isTrue();
    assertThat(lease.lost()).isNotDone();
  }

  @Test
  void aLeaseIsClosedIfTheCallThatOpenedItWasCancelled() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    CompletableFuture<Lease> lease = client.lease(TTL);
    Batch open = take(stream, Operation.Kind.OPEN_LEASE);
    lease.cancel(false);
    stream.reply(applied(open, 10));
    take(stream, Operation.Kind.CLOSE_LEASE);
  }

  @Test
  void aTransactionThatOpensALeaseCanBeRepeatedAfterTheClientRejectedItAsOverloaded() {
    try (KvClient kv = Harness.scripted(transport).maxPendingOperations(1).build()) {
      KvFuture<PutResult> pending = kv.async().put("k", "v");
      Transaction open = new Transaction().open(Lease.unopened(kv, TTL));
      Harness.failure(kv.async().commit(open), OverloadedException.class);
      pending.cancel(false);
      assertThat(kv.async().commit(open)).isNotDone();
    }
  }

  @Test
  void closingAClientWaitsForItsLeasesAtMostTheCloseTimeout() {
    KeptLease lease = open(Harness.ready(transport, client), TTL, 0);
    client.close();
    assertThat(lease.isHeld()).isFalse();
    assertThat(lease.lost()).isCancelled();
  }

  @Test
  void eachReleaseThatIsGivenUpLogsOneWarning() {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    Logger logger = (Logger) LoggerFactory.getLogger(Lease.class);
    log.start();
    logger.addAppender(log);
    try {
      ScriptedTransport.Session stream = Harness.ready(transport, client);
      open(stream, TTL, 0).closeSoon();
      stream.reply(applied(stream.takeBatch(), 11));
      open(stream, Duration.ofSeconds(2000), 0);
      try (AsyncKvClient leaderless =
          Harness.scripted(new ScriptedTransport()).tuning(Harness.SHORT_TIMEOUTS).buildAsync()) {
        KeptLease lease =
            new KeptLease(leaderless.calls(), Duration.ofMinutes(50), System::nanoTime);
        lease.opened(System.nanoTime());
        lease.release(Duration.ofHours(1));
      }
      client.close();

      assertThat(log.list)
          .extracting(ILoggingEvent::getFormattedMessage)
          .satisfiesExactly(
              line -> assertThat(line).contains("TTL of 3000000 ms", "not responded"),
              line -> assertThat(line).contains("TTL of 2000000 ms", "closed"));
    } finally {
      logger.detachAppender(log);
    }
  }

  @Test
  void aLeaseIsClosedAfterTheWritesThatUseIt() {
    ScriptedTransport.Session stream = Harness.ready(transport, client);
    KeptLease lease = open(stream, TTL, 0);
    stream.disconnect();
    client.put("k".getBytes(StandardCharsets.UTF_8), new byte[0], lease);
    lease.closeSoon();
    ScriptedTransport.Session next = transport.welcome();
    next.open(9);
    Batch batch = take(next, Operation.Kind.TRANSACTION);
    assertThat(Messages.operations(batch).getOperation(1).getKind())
        .isEqualTo(Operation.Kind.CLOSE_LEASE);
  }
}
