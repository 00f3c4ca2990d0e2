package io.ratiskv.service.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.Role;
import org.junit.jupiter.api.Test;

class StreamPlacesTest {
  private final StreamPlaces places = new StreamPlaces();

  private void assertGetsExactly(int count, String name) {
    Principal caller = new Principal(Role.CLIENT, name);
    for (int i = 0; i < count; i++) {
      places.acquire(caller);
    }
    assertThatThrownBy(() -> places.acquire(caller)).isInstanceOf(HttpError.class);
  }

  @Test
  void aPrincipalThatHasTakenAllSharedPlacesLeavesOthersAFewUpToTheTotalLimit() {
    assertGetsExactly(64, "busy");
    for (int i = 0; i < 12; i++) {
      assertGetsExactly(4, "tenant" + i);
    }
    assertGetsExactly(0, "late");

    places.release(new Principal(Role.CLIENT, "busy"));

    assertGetsExactly(0, "busy");
    assertGetsExactly(1, "late");
    assertThat(places.size()).isEqualTo(StreamPlaces.MAX);
  }
}
