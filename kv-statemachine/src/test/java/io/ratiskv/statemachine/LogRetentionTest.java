package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogRetentionTest {
  private final LogRetention retention = new LogRetention();

  @Test
  void theLogIsRetainedUntilTheFollowerHasCaughtUp() {
    AtomicLong needed = new AtomicLong(100);
    retention.hold("n2", needed::get);

    assertThat(retention.limit(200)).isEqualTo(99);
    needed.set(400);
    assertThat(retention.limit(300)).isEqualTo(300);
  }

  @Test
  void aFollowerThatNeverCatchesUpDelaysABoundedNumberOfCompactions() {
    retention.hold("n2", () -> 100);

    for (int i = 0; i < LogRetention.MAX_DELAYED_COMPACTIONS; i++) {
      assertThat(retention.limit(200)).isEqualTo(99);
    }
    assertThat(retention.limit(200)).isEqualTo(200);
  }
}
