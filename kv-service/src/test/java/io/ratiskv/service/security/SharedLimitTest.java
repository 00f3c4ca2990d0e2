package io.ratiskv.service.security;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedLimitTest {
  private static Principal client(String name) {
    return new Principal(Role.CLIENT, name);
  }

  private static int acquireAll(SharedLimit places, String name) {
    int count = 0;
    while (places.tryAcquire(client(name), 1)) {
      count++;
    }
    return count;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 17, 10_000})
  void aSinglePrincipalGetsExactlyTheLimit(int limit) {
    SharedLimit places = new SharedLimit(limit, 100);
    assertThat(acquireAll(places, "only")).isEqualTo(limit);

    places.release(client("only"), 1);

    assertThat(acquireAll(places, "only")).isEqualTo(1);
  }

  @Test
  void aPrincipalThatHasReachedTheLimitLeavesEachOtherASixteenthUntilTheReserveIsUsedUp() {
    SharedLimit places = new SharedLimit(64, 48);
    assertThat(acquireAll(places, "busy")).isEqualTo(64);
    for (int i = 0; i < 12; i++) {
      assertThat(acquireAll(places, "tenant" + i)).isEqualTo(4);
    }
    assertThat(acquireAll(places, "late")).isZero();

    places.release(client("busy"), 1);

    assertThat(acquireAll(places, "busy")).isZero();
    assertThat(acquireAll(places, "late")).isEqualTo(1);
    assertThat(places.used()).isEqualTo(112);
  }

  @Test
  void aPrincipalCanUseTheReserveAgainOnceItHasReleasedALargeAmount() {
    SharedLimit bytes = new SharedLimit(1600, 800);
    assertThat(bytes.tryAcquire(client("busy"), 1700)).isTrue();
    assertThat(bytes.tryAcquire(client("other"), 500)).isTrue();
    assertThat(bytes.tryAcquire(client("other"), 1)).isFalse();

    bytes.release(client("other"), 500);

    assertThat(bytes.tryAcquire(client("other"), 500)).isTrue();
  }
}
