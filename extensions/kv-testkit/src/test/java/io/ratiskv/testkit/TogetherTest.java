package io.ratiskv.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class TogetherTest {
  private static final Duration LONG = Duration.ofSeconds(30);

  private final CountDownLatch never = new CountDownLatch(1);
  private final CountDownLatch interrupted = new CountDownLatch(1);

  private static void run(boolean depend, Duration timeout, String message, Runnable... tasks) {
    Together.run(List.of(tasks), depend, timeout, message);
  }

  @Test
  void aTaskThatWaitsForAFailedOneIsInterrupted() {
    assertThatThrownBy(() -> run(true, LONG, "not started", this::waitForever, TogetherTest::fail))
        .hasMessage("not started")
        .hasRootCauseMessage("a port is taken");
    assertThat(interrupted.getCount()).isZero();
  }

  @Test
  void anIndependentTaskContinuesWhenAnotherFails() {
    CountDownLatch failed = new CountDownLatch(1);
    boolean[] done = new boolean[1];
    Runnable fails =
        () -> {
          failed.countDown();
          fail();
        };
    Runnable continues =
        () -> {
          waitFor(failed);
          done[0] = true;
        };
    assertThatThrownBy(() -> run(false, LONG, "not ended", fails, continues))
        .hasRootCauseMessage("a port is taken");
    assertThat(done).containsExactly(true);
  }

  @Test
  void tasksAreInterruptedAtTheTimeout() {
    assertThatThrownBy(() -> run(true, Duration.ofMillis(10), "not started", this::waitForever))
        .hasMessage("not started in PT0.01S");
    waitFor(interrupted);
  }

  private static void fail() {
    throw new IllegalStateException("a port is taken");
  }

  private void waitForever() {
    try {
      never.await();
    } catch (InterruptedException e) {
      interrupted.countDown();
    }
  }

  private static void waitFor(CountDownLatch latch) {
    try {
      latch.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
