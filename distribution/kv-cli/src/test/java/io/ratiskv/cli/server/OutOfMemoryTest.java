package io.ratiskv.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.testing.Slow;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Slow
class OutOfMemoryTest {
  private final List<Fatal.Reason> reasons = new ArrayList<>();
  private final ProcessHalter.MemoryWatch watch =
      new ProcessHalter.MemoryWatch((reason, message, cause) -> reasons.add(reason));

  private void log(Throwable failure) {
    Logger logger = (Logger) LoggerFactory.getLogger("ratis");
    watch.decide(null, logger, Level.WARN, "a thread has ended", null, failure);
  }

  @Test
  void aServerHaltsWhenALibraryLogsAnOutOfMemoryError() {
    log(new IllegalStateException("another fault"));
    assertThat(reasons).isEmpty();
    log(new IllegalStateException(new OutOfMemoryError("Java heap space")));
    assertThat(reasons).containsExactly(Fatal.Reason.OUT_OF_MEMORY);
  }
}
