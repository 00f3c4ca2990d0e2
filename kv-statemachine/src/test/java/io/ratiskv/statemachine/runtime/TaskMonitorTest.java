package io.ratiskv.statemachine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TaskMonitorTest {
  private final BlockingQueue<Fatal.Reason> halts = new LinkedBlockingQueue<>();
  private final TaskMonitor monitor =
      TaskMonitor.start((reason, message, cause) -> halts.add(reason));
  private final TaskThread thread = new TaskThread("tested");

  @AfterEach
  void close() {
    thread.shutdownNow();
    monitor.close();
  }

  @Test
  void anErrorInAnyKindOfTaskHaltsTheServer() throws InterruptedException {
    DaemonThreads.pool("pooled", 1)
        .execute(() -> {
          throw new StackOverflowError();
        });
    assertThat(halts.take()).isEqualTo(Fatal.Reason.SERVICE_FAILED);

    thread.execute(() -> {
      throw new CompletionException(new NoClassDefFoundError());
    });
    assertThat(halts.take()).isEqualTo(Fatal.Reason.SERVICE_FAILED);

    thread.every(
        Duration.ofMillis(1),
        () -> {
          thread.shutdown();
          throw new OutOfMemoryError("simulated");
        });
    assertThat(halts.take()).isEqualTo(Fatal.Reason.OUT_OF_MEMORY);
  }

  @Test
  void anErrorHaltsTheServerEvenIfNobodyReadsTheResultOfItsTask() {
    assertThat(TaskMonitor.supplyAsync(() -> Integer.valueOf("no number"), Runnable::run))
        .isCompletedExceptionally();
    assertThat(halts).isEmpty();

    Runnable failing =
        () -> {
          throw new OutOfMemoryError("simulated");
        };
    assertThat(TaskMonitor.runAsync(failing, Runnable::run)).isCompletedExceptionally();
    assertThat(halts).containsExactly(Fatal.Reason.OUT_OF_MEMORY);
  }

  @Test
  void aHaltIsRepeatedIfItRunsOutOfMemory() {
    AtomicInteger attempts = new AtomicInteger();
    TaskMonitor second =
        TaskMonitor.start((reason, message, cause) -> {
          if (attempts.incrementAndGet() == 1) {
            throw new OutOfMemoryError("simulated");
          }
        });
    try {
      TaskMonitor.failed(new OutOfMemoryError("simulated"));
    } finally {
      second.close();
    }
    assertThat(attempts).hasValue(2);
  }

  @Test
  void aPeriodicTaskContinuesAfterAnException() {
    AtomicInteger runs = new AtomicInteger();
    thread.every(
        Duration.ofMillis(1),
        () -> {
          if (runs.incrementAndGet() == 1) {
            throw new IllegalStateException("simulated");
          }
        });
    await().until(() -> runs.get() > 1);
    assertThat(halts).isEmpty();
  }

  @Test
  void aServerThatHasStoppedIsNotHalted() {
    monitor.close();
    TaskMonitor.failed(new StackOverflowError());
    assertThat(halts).isEmpty();
  }

  @Test
  void aBlockedTaskIsReportedOnce() {
    CompletableFuture<Void> release = new CompletableFuture<>();
    thread.execute(release::join);
    await().until(() -> !thread.busyTime().isZero());
    List<String> reported = new ArrayList<>();
    TaskThread.reportBlocked(Duration.ofHours(1), blocked -> reported.add(blocked.getName()));
    assertThat(reported).isEmpty();

    TaskThread.reportBlocked(Duration.ZERO, blocked -> reported.add(blocked.getName()));
    TaskThread.reportBlocked(Duration.ZERO, blocked -> reported.add(blocked.getName()));
    assertThat(reported).containsOnlyOnce("tested");

    release.complete(null);
    await().until(() -> thread.busyTime().isZero());
  }
}
