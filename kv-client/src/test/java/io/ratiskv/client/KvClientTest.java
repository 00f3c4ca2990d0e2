package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.testing.Slow;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the client over real gRPC. */
@Timeout(60)
class KvClientTest {
  private final FakeCluster cluster = new FakeCluster(3);
  private final KvClient client =
      KvClient.builder().endpoints(cluster.endpoints()).cluster(FakeCluster.NAME).build();

  /** A client with long timeouts, which never retries because of a slow response. */
  private final KvClient patient =
      KvClient.builder().endpoints(cluster.endpoints()).tuning(Harness.LONG_TIMEOUTS).build();

  @AfterEach
  void close() {
    patient.close();
    client.close();
    cluster.close();
  }

  @Test
  void aValueCanBePutReadAndAppendedTo() {
    assertThat(client.get("k").found()).isFalse();
    assertThat(client.get("k").value()).isEmpty();
    assertThat(client.get("k").version()).isZero();
    assertThat(client.get("k").valueAsString("none")).isEqualTo("none");

    PutResult put = client.put("k", "hello");
    assertThat(client.get("k").valueAsString()).isEqualTo("hello");
    assertThat(client.get("k").version()).isEqualTo(put.version());

    AppendResult append = client.append("k", " wörld");
    assertThat(append.length()).isEqualTo("hello wörld".getBytes(StandardCharsets.UTF_8).length);
    assertThat(append.version()).isGreaterThan(put.version());
    assertThat(client.get("k").valueAsString()).isEqualTo("hello wörld");

    byte[] key = {0, -1};
    client.put(key, new byte[0]);
    assertThat(client.get(key).found()).isTrue();
    assertThat(client.get(key).value()).isEmpty();
    assertThat(client.get(key).valueAsString("none")).isEmpty();
  }

  @Test
  void anotherClientCanResolveAnUnknownWrite() {
    client.put("k", "v");
    // From now on, batches are dropped: they are not applied and get no reply.
    cluster.rule(message -> message.hasBatch() ? List.of() : null);
    // A write that times out before it is sent has no request ID.
    AsyncKvClient hasty = client.async().withTimeout(Duration.ofMillis(100));
    RequestId id =
        await()
            .until(
                () -> failure(hasty.put("k", "never"), DeadlineExceededException.class).requestId(),
                Optional::isPresent)
            .orElseThrow();
    try (KvClient other = KvClient.builder().endpoints(cluster.endpoints()).build()) {
      assertThat(other.resolve(id)).isEqualTo(new Resolution.NeverApplied());
    }
    assertThat(client.resolve(id)).isEqualTo(new Resolution.NeverApplied());
    cluster.rule(message -> null);
    client.put("k", "w");
    assertThat(client.get("k").valueAsString()).isEqualTo("w");
  }

  @Test
  void theValueOfAResultIsACopy() {
    client.put("k", "v");
    GetResult result = client.get("k");
    result.value()[0] = 'x';
    assertThat(result.valueAsString()).isEqualTo("v");
  }

  @Test
  void asynchronousWritesTakeEffectInTheOrderOfTheCalls() {
    List<CompletableFuture<AppendResult>> appends = new ArrayList<>();
    StringBuilder expected = new StringBuilder();
    List<CompletableFuture<GetResult>> gets = new ArrayList<>();
    List<String> seen = new ArrayList<>();
    for (int i = 0; i < 5000; i++) {
      appends.add(patient.async().append("log", i + ";"));
      expected.append(i).append(';');
      if (i % 50 == 0) {
        gets.add(patient.async().get("log"));
        seen.add(expected.toString());
      }
    }
    for (int i = 0; i < gets.size(); i++) {
      assertThat(result(gets.get(i)).valueAsString()).startsWith(seen.get(i));
    }
    assertThat(result(appends.get(4999)).length()).isEqualTo(expected.length());
    assertThat(patient.get("log").valueAsString()).isEqualTo(expected.toString());
    assertThat(cluster.state().duplicates()).isZero();
  }

  @Test
  void manyLargeValuesCanBeReadConcurrently() {
    byte[] large = new byte[Limits.MAX_VALUE_BYTES];
    Arrays.fill(large, (byte) 'x');
    List<CompletableFuture<PutResult>> puts = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      puts.add(client.async().put(new byte[] {(byte) i}, large));
    }
    puts.forEach(Harness::result);
    List<CompletableFuture<GetResult>> gets = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      gets.add(client.async().get(new byte[] {(byte) i}));
    }
    gets.forEach(get -> assertThat(result(get).value()).isEqualTo(large));
  }

  @Test
  void limitsAreCheckedBeforeAnythingIsSent() {
    assertThatThrownBy(() -> client.put("", "v"))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("key size in bytes must be at least 1, got 0");
    assertThatThrownBy(() -> client.get(new byte[Limits.MAX_KEY_BYTES + 1]))
        .isInstanceOf(LimitExceededException.class)
        .hasMessageContaining("key size in bytes must be at most 4096, got 4097");
    LimitExceededException failure =
        failure(
            client.async().append("k".getBytes(StandardCharsets.UTF_8), new byte[(1 << 20) + 1]),
            LimitExceededException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
    assertThat(failure.actual()).isEqualTo((1 << 20) + 1);
    assertThatThrownBy(() -> client.put("\uD800", "v"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("key");
    assertThat(cluster.state().sessionCount()).isZero();
  }

  @Test
  void anAppendThatMakesItsValueTooLargeFails() {
    byte[] key = {'k'};
    client.put(key, new byte[Limits.MAX_VALUE_BYTES]);
    assertThatThrownBy(() -> client.append("k", "!"))
        .isInstanceOfSatisfying(
            LimitExceededException.class,
            failure -> assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    assertThat(client.append("k", "").length()).isEqualTo(Limits.MAX_VALUE_BYTES);
  }

  @Test
  void theClientFollowsANewLeader() {
    client.put("k", "1");
    cluster.lead(2);
    client.append("k", "2");
    cluster.lead(1);
    client.append("k", "3");
    assertThat(client.get("k").valueAsString()).isEqualTo("123");
  }

  @Test
  void theClientFailsOverWhenTheLeaderDies() {
    client.put("k", "1");
    cluster.kill(0);
    cluster.lead(1);
    client.append("k", "2");
    assertThat(client.get("k").valueAsString()).isEqualTo("12");
    assertThat(cluster.state().sessionCount()).isEqualTo(1);
  }

  @Test
  void aCallWaitsUntilThereIsALeader() {
    cluster.lead(-1);
    AtomicInteger hellos = new AtomicInteger();
    cluster.rule(message -> {
      hellos.incrementAndGet();
      return null;
    });
    CompletableFuture<PutResult> put = patient.async().put("k", "v");
    // A second Hello proves that the client has handled the response to the first.
    await().until(() -> hellos.get() >= 2);
    assertThatThrownBy(() -> patient.withTimeout(Duration.ofMillis(100)).get("k"))
        .isInstanceOf(DeadlineExceededException.class)
        .hasMessageContaining("knows no leader");
    cluster.lead(1);
    result(put);
    assertThat(client.get("k").valueAsString()).isEqualTo("v");
  }

  @Test
  void theClientFindsTheLeaderFromOneEndpoint() {
    cluster.lead(2);
    try (KvClient other = KvClient.builder().endpoints(cluster.endpoint(0)).build()) {
      other.put("k", "v");
      assertThat(client.get("k").valueAsString()).isEqualTo("v");
    }
  }

  @Test
  void aRequestIsRetriedWhenTheServerIsOverloaded() {
    AtomicInteger refusals = new AtomicInteger();
    cluster.rule(message ->
        !message.hasHello() && refusals.incrementAndGet() % 3 != 0
            ? List.of(Messages.refused(message, Code.OVERLOADED))
            : null);
    for (int i = 0; i < 5; i++) {
      client.append("k", i + ";");
    }
    assertThat(client.get("k").valueAsString()).isEqualTo("0;1;2;3;4;");
  }

  @Test
  void aBatchThatIsSentTwiceIsAppliedOnce() {
    AtomicInteger lost = new AtomicInteger();
    cluster.rule(message -> {
      if (message.hasBatch() && lost.getAndIncrement() == 0) {
        // The batch is applied, and then the server dies.
        cluster.state().answer(message);
        throw new IllegalStateException("the server dies");
      }
      return null;
    });
    patient.append("k", "once");
    assertThat(patient.get("k").valueAsString()).isEqualTo("once");
    assertThat(cluster.state().duplicates()).isEqualTo(1);
  }

  @Test
  void aClientOpensANewSessionWhenItsOwnHasExpired() {
    client.append("k", "a");
    cluster.state().expireSessions();
    assertThatThrownBy(() -> client.append("k", "b"))
        .isInstanceOfSatisfying(
            SessionExpiredException.class,
            failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
    client.append("k", "c");
    assertThat(client.get("k").valueAsString()).isEqualTo("ac");
  }

  @Slow
  @Test
  void aCallToAnUnresponsiveClusterFailsAtItsDeadline() {
    cluster.rule(message -> List.of());
    assertThatThrownBy(() -> client.withTimeout(Duration.ofMillis(200)).put("k", "v"))
        .isInstanceOfSatisfying(
            DeadlineExceededException.class,
            failure -> assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    cluster.rule(message -> message.hasBatch() ? List.of() : null);
    // The client connects and sends the write within this timeout, so its outcome is unknown.
    assertThatThrownBy(() -> client.withTimeout(Duration.ofSeconds(10)).put("k", "v"))
        .isInstanceOfSatisfying(
            DeadlineExceededException.class,
            failure -> assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN));
  }

  @Test
  void theClientReconnectsWhenAServerStopsResponding() {
    for (ClientMessage.KindCase kind :
        List.of(
            ClientMessage.KindCase.HELLO,
            ClientMessage.KindCase.OPEN,
            ClientMessage.KindCase.BATCH,
            ClientMessage.KindCase.READ)) {
      AtomicInteger met = new AtomicInteger();
      cluster.rule(message ->
          message.getKindCase() == kind && met.getAndIncrement() == 0 ? List.of() : null);
      try (KvClient hasty =
          KvClient.builder()
              .endpoints(cluster.endpoints())
              .tuning(Harness.SHORT_TIMEOUTS)
              .build()) {
        hasty.append("k", kind + ";");
        assertThat(hasty.get("k").valueAsString()).endsWith(kind + ";");
      }
      assertThat(met.get()).as("%s", kind).isGreaterThan(1);
    }
  }

  @Test
  void theClientSurvivesUnexpectedMessages() {
    AtomicInteger requests = new AtomicInteger();
    cluster.rule(message -> {
      if (message.hasHello() || requests.getAndIncrement() > 0) {
        return null;
      }
      List<ServerMessage> responses = new ArrayList<>();
      responses.add(ServerMessage.getDefaultInstance());
      responses.add(Messages.opened(ByteString.EMPTY, 0));
      responses.add(Messages.welcomeWithoutLeader());
      responses.addAll(cluster.state().answer(message));
      return responses;
    });

    client.put("k", "v");

    assertThat(client.get("k").valueAsString()).isEqualTo("v");
  }

  @Test
  void callbacksNeverRunOnTransportThreads() {
    // Without a leader no call completes before it has its callback.
    cluster.lead(-1);
    List<CompletableFuture<String>> names = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      names.add(patient.async().put("k", "v").thenApply(put -> Thread.currentThread().getName()));
    }
    cluster.lead(0);

    assertThat(names.stream().map(Harness::result).distinct()).containsExactly("ratiskv-callback");
  }

  @Test
  void closingTheClientClosesItsSession() {
    // Close waits at most a second for the response, so retry if the servers were slower.
    await()
        .until(() -> {
          cluster.state().expireSessions();
          try (KvClient other = KvClient.builder().endpoints(cluster.endpoints()).build()) {
            other.put("k", "v");
            assertThat(cluster.state().sessionCount()).isEqualTo(1);
          }
          return cluster.state().sessionCount() == 0;
        });
  }

  @Test
  void manyThreadsShareOneClient() {
    List<CompletableFuture<Void>> threads = new ArrayList<>();
    for (int t = 0; t < 4; t++) {
      int number = t;
      threads.add(
          CompletableFuture.runAsync(
              () -> {
                for (int i = 0; i < 200; i++) {
                  client.append("t" + number, i + ";");
                  assertThat(client.get("t" + number).valueAsString()).endsWith(i + ";");
                }
              },
              task -> new Thread(task).start()));
    }
    threads.forEach(thread -> await().atMost(Duration.ofSeconds(45)).until(thread::isDone));
    threads.forEach(Harness::result);
  }
}
