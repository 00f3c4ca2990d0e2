package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.dev.Workload.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LoadTest {
  private static final long MILLI = TimeUnit.MILLISECONDS.toNanos(1);
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** A fake clock for fixed-rate loads. It advances only when the load waits or a test moves it. */
  private long now = 5;

  private int calls;

  @Test
  void inAClosedLoopEachResponseTriggersOneCall() throws InterruptedException {
    Queue<CompletableFuture<Boolean>> calls = new ArrayDeque<>();
    Load load =
        start(
            3,
            kind -> {
              CompletableFuture<Boolean> response = new CompletableFuture<>();
              calls.add(response);
              return response;
            });
    assertThat(calls).hasSize(3);
    calls.remove().complete(true);
    assertThat(calls).hasSize(3);
    assertThat(load.result.outstanding.get()).isEqualTo(3);
    load.stop(Duration.ofMillis(1));
    calls.forEach(response -> response.complete(true));
    load.stop(Duration.ofSeconds(30));
    assertThat(load.result.succeeded.sum()).isEqualTo(4);
    assertThat(load.result.outstanding.get()).isZero();
  }

  /**
   * Issuing each of the million calls from the previous call's callback would overflow the stack.
   */
  @Test
  void aClosedLoopWithImmediateResponsesDoesNotOverflowTheStack() throws InterruptedException {
    AtomicInteger left = new AtomicInteger(1_000_000);
    CompletableFuture<Boolean> last = new CompletableFuture<>();
    Load load =
        start(
            1, kind -> left.decrementAndGet() > 0 ? CompletableFuture.completedFuture(true) : last);
    Awaitility.await()
        .atMost(30, TimeUnit.SECONDS)
        .until(() -> load.result.succeeded.sum() == 999_999);
    load.stop(Duration.ofMillis(1));
    last.complete(true);
    load.stop(Duration.ofSeconds(30));
  }

  @Test
  void aClosedLoopCountsFailuresAndContinues() throws InterruptedException {
    AtomicInteger calls = new AtomicInteger();
    Load load =
        start(
            2,
            kind -> {
              if (calls.incrementAndGet() % 2 == 0) {
                throw new IllegalStateException();
              }
              return CompletableFuture.failedFuture(new Workload.MissingKeyException());
            });
    Awaitility.await().atMost(30, TimeUnit.SECONDS).until(() -> load.result.failed.sum() >= 10);
    load.stop(Duration.ofSeconds(30));
    Map<String, LongAdder> failures = load.result.failures;
    assertThat(failures).containsOnlyKeys("IllegalState", "MissingKey");
    assertThat(failures.values().stream().mapToLong(LongAdder::sum).sum())
        .isEqualTo(load.result.failed.sum());
  }

  private static Load start(int outstanding, Load.Target target) {
    LoadOptions options = new LoadOptions();
    options.outstanding = outstanding;
    options.warm = Duration.ZERO;
    options.time = Duration.ofMinutes(1);
    Load load = new Load(options, () -> Kind.PUT, List.of(target), System.nanoTime());
    load.start();
    return load;
  }

  /**
   * The 501st call stalls for a second, which also delays the 1,000 calls that are due meanwhile.
   */
  @Test
  void aStallCountsInTheLatencyOfAllCallsThatWereDueDuringIt() throws InterruptedException {
    Load load =
        load(
            1000,
            2,
            kind -> {
              now += ++calls == 501 ? SECOND : 0;
              return CompletableFuture.completedFuture(true);
            });
    load.makeCalls();
    Histogram latencies = puts(load).latencies();
    assertThat(latencies.getTotalCount()).isEqualTo(2000);
    // Half of the calls are slow. With coordinated omission, only one in 1,001 would be.
    assertThat(latencies.getCountBetweenValues(MILLI, 2 * SECOND)).isBetween(998L, 1001L);
    assertThat(latencies.getValueAtPercentile(75)).isBetween(480 * MILLI, 520 * MILLI);
    assertThat(latencies.getMaxValue()).isBetween(995 * MILLI, 1005 * MILLI);
  }

  /** 100 calls are due in one second and each takes 20 ms, so half complete within that second. */
  @Test
  void theThroughputOfASlowStoreCountsOnlyCallsCompletedInTheWindow() throws InterruptedException {
    Load load =
        load(
            100,
            1,
            kind -> {
              now += 20 * MILLI;
              return CompletableFuture.completedFuture(true);
            });
    load.makeCalls();
    assertThat(puts(load).latencies().getTotalCount()).isEqualTo(100);
    assertThat(puts(load).done().sum()).isBetween(49L, 50L);
    assertThat(load.result.lateness.getTotalCount()).isEqualTo(100);
    assertThat(load.result.lateness.getMaxValue()).isBetween(985 * MILLI, 995 * MILLI);
  }

  @Test
  void callsAtAFixedRateAreDueAtEqualIntervals() throws InterruptedException {
    Load load =
        load(
            250,
            1,
            kind -> {
              assertThat(now - 5).isEqualTo(calls++ * 4L * MILLI);
              return CompletableFuture.completedFuture(true);
            });
    load.makeCalls();
    assertThat(puts(load).latencies().getTotalCount()).isEqualTo(250);
    assertThat(calls).isEqualTo(250);
  }

  /** With two in-flight slots and no responses, 98 of the 100 calls are never sent. */
  @Test
  void callsThatWereDueButNeverSentAreCounted() throws InterruptedException {
    Load load = load(100, 1, kind -> new CompletableFuture<>());
    load.start();
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> load.result.outstanding.get() == 2);
    load.stop(Duration.ofMillis(200));
    assertThat(load.result.neverMade).isEqualTo(98);
    assertThat(load.result.outstanding.get()).isEqualTo(2);
  }

  private static Measurement.Calls puts(Load load) {
    return load.result.calls().get("put");
  }

  /** Returns a fixed-rate load that runs on this test's fake clock. */
  private Load load(int rate, int seconds, Load.Target target) {
    LoadOptions options = new LoadOptions();
    options.rate = rate;
    options.outstanding = 2;
    options.warm = Duration.ZERO;
    options.time = Duration.ofSeconds(seconds);
    return new Load(options, () -> Kind.PUT, List.of(target), now) {
      @Override
      long nanos() {
        return now;
      }

      @Override
      void awaitUntil(long deadline) {
        now = Math.max(now, deadline);
      }
    };
  }
}
