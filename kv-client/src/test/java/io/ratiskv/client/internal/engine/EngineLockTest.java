package io.ratiskv.client.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.internal.CriticalThreads;
import io.ratiskv.testing.ThreadKind;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class EngineLockTest {
  private final EngineLock lock = new EngineLock();

  @Test
  void aTimerThreadPassesAQueuedVirtualThreadThatHasNoCarrier() throws InterruptedException {
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger busy = new AtomicInteger();
    try (ThreadKind.Threads virtual = ThreadKind.VIRTUAL.open(1)) {
      lock.lock();
      Thread first = Thread.startVirtualThread(this::pass);
      await().until(() -> first.getState() == Thread.State.WAITING);
      virtual.execute(() -> {
        busy.incrementAndGet();
        while (!isOver.get()) {
          Thread.onSpinWait();
        }
      });
      await().until(() -> busy.get() == 1);
      Thread timer = Thread.ofPlatform().daemon().start(CriticalThreads.marking(this::pass));
      await().until(() -> lock.hasQueuedThread(timer));

      lock.unlock();

      assertThat(timer.join(Duration.ofSeconds(10))).isTrue();
    } finally {
      isOver.set(true);
    }
  }

  private void pass() {
    lock.lock();
    lock.unlock();
  }
}
