package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static io.ratiskv.client.Messages.applied;
import static io.ratiskv.client.Messages.found;
import static io.ratiskv.client.Messages.leader;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Read;
import io.ratiskv.protocol.v1.ServerMessage;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests leader discovery and failover. */
@Timeout(30)
class FindingTheLeaderTest {
  private final ScriptedTransport transport = new ScriptedTransport();
  private final AsyncKvClient client = Harness.scripted(transport).buildAsync();

  @AfterEach
  void close() {
    client.close();
  }

  private void answer(ScriptedTransport.Session stream, CompletableFuture<GetResult> get) {
    stream.reply(found(stream.takeRead(), 0, List.of("v")));
    assertThat(result(get).found()).isTrue();
  }

  @Test
  void theClientFollowsAFollowersRedirectToTheLeader() {
    CompletableFuture<GetResult> get = client.get("k");
    ScriptedTransport.Session follower = transport.accept();
    assertThat(follower.endpoint()).isEqualTo(new Endpoint("h1", 1));
    follower.reply(Messages.welcome("c", "n1", leader("n3", "h3:3")));
    follower.assertNothingSent();

    ScriptedTransport.Session stream = transport.accept();
    assertThat(follower.isCancelled()).isTrue();
    assertThat(stream.endpoint()).isEqualTo(new Endpoint("h3", 3));
    stream.reply(Messages.welcome("c", "n3", leader("n3", "h3:3")));
    answer(stream, get);
  }

  @Test
  void theClientFailsOverWhenTheLeaderStepsDown() {
    CompletableFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session old = transport.welcome();
    old.open(9);
    Batch batch = old.takeBatch();
    old.reply(
        ServerMessage.newBuilder()
            .setRefusal(
                Messages.refusal(
                        ClientMessage.newBuilder().setBatch(batch).build(), Code.NOT_LEADER)
                    .setUnknown(true)
                    .setLeader(leader("n2", "h2:2")))
            .build());
    ScriptedTransport.Session stream = transport.accept();
    assertThat(stream.endpoint()).isEqualTo(new Endpoint("h2", 2));
    stream.reply(Messages.welcome("c", "n2", leader("n2", "h2:2")));
    assertThat(stream.takeBatch()).isEqualTo(batch);
    stream.reply(applied(batch, 10));
    assertThat(result(put).version()).isEqualTo(10);
  }

  @Test
  void theClientTriesServersRoundRobinWhileThereIsNoLeader() {
    CompletableFuture<GetResult> get = client.get("k");
    for (int round = 0; round < 3; round++) {
      for (String host : List.of("h1", "h2")) {
        ScriptedTransport.Session stream = transport.accept();
        assertThat(stream.endpoint().host()).isEqualTo(host);
        stream.reply(Messages.welcomeWithoutLeader());
      }
    }
    answer(transport.welcome(), get);
  }

  @Test
  void backoffsAndRedirectsDoNotWaitForThePeriodicTick() {
    Duration never = Duration.ofHours(1);
    Tuning withoutTicks =
        Tuning.of(never, never, never, Duration.ofMillis(1), Duration.ofMillis(5));
    try (AsyncKvClient other = Harness.scripted(transport).tuning(withoutTicks).buildAsync()) {
      CompletableFuture<GetResult> get = other.get("k");
      var _ = other.count(KeyRange.all());
      transport.accept().disconnect();
      transport.accept().reply(Messages.welcomeWithoutLeader());
      transport.accept().reply(Messages.welcome("c", "n1", leader("n3", "h3:3")));
      ScriptedTransport.Session stream = transport.accept();
      stream.reply(Messages.welcome("c", "n3", leader("n3", "h3:3")));

      answer(stream, get);
      assertThat(transport.acceptScan().endpoint()).isEqualTo(new Endpoint("h3", 3));
    }
  }

  @Test
  void theClientKeepsRetryingThroughARedirectLoop() {
    CompletableFuture<GetResult> get = client.get("k");
    for (int i = 0; i < 10; i++) {
      ScriptedTransport.Session stream = transport.accept();
      boolean one = stream.endpoint().host().equals("h1");
      stream.reply(
          Messages.welcome(
              "c", one ? "n1" : "n2", one ? leader("n2", "h2:2") : leader("n1", "h1:1")));
    }
    answer(transport.welcome(), get);
  }

  @Test
  void theClientAsksAnotherServerWhenTheLeadersEndpointIsInvalid() {
    CompletableFuture<GetResult> get = client.get("k");
    transport.accept().reply(Messages.welcome("c", "n1", leader("n2", "")));
    transport.accept().reply(Messages.welcome("c", "n2", leader("n1", "not an endpoint")));
    answer(transport.welcome(), get);
  }

  @Test
  void theClientReconnectsWhenOneRequestNeverGetsAResponse() {
    ScriptedTransport other = new ScriptedTransport();
    Tuning stalls =
        Tuning.of(
            Duration.ofSeconds(60),
            Duration.ofSeconds(3),
            Duration.ofMillis(5),
            Duration.ofMillis(1),
            Duration.ofMillis(20));
    try (AsyncKvClient hasty = Harness.scripted(other).tuning(stalls).buildAsync()) {
      CompletableFuture<GetResult> forgotten = hasty.get("k");
      ScriptedTransport.Session stream = other.welcome();
      stream.takeRead();
      await()
          .until(() -> {
            stream.reply(ServerMessage.getDefaultInstance());
            return stream.isCancelled();
          });
      answer(other.welcome(), forgotten);
    }
  }

  @Test
  void anIdleConnectionIsNotTimedOut() {
    ScriptedTransport other = new ScriptedTransport();
    Tuning impatient =
        Tuning.of(
            Duration.ofSeconds(3),
            Duration.ofSeconds(3),
            Duration.ofMillis(1),
            Duration.ofMillis(1),
            Duration.ofMillis(1));
    try (AsyncKvClient hasty = Harness.scripted(other).tuning(impatient).buildAsync()) {
      CompletableFuture<GetResult> first = hasty.get("k");
      ScriptedTransport.Session stream = other.welcome();
      answer(stream, first);
      long start = System.nanoTime();
      await().until(() -> System.nanoTime() - start > impatient.silenceNanos());
      // The timer does not tick for a client that has been idle this long, so tick manually.
      hasty.calls().engine().tick();
      assertThat(stream.isCancelled()).isFalse();
      answer(stream, hasty.get("k"));
    }
  }

  @Test
  void anIdleClientThatOnlyReadsReconnectsUntilItIsDenied() {
    ScriptedTransport other = new ScriptedTransport();
    try (AsyncKvClient reader = Harness.scripted(other).buildAsync()) {
      CompletableFuture<GetResult> get = reader.get("k");
      ScriptedTransport.Session first = other.welcome(7);
      answer(first, get);

      first.disconnect();
      other.welcome(7).disconnect(new Failure(Failure.Kind.DENIED, "denied by the test"));

      await().during(Duration.ofMillis(100)).until(other::isIdle);
    }
  }

  @Test
  void aServerOfAnotherClusterIsRejected() {
    ScriptedTransport other = new ScriptedTransport();
    try (AsyncKvClient choosy = Harness.scripted(other).cluster("mine").buildAsync()) {
      CompletableFuture<PutResult> put = choosy.put("k", "v");
      other.accept().reply(Messages.welcome("yours", "n1", leader("n1", "h1:1")));
      WrongClusterException failure = failure(put, WrongClusterException.class);
      assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
      assertThat(failure).hasMessageContaining("yours").hasMessageContaining("mine");
    }
  }

  @Test
  void aSessionIsNeverUsedWithAnotherCluster() {
    CompletableFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    stream.disconnect();
    ScriptedTransport.Session wrong = transport.accept();
    wrong.reply(Messages.welcome("other", "n1", leader("n1", "h1:1")));
    wrong.assertNothingSent();
    assertThat(failure(put, WrongClusterException.class).outcome()).isEqualTo(Outcome.UNKNOWN);
    // The batch is still retried, but only in the original cluster.
    assertThat(transport.welcome().takeBatch()).isEqualTo(batch);
  }

  @Test
  void aRejectedStreamFailsItsCallsUnlessTheErrorIsRetryable() {
    CompletableFuture<GetResult> get = client.get("k");
    transport.accept().reply(Messages.refused(ClientMessage.getDefaultInstance(), Code.DENIED));
    failure(get, AccessDeniedException.class);

    CompletableFuture<GetResult> next = client.get("k");
    transport
        .accept()
        .reply(Messages.refused(ClientMessage.getDefaultInstance(), Code.UNAVAILABLE));
    ScriptedTransport.Session stream = transport.welcome();
    Read read = stream.takeRead();
    stream.reply(found(read, 0, List.of("v")));
    assertThat(result(next).found()).isTrue();
  }

  @Test
  void aClientThatReachesNoServerDoesNotBusyWait() {
    // The client has a session, is rejected, and then loses its connection. Expired backoff periods
    // must not make it spin.
    CompletableFuture<PutResult> put = client.put("k", "v");
    ScriptedTransport.Session stream = transport.welcome();
    stream.open(9);
    Batch batch = stream.takeBatch();
    stream.reply(applied(batch, 10));
    result(put);
    put = client.put("k", "w");
    stream.reply(Messages.refused(stream.takeBatch(), Code.OVERLOADED));
    stream.disconnect();
    transport.accept();
    assertThatTheClientDoesNotSpin();
    assertThat(put).isNotDone();
  }

  @Test
  void aClientDoesNotBusyWaitAfterARejectedCallIsCancelled() {
    CompletableFuture<Resolution> resolve = client.resolve(RequestId.parse("0-5-7-0"));
    ScriptedTransport.Session stream = transport.welcome();
    stream.reply(Messages.refused(stream.takeFence(), Code.OVERLOADED));
    resolve.cancel(false);
    assertThatTheClientDoesNotSpin();
  }

  private static void assertThatTheClientDoesNotSpin() {
    long start = System.nanoTime();
    long before = tickerCpuNanos();
    await().until(() -> System.nanoTime() - start > 300_000_000);
    assertThat(tickerCpuNanos() - before).isLessThan(100_000_000);
  }

  private static long tickerCpuNanos() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("ratiskv-client-"))
        .mapToLong(thread -> threads.getThreadCpuTime(thread.threadId()))
        .sum();
  }

  private static final Failure UNTRUSTED =
      new Failure(Failure.Kind.UNTRUSTED, "an unknown authority");

  @Test
  void callsFailFastWhenEveryServerCertificateIsRejected() {
    CompletableFuture<GetResult> get = client.get("k");
    transport.accept().disconnect(UNTRUSTED);
    assertThat(get).isNotDone();
    transport.accept().disconnect(UNTRUSTED);
    assertThat(failure(get, UnavailableException.class))
        .hasMessageContaining("h2:2: an unknown authority");
  }

  @Test
  void callsAreRetriedAfterCertificateErrorsIfTheClientHasConnectedBefore() {
    CompletableFuture<GetResult> first = client.get("k");
    ScriptedTransport.Session stream = transport.welcome();
    answer(stream, first);
    CompletableFuture<GetResult> get = client.get("k");
    for (int i = 0; i < 4; i++) {
      stream.disconnect(UNTRUSTED);
      stream = transport.accept();
    }
    stream.reply(Messages.welcome());
    answer(stream, get);
  }
}
