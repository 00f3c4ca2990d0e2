package io.ratiskv.cli.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvException;
import io.ratiskv.client.UnavailableException;
import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.FreePorts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Test;

/** The endpoints are a, b and c. */
class EndpointOrderTest {
  private final KvException down = failure(Duration.ofMinutes(1));
  private final KvException slow = failure(Duration.ofNanos(1));
  private final List<String> called = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  private boolean callWaitsLonger = true;
  private Map<String, Long> applied = Map.of();
  private Set<String> ready = Set.of();

  @Test
  void theServerThatHasAppliedTheMostGetsTheCallEvenIfAnotherIsStillReady() {
    applied = Map.of("a", 1L, "b", 11L, "c", 11L);
    ready = Set.of("a");

    call(Map.of(), Set.of("a", "b", "c"));

    assertThat(called).containsExactly("b");
  }

  @Test
  void aServerThatWasLeftBehindDoesNotReplaceOneThatFails() {
    applied = Map.of("a", 1L, "b", 11L);

    assertThatThrownBy(() -> call(Map.of("c", down), Set.of("a")))
        .isInstanceOf(UnavailableException.class);

    assertThat(called).containsExactly("b");
    assertThat(notes).last().asString().contains("only 1 of 11", "--endpoints a");
  }

  @Test
  void aReadyServerThatLagsReplacesOneThatFails() {
    applied = Map.of("a", 9L, "b", 11L, "c", 10L);
    ready = Set.of("a", "b", "c");

    call(Map.of(), Set.of("a", "c"));

    assertThat(called).containsExactly("b", "c");
  }

  @Test
  void aHungServerDoesNotTakeTheTimeoutOfTheCall() {
    call(Map.of("a", slow), Set.of("b", "c"));

    assertThat(called).containsExactly("b");
    assertThat(notes).singleElement().asString().endsWith("; trying b");
  }

  @Test
  void aServerThatRespondsButCannotServeTheCallIsPassedOver() {
    call(Map.of(), Set.of("b", "c"));

    assertThat(called).containsExactly("a", "b");
  }

  @Test
  void aVerySlowServerIsStillUsedIfNoOtherServesTheCall() {
    call(Map.of("a", slow, "c", down), Set.of("a"));

    assertThat(called).containsExactly("b", "a");
  }

  @Test
  void theCallFailsOnceEachServerHasFailedIt() {
    assertThatThrownBy(() -> call(Map.of(), Set.of())).isInstanceOf(UnavailableException.class);

    assertThat(called).containsExactly("a", "b", "c");
  }

  @Test
  void ifAllServersHangOnlyOneTakesTheTimeoutOfTheCall() {
    assertThatThrownBy(() -> call(Map.of("a", down, "b", slow, "c", slow), Set.of()))
        .isInstanceOf(UnavailableException.class);

    assertThat(called).containsExactly("b");
  }

  @Test
  void aServerGetsNoSecondWaitIfItsProbeHadTheWholeTimeout() {
    callWaitsLonger = false;

    assertThatThrownBy(() -> call(Map.of("a", slow, "b", slow, "c", slow), Set.of()))
        .isInstanceOf(DeadlineExceededException.class);

    assertThat(called).isEmpty();
  }

  /** No probe ends until all have begun. */
  private void call(Map<String, KvException> failedProbes, Set<String> serving) {
    Phaser probes = new Phaser(3);
    var order =
        new EndpointOrder(
            List.of("a", "b", "c"),
            endpoint -> {
              probes.arriveAndAwaitAdvance();
              if (failedProbes.containsKey(endpoint)) {
                throw failedProbes.get(endpoint);
              }
              return new EndpointOrder.State(
                  new ClusterIdentity("kv", 1),
                  applied.getOrDefault(endpoint, 0L),
                  ready.contains(endpoint));
            },
            (endpoint, cluster) -> {},
            callWaitsLonger);
    var _ =
        order.call(
            endpoint -> {
              called.add(endpoint);
              if (!serving.contains(endpoint)) {
                throw down;
              }
              return endpoint;
            },
            notes::add);
  }

  /** Returns the failure of a call to a closed port. */
  private static KvException failure(Duration timeout) {
    try (KvAdmin admin = KvAdmin.withTimeout(timeout)) {
      throw new AssertionError(admin.status("127.0.0.1:" + FreePorts.next()));
    } catch (KvException e) {
      return e;
    }
  }
}
