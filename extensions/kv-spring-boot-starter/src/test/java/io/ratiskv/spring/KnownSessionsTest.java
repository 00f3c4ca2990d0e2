package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.spring.KnownSessions.Event;
import java.util.Set;
import org.junit.jupiter.api.Test;

class KnownSessionsTest {
  private static final Event LOGOUT = new Event("anna", true);
  private static final Event LOGIN = new Event("bert", false);

  private final KnownSessions known = new KnownSessions();

  @Test
  void theFirstComparisonHidesNoEventOfTheWatch() {
    assertThat(known.compare(Set.of("bert"))).isEmpty();
    assertThat(known.record(LOGIN)).isTrue();
    assertThat(known.record(LOGOUT)).isTrue();
  }

  @Test
  void aMissedEventIsReturnedUntilItIsPublished() {
    assertThat(known.compare(Set.of("anna"))).isEmpty();
    assertThat(known.compare(Set.of("bert"))).containsExactly(LOGOUT, LOGIN);
    known.recovered(LOGOUT);
    assertThat(known.compare(Set.of("bert"))).containsExactly(LOGIN);
  }

  @Test
  void theWatchDoesNotRepeatARecoveredEvent() {
    assertThat(known.compare(Set.of("anna"))).isEmpty();
    known.compare(Set.of("bert")).forEach(known::recovered);
    assertThat(known.record(LOGOUT)).isFalse();
    assertThat(known.record(LOGIN)).isFalse();
    assertThat(known.record(new Event("bert", true))).isTrue();
  }
}
