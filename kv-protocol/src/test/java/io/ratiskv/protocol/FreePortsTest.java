package io.ratiskv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class FreePortsTest {
  @Test
  void theSystemGivesNoneOfThemToAConnectionWhileItsServerIsDown() throws IOException {
    try (ServerSocket chosen = new ServerSocket(0)) {
      assertThat(FreePorts.next(50)).allMatch(port -> port < chosen.getLocalPort());
    }
  }
}
