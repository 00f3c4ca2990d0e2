package io.ratiskv.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.protocol.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The status of {@code silent} never arrives, and that of {@code down} fails at once. */
class EndpointOrderTest {
  private static final Duration SHORT = Duration.ofMillis(200);
  private static final Duration LONG = Duration.ofMinutes(1);

  private final String down = "127.0.0.1:" + FreePorts.next();
  private final String other = "127.0.0.1:" + FreePorts.next();
  private final List<String> called = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private ServerSocket listener;
  private String silent;

  @BeforeEach
  void listen() throws IOException {
    listener = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
    silent = "127.0.0.1:" + listener.getLocalPort();
  }

  @AfterEach
  void close() throws IOException {
    listener.close();
  }

  @Test
  void aServerThatIsDownIsPassedOverWithItsReason() {
    call(new EndpointOrder(List.of(down, other), LONG, null, LONG), Set.of(other));

    assertThat(called).containsExactly(other);
    assertThat(notes).singleElement().asString().endsWith("; trying " + other);
  }

  @Test
  void aHungServerDoesNotTakeTheTimeoutOfTheCall() {
    call(new EndpointOrder(List.of(silent, other), LONG, null, SHORT), Set.of(silent, other));

    assertThat(called).containsExactly(other);
    assertThat(notes).singleElement().asString().contains(silent);
  }

  @Test
  void aVerySlowServerIsStillUsedIfNoOtherServesTheCall() {
    call(new EndpointOrder(List.of(silent, down), LONG, null, SHORT), Set.of(silent));

    assertThat(called).last().isEqualTo(silent);
  }

  @Test
  void aShortTimeoutAlsoLimitsThePatience() {
    call(new EndpointOrder(List.of(silent, other), SHORT, null, Duration.ofDays(1)), Set.of(other));

    assertThat(called).containsExactly(other);
  }

  @Test
  void theCallFailsOnceEachServerHasFailedIt() {
    EndpointOrder order = new EndpointOrder(List.of(silent, down), LONG, null, SHORT);

    assertThatThrownBy(() -> call(order, Set.of())).isInstanceOf(KvException.class);
    assertThat(called).containsExactlyInAnyOrder(silent, down);
  }

  private void call(EndpointOrder order, Set<String> serving) {
    try (KvAdmin admin = KvAdmin.withTimeout(LONG)) {
      var unused =
          order.call(
              endpoint -> {
                called.add(endpoint);
                return serving.contains(endpoint) ? endpoint : admin.status(down);
              },
              notes::add);
    }
  }
}
