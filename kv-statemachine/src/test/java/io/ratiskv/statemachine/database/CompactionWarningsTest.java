package io.ratiskv.statemachine.database;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CompactionWarningsTest {
  private final List<String> log = new ArrayList<>();
  private final CompactionWarnings warnings = new CompactionWarnings(log::add);

  @Test
  void aLastingFailureIsLoggedEveryFiveMinutesWithItsReasonAndTheRemedy() {
    for (int i = 0; i <= CompactionWarnings.QUIET_CHECKS; i++) {
      warnings.checked();
      warnings.failed("No space left");
    }

    assertThat(log).hasSize(2).last().asString().contains("No space left", "delete keys");
  }

  @Test
  void compactionsThatEndEarlyAreLoggedOnlyIfNoneSucceedsBetweenThem() {
    for (int i = 0; i < CompactionWarnings.MAX_ATTEMPTS; i++) {
      warnings.endedEarly("a conflict");
      warnings.succeeded();
    }
    for (int i = 0; i < CompactionWarnings.MAX_ATTEMPTS; i++) {
      warnings.endedEarly("a lasting fault");
    }

    assertThat(log).singleElement().asString().contains("a lasting fault");
  }
}
