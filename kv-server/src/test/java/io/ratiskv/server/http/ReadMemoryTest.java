package io.ratiskv.server.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class ReadMemoryTest {
  @Test
  void aReadThatFindsNoMemoryFailsAndAFailedReadReleasesItsOwn() {
    ReadMemory memory = new ReadMemory(1 << 20, 4 << 20, Duration.ZERO);
    AtomicBoolean hasRun = new AtomicBoolean();
    Runnable small = () -> memory.run(() -> hasRun.set(true));

    assertThatThrownBy(() -> memory.run(small))
        .isInstanceOfSatisfying(HttpError.class, e -> assertThat(e.answer.status()).isEqualTo(503));
    assertThat(hasRun).isFalse();

    small.run();
    assertThat(hasRun).isTrue();
  }
}
