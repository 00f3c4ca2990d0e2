package io.ratiskv.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Tests when a function runs again after its read view was lost. */
class ReadViewRunnerTest {
  @AutoClose private final FakeCluster cluster = new FakeCluster(1);

  @AutoClose
  private final KvClient kv =
      KvClient.builder().endpoints(cluster.endpoints()).timeout(Duration.ofMinutes(1)).build();

  /** Runs a function that makes a call and then loses its first view. Returns how often it ran. */
  private int runsAfter(Runnable call) {
    int[] runs = {0};
    kv.read(view -> {
      call.run();
      if (++runs[0] == 1) {
        cluster.state().loseViews();
      }
      return view.count(KeyRange.all());
    });
    return runs[0];
  }

  @Test
  void aFunctionThatHasWrittenIsNotRunAgainAndItsOutcomeIsUnknown() {
    KvMap<String, Long> totals = KvMap.of(kv, "totals/", Codec.strings(), Codec.longs());
    List<Runnable> increments =
        List.of(
            () -> kv.async().increment("totals/a", 1).join(),
            () -> totals.merge("a", 1L, Long::sum),
            () -> kv.read(inner -> kv.increment("totals/a", 1)),
            () ->
                kv.transact(tx -> {
                  tx.increment("totals/a", 1);
                  return null;
                }));
    for (Runnable increment : increments) {
      totals.clear();
      var failure = catchThrowableOfType(UnavailableException.class, () -> runsAfter(increment));
      assertThat(totals.get("a")).isOne();
      assertThat(failure).hasMessageContainingAll("has written", "UNKNOWN");
      assertThat(kv.resolve(failure.requestId().orElseThrow())).isInstanceOf(Resolution.Lost.class);
    }
  }

  @Test
  void aFunctionThatHasOnlyReadOrUsedALeaseRunsAgain() {
    assertThat(runsAfter(() -> kv.commit(new Transaction().get("a")))).isEqualTo(2);
    assertThat(runsAfter(() -> kv.lease(Duration.ofMinutes(1)).close())).isEqualTo(2);
  }

  @Test
  void aNestedFunctionRunsAgainAlthoughTheOuterOneHasWritten() {
    int runs =
        kv.read(outer -> {
          kv.put("a", "");
          return runsAfter(() -> {});
        });
    assertThat(runs).isEqualTo(2);
  }
}
