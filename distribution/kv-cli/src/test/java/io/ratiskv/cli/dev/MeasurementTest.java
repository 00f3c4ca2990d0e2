package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.dev.Workload.Kind;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class MeasurementTest {
  private final Measurement tally = new Measurement(100, 200);

  @Test
  void latenciesCoverCallsThatWereDueInTheMeasurementWindow() {
    tally.end(Kind.GET, 99, 150, null);
    tally.end(Kind.GET, 100, 150, null);
    tally.end(Kind.GET, 199, 5000, null);
    tally.end(Kind.GET, 200, 201, null);
    assertThat(tally.calls().get("get").latencies().getTotalCount()).isEqualTo(2);
    assertThat(tally.calls().get("get").latencies().getMaxValue()).isBetween(4801L, 4803L);
    assertThat(tally.succeeded.sum()).isEqualTo(4);
  }

  /** Otherwise a store that falls behind but eventually responds would seem to sustain any rate. */
  @Test
  void throughputCountsCallsThatCompletedInTheMeasurementWindow() {
    tally.end(Kind.GET, 50, 99, null);
    tally.end(Kind.GET, 50, 100, null);
    tally.end(Kind.GET, 50, 101, null);
    tally.end(Kind.GET, 150, 199, null);
    tally.end(Kind.GET, 150, 200, null);
    tally.end(Kind.GET, 150, 160, new IllegalArgumentException());
    assertThat(tally.calls()).containsOnlyKeys("get", "all");
    assertThat(tally.calls().get("get").done().sum()).isEqualTo(3);
    assertThat(tally.calls().get("all").done().sum()).isEqualTo(3);
    assertThat(tally.calls().get("get").latencies().getTotalCount()).isEqualTo(2);
  }

  @Test
  void scheduleLagCoversCallsThatWereDueInTheMeasurementWindow() {
    tally.late(99, 5000);
    tally.late(100, 100);
    tally.late(199, 500);
    assertThat(tally.lateness.getTotalCount()).isEqualTo(2);
    assertThat(tally.lateness.getMaxValue()).isEqualTo(301);
  }

  @Test
  void failuresAreCountedByTheirCause() {
    tally.end(Kind.PUT, 150, 160, new CompletionException(new IllegalArgumentException()));
    tally.end(Kind.PUT, 150, 160, new IllegalArgumentException());
    tally.end(Kind.PUT, 99, 160, new IllegalArgumentException());
    assertThat(tally.failures).hasToString("{IllegalArgument=2}");
    assertThat(tally.failed.sum()).isEqualTo(3);
    assertThat(tally.calls()).containsOnlyKeys("all");
  }

  @Test
  void theTableHasARowForEachKindOfCall() {
    assertThat(result(3, 2).lines())
        .containsExactly(
            "CALL             DONE    A SECOND     P50 ms     P90 ms     P99 ms   P99.9 ms     MAX"
                + " ms",
            "put                90          45      1.000      1.000      1.000      1.000     "
                + " 1.000",
            "get                 2           1      3.002      3.002      3.002      3.002     "
                + " 3.002",
            "all                92          46      1.000      1.000      1.000      3.002     "
                + " 3.002",
            "",
            "schedule lag: p50 0.001 ms, p99 4.002 ms, max 4.002 ms",
            "failed: 7 Overloaded, 3 without a response, 2 scheduled but never sent: the rate is"
                + " too high, so latencies are understated",
            "CPU time: client 1.0 s, servers 3.0 s, in 2 s on "
                + Runtime.getRuntime().availableProcessors()
                + " cores; 23 calls per CPU second");
  }

  @Test
  void theJsonResultHasTheSameFiguresAsTheTable() {
    assertThat(result(0, 0).json(Map.of("what", "a \"b\"\n")))
        .isEqualTo(
            "{\"what\":\"a \\\"b\\\"\\n\",\"seconds\":2.000,\"calls\":{"
                + "\"put\":{\"done\":90,\"perSecond\":45.000,\"due\":100,\"p50\":1000.447,"
                + "\"p90\":1000.447,\"p99\":1000.447,\"p99.9\":1000.447,\"max\":1000.447},"
                + "\"get\":{\"done\":2,\"perSecond\":1.000,\"due\":1,\"p50\":3002.367,"
                + "\"p90\":3002.367,\"p99\":3002.367,\"p99.9\":3002.367,\"max\":3002.367},"
                + "\"all\":{\"done\":92,\"perSecond\":46.000,\"due\":101,\"p50\":1000.447,"
                + "\"p90\":1000.447,\"p99\":1000.447,\"p99.9\":3002.367,\"max\":3002.367}},"
                + "\"lateness\":{\"p50\":1.000,\"p99\":4001.791,\"max\":4001.791},"
                + "\"failures\":{\"Overloaded\":7},\"unanswered\":0,\"neverMade\":0,"
                + "\"clientProcessorSeconds\":1.000,\"serverProcessorSeconds\":3.000}");
  }

  private static final class OverloadedException extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  private static Measurement result(long unanswered, long neverMade) {
    Measurement result = new Measurement(0, 2_000_000_000);
    for (int i = 0; i < 100; i++) {
      // The last ten calls complete after the window, so they do not count for throughput.
      long due = i < 90 ? i : result.until - 1;
      result.end(Kind.PUT, due, due + 1_000_000, null);
      result.late(due, due + (i < 89 ? 1_000 : 4_000_000));
    }
    result.end(Kind.GET, 0, 3_000_500, null);
    result.end(Kind.GET, -5, 5, null);
    for (int i = 0; i < 7; i++) {
      result.end(Kind.GET, 0, 5, new OverloadedException());
    }
    result.outstanding.set(unanswered);
    result.neverMade = neverMade;
    result.clientSeconds = 1;
    result.serverSeconds = 3;
    return result;
  }
}
