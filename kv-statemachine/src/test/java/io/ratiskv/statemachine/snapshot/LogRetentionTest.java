package io.ratiskv.statemachine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogRetentionTest {
  private final LogRetention retention = new LogRetention();

  @Test
  void theLogIsRetainedUntilTheFollowerHasCaughtUp() {
    AtomicLong needed = new AtomicLong(100);
    retention.hold("n2", needed::get, () -> true);

    assertThat(retention.limit(200)).isEqualTo(99);
    needed.set(400);
    assertThat(retention.limit(300)).isEqualTo(300);
  }

  @Test
  void aFollowerThatNeverCatchesUpDelaysABoundedNumberOfCompactions() {
    retention.hold("n2", () -> 100, () -> true);

    for (int i = 0; i < LogRetention.MAX_DELAYED_COMPACTIONS; i++) {
      assertThat(retention.limit(200)).isEqualTo(99);
    }
    assertThat(retention.limit(200)).isEqualTo(200);
  }

  @Test
  void theRetainedLogIsScarceOnlyForALiveFollowerThatNeedsOverHalfOfItAndCanStillCatchUp() {
    retention.hold("n2", () -> 100, () -> true);
    retention.hold("n3", () -> Long.MAX_VALUE, () -> true);
    Set<String> all = Set.of("n1", "n2", "n3");

    assertThat(retention.isHalfUsed(all, 600, 1_000)).isFalse();
    assertThat(retention.isHalfUsed(all, 601, 1_000)).isTrue();
    assertThat(retention.isHalfUsed(Set.of("n1", "n3"), 601, 1_000)).isFalse();
    assertThat(retention.isHalfUsed(all, 1_101, 1_000)).isFalse();
    assertThat(retention.isHalfUsed(all, 601, Long.MAX_VALUE)).isFalse();
  }
}
