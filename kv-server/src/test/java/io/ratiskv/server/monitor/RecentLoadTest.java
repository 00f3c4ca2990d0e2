package io.ratiskv.server.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.service.client.RequestMetrics.Times;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentLoadTest {
  private long now = Long.MAX_VALUE - 5;
  private long operations = 100;
  private Times writes = new Times(10, 1);
  private boolean hasCaughtUp = true;

  private RecentLoad load = start();

  private RecentLoad start() {
    return new RecentLoad(() -> operations, () -> writes, () -> hasCaughtUp, () -> now);
  }

  private void after(Duration time, long executed, Times times) {
    now += time.toNanos();
    operations = executed;
    writes = times;
    load.measure();
  }

  @Test
  void eachPeriodRecordsWriteThroughputAndMeanLatency() {
    after(Duration.ofSeconds(1), 200, new Times(15, 2));
    assertThat(load.periods()).isEmpty();
    after(Duration.ofSeconds(1), 300, new Times(20, 1.02));
    after(Duration.ofSeconds(4), 300, writes);
    after(Duration.ofSeconds(2), 50, writes);
    assertThat(load.periods())
        .containsExactly(
            new RecentLoad.Period(100, 2000),
            new RecentLoad.Period(0, 0),
            new RecentLoad.Period(0, 0));
  }

  @Test
  void theReplayOfTheLogAfterAStartIsNotCountedAsWrites() {
    hasCaughtUp = false;
    load = start();
    after(Duration.ofSeconds(2), 50_000, writes);
    hasCaughtUp = true;
    after(Duration.ofSeconds(2), 90_000, writes);
    after(Duration.ofSeconds(2), 90_020, writes);

    assertThat(load.periods()).extracting(RecentLoad.Period::writes).containsExactly(0L, 0L, 10L);
  }

  @Test
  void thePeriodsOfTheLastFiveMinutesAreKept() {
    for (int i = 1; i <= 200; i++) {
      after(Duration.ofSeconds(2), operations + 2L * i, writes);
    }
    assertThat(load.periods()).hasSize(150);
    assertThat(load.periods().get(0).writes()).isEqualTo(51);
  }
}
