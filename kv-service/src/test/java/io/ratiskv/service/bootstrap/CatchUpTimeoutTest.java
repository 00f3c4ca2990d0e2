package io.ratiskv.service.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerStatus;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CatchUpTimeoutTest {
  @Test
  void theTimeoutCountsOnlyTheTimeWithoutProgress() {
    ServerStatus.Builder member = ServerStatus.newBuilder();
    CatchUpTimeout timeout = new CatchUpTimeout(Duration.ofNanos(10), member.build(), 0);

    assertThat(timeout.restartIfAdvanced(member.setStepDoneBytes(1).build(), 100)).isTrue();
    assertThat(timeout.restartIfAdvanced(member.setLastIndex(1).build(), 200)).isTrue();
    assertThat(timeout.restartIfAdvanced(member.setAppliedIndex(1).build(), 300)).isTrue();
    assertThat(timeout.restartIfAdvanced(member.setUptimeMillis(1).build(), 310)).isFalse();

    assertThat(timeout.hasExpired(310)).isFalse();
    assertThat(timeout.hasExpired(311)).isTrue();
  }
}
