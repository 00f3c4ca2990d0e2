package io.ratiskv.server.bootstrap;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.protocol.v1.ServerStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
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

  @Test
  void aSnapshotThatIsSentAgainAndAgainIsNoProgress() {
    ServerStatus.Builder member = ServerStatus.newBuilder();
    CatchUpTimeout timeout = new CatchUpTimeout(Duration.ofNanos(10), member.build(), 0);
    List<Boolean> advances = new ArrayList<>();

    for (int transfer = 1; transfer <= 5; transfer++) {
      for (String step : List.of("receiving", "importing")) {
        for (int bytes = 1; bytes <= 2; bytes++) {
          member.setStep(step).setStepDoneBytes(bytes);
          advances.add(timeout.restartIfAdvanced(member.build(), transfer * 100L));
        }
      }
      member.clearStep().clearStepDoneBytes().setAppliedIndex(transfer);
      advances.add(timeout.restartIfAdvanced(member.build(), transfer * 100L));
    }

    assertThat(advances.subList(0, 20)).containsOnly(true);
    assertThat(advances.subList(20, 25)).containsOnly(false);
    assertThat(timeout.hasExpired(500)).isTrue();
  }
}
