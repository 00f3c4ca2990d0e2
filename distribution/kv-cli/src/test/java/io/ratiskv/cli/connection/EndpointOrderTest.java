package io.ratiskv.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.protocol.FreePorts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The endpoints are a, b and c. */
class EndpointOrderTest {
  private final List<String> called = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  @Test
  void aHungServerDoesNotTakeTheTimeoutOfTheCall() {
    call(Set.of("b", "c"), Set.of("b", "c"));

    assertThat(called).containsExactly("b");
    assertThat(notes).singleElement().asString().endsWith("; trying b");
  }

  @Test
  void aServerThatRespondsButCannotServeTheCallIsPassedOver() {
    call(Set.of("a", "b", "c"), Set.of("b", "c"));

    assertThat(called).containsExactly("a", "b");
  }

  @Test
  void aVerySlowServerIsStillUsedIfNoOtherServesTheCall() {
    call(Set.of("b"), Set.of("a"));

    assertThat(called).containsExactly("b", "a");
  }

  @Test
  void theCallFailsOnceEachServerHasFailedIt() {
    assertThatThrownBy(() -> call(Set.of(), Set.of())).isInstanceOf(KvException.class);

    assertThat(called).containsExactly("a", "b", "c");
  }

  private void call(Set<String> responding, Set<String> serving) {
    var unused =
        new EndpointOrder(List.of("a", "b", "c"), endpoint -> failUnless(responding, endpoint))
            .call(
                endpoint -> {
                  called.add(endpoint);
                  failUnless(serving, endpoint);
                  return endpoint;
                },
                notes::add);
  }

  private static void failUnless(Set<String> working, String endpoint) {
    if (!working.contains(endpoint)) {
      try (KvAdmin admin = KvAdmin.withTimeout(Duration.ofMinutes(1))) {
        var unused = admin.status("127.0.0.1:" + FreePorts.next());
      }
    }
  }
}
