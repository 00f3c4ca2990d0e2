package io.ratiskv.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.BindException;
import java.net.InetAddress;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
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

  @Test
  void aPortWithAListenerIsNotFreeUnderTheRuleOfMacOs() {
    assertThat(FreePorts.isFree(15_002, macListeningOn(InetAddress.getLoopbackAddress())))
        .isFalse();
    assertThat(FreePorts.isFree(15_002, macListeningOn(null))).isFalse();
    assertThat(FreePorts.isFree(15_003, macListeningOn(null))).isTrue();
  }

  /** On macOS, a bind conflicts only with a listener on the very same address. */
  private static FreePorts.Probe macListeningOn(@Nullable InetAddress taken) {
    return (port, address) -> {
      if (port == 15_002 && Objects.equals(address, taken)) {
        throw new BindException("Address already in use");
      }
    };
  }
}
