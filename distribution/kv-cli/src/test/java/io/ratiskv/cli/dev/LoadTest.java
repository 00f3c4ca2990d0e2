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

  /** For calls at a fixed rate. Goes on only where somebody waits, or where a test says so. */
  private long now = 5;

  private int calls;

  @Test
  void inAClosedLoopEachAnswerMakesRoomForOneCall() throws InterruptedException {
    Queue<CompletableFuture<Boolean>> calls = new ArrayDeque<>();
    Load load =
        start(
            3,
            kind -> {
              CompletableFuture<Boolean> answer = new CompletableFuture<>();
              calls.add(answer);
              return answer;
            });
    assertThat(calls).hasSize(3);
    calls.remove().complete(true);
    assertThat(calls).hasSize(3);
    assertThat(load.result.outstanding.get()).isEqualTo(3);
    load.stop(Duration.ofMillis(1));
    calls.forEach(answer -> answer.complete(true));
    load.stop(Duration.ofSeconds(30));
    assertThat(load.result.succeeded.sum()).isEqualTo(4);
    assertThat(load.result.outstanding.get()).isZero();
  }

  /** A call for each frame of a stack would overflow it. */
  @Test
  void aClosedLoopWithImmediateAnswersDoesNotOverflowTheStack() throws InterruptedException {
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
  void aClosedLoopCountsFailuresAndGoesOn() throws InterruptedException {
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

  /** Of 1000 calls, the 501st takes a second: those that were due meanwhile have waited too. */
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
    // Half of them: a client that waits for the stall to end would have one slow call in 1001.
    assertThat(latencies.getCountBetweenValues(MILLI, 2 * SECOND)).isBetween(998L, 1001L);
    assertThat(latencies.getValueAtPercentile(75)).isBetween(480 * MILLI, 520 * MILLI);
    assertThat(latencies.getMaxValue()).isBetween(995 * MILLI, 1005 * MILLI);
  }

  /** 100 calls are due in a second, and a call takes 20 ms: half of them are answered within it. */
  @Test
  void theThroughputOfASlowStoreIsWhatItAnsweredInTime() throws InterruptedException {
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

  /** Two places, and no answer ever: 98 of 100 calls can't be made. */
  @Test
  void callsThatWereDueButNeverMadeAreCounted() throws InterruptedException {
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

  /** At a fixed rate, with the time of this test. */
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
