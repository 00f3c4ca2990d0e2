package io.ratiskv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FreePortsTest {
  /** Where the ports of connections begin by default on Linux. Other systems begin higher. */
  private static final int FIRST_EPHEMERAL_PORT = 32_768;

  @Test
  void thePortsDifferAndAreBelowThoseThatSystemsGiveToConnectionsByDefault() {
    assertThat(FreePorts.next(50))
        .doesNotHaveDuplicates()
        .allMatch(port -> port < FIRST_EPHEMERAL_PORT);
  }
}
