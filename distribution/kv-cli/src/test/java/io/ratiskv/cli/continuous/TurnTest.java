package io.ratiskv.cli.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class TurnTest {
  @Test
  void aTurnOutlastsALargeReplyOnASlowLinkButNotAServersPause() {
    Turn turn = new Turn();
    turn.replied(1 << 20, Duration.ofSeconds(3));
    assertThat(turn.limit()).isGreaterThan(Duration.ofSeconds(3));

    turn.replied(100, Duration.ofSeconds(20));
    assertThat(turn.limit()).isLessThan(Duration.ofSeconds(1));
  }
}
