package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.protocol.v1.OpenSession;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Helpers for the client's tests. */
final class Harness {
  /** A timeout that a test waits for, but only after steps that a busy machine may delay. */
  static final Duration LONGER_THAN_A_PAUSE = Duration.ofSeconds(3);

  /** Timeouts for tests in which one server is silent, and all others must respond in time. */
  static final Tuning SILENCE_LONGER_THAN_A_PAUSE =
      Tuning.of(
          LONGER_THAN_A_PAUSE,
          LONGER_THAN_A_PAUSE.multipliedBy(2),
          Duration.ofMillis(5),
          Duration.ofMillis(1),
          Duration.ofMillis(20));

  /** Timeouts for tests that wait for one to expire, and allow any other to expire too. */
  static final Tuning SHORT_TIMEOUTS =
      Tuning.of(
          Duration.ofMillis(500),
          Duration.ofMillis(900),
          Duration.ofMillis(5),
          Duration.ofMillis(1),
          Duration.ofMillis(20));

  /** Timeouts for tests in which nothing may time out. */
  static final Tuning LONG_TIMEOUTS =
      Tuning.of(
          Duration.ofSeconds(60),
          Duration.ofSeconds(60),
          Duration.ofMillis(5),
          Duration.ofMillis(1),
          Duration.ofMillis(5));

  static final Resolution NEVER_APPLIED = new Resolution.NeverApplied();

  private Harness() {}

  static KvClientBuilder scripted(ScriptedTransport transport) {
    return KvClient.builder()
        .endpoints("h1:1", "h2:2")
        .transport(() -> transport)
        .tuning(LONG_TIMEOUTS)
        .closeTimeout(Duration.ofMillis(50));
  }

  /**
   * Returns an idle stream with the open session 9. The next call is sent as soon as it is
   * submitted, so it cannot time out before it is sent.
   */
  static ScriptedTransport.Session ready(ScriptedTransport transport, AsyncKvClient client) {
    KvFuture<PutResult> neverSent = client.put("k", "never sent");
    ScriptedTransport.Session stream = transport.welcome();
    OpenSession open = stream.takeOpen();
    neverSent.cancel(false);
    stream.reply(Messages.opened(open.getNonce(), 9));
    return stream;
  }

  static <T> T result(CompletableFuture<T> future) {
    try {
      return future.get(10, TimeUnit.SECONDS);
    } catch (InterruptedException | ExecutionException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for a future to fail with an exception of this type, and returns that exception. */
  static <E extends KvException> E failure(CompletableFuture<?> future, Class<E> type) {
    try {
      Object value = future.get(10, TimeUnit.SECONDS);
      throw new AssertionError("no failure but " + value);
    } catch (ExecutionException e) {
      assertThat(e.getCause()).isInstanceOf(type);
      return type.cast(e.getCause());
    } catch (InterruptedException | TimeoutException e) {
      throw new AssertionError(e);
    }
  }

  /** Waits for a write to fail with an unknown outcome, and returns its request ID. */
  static RequestId unknown(CompletableFuture<?> call) {
    KvException failure = failure(call, KvException.class);
    assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
    RequestId id = failure.requestId().orElseThrow();
    assertThat(failure).hasMessageEndingWith("[UNKNOWN] request " + id);
    return RequestId.parse(id.toString());
  }

  static Resolution happened(long version) {
    return new Resolution.Applied(version, 1);
  }

  static void assertLost(CompletableFuture<Resolution> resolve, String why) {
    assertThat(result(resolve))
        .isInstanceOfSatisfying(
            Resolution.Lost.class, lost -> assertThat(lost.why()).contains(why));
  }
}
