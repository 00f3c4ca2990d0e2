package io.ratiskv.internal;

import static io.ratiskv.testing.Undeclared.raise;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LogQueueTest {
  @Test
  void aBlockedAppenderCostsOnlyTheLinesBeyondTheLimitAndTheirNumberIsReported() {
    CompletableFuture<Long> dropped = new CompletableFuture<>();
    LogQueue queue = new LogQueue(dropped::complete);
    Semaphore appender = new Semaphore(0);
    List<Integer> written = new CopyOnWriteArrayList<>();
    queue.add(appender::acquireUninterruptibly);
    await().until(appender::hasQueuedThreads);

    IntStream.range(0, LogQueue.MAX_LINES + 5).forEach(i -> queue.add(() -> written.add(i)));
    appender.release();

    await().until(dropped::isDone);
    assertThat(dropped).isCompletedWithValue(5L);
    assertThat(written).isEqualTo(IntStream.range(0, LogQueue.MAX_LINES).boxed().toList());
  }

  @Test
  void linesAreWrittenAfterAnAppenderHasThrownACheckedException() {
    LogQueue queue = new LogQueue(dropped -> {});
    CompletableFuture<Void> written = new CompletableFuture<>();
    queue.add(() -> {
      throw raise(new IOException("expected by the test"));
    });
    queue.add(() -> written.complete(null));

    assertThat(written).succeedsWithin(Duration.ofSeconds(15));
  }

  @Test
  void anExitWaitsForAQueuedLineButNotForABlockedAppender() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Process application =
        new ProcessBuilder(
                java, "-cp", System.getProperty("java.class.path"), Exits.class.getName())
            .redirectErrorStream(true)
            .start();
    try {
      assertThat(application.waitFor(1, TimeUnit.MINUTES)).isTrue();
      assertThat(application.inputReader().lines()).contains("the warning");
    } finally {
      application.destroyForcibly();
    }
  }

  /** An application whose appender is slow for one line, and then blocks. */
  static final class Exits {
    private Exits() {}

    public static void main(String[] args) {
      LogQueue queue = new LogQueue(dropped -> {});
      queue.add(() -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200)));
      queue.add(() -> System.out.println("the warning"));
      queue.add(new Semaphore(0)::acquireUninterruptibly);
      System.exit(0);
    }
  }

  @Test
  void nothingRetainsAQueueThatHasWrittenItsLines() {
    WeakReference<LogQueue> queue = usedQueue();

    await()
        .until(() -> {
          System.gc();
          return queue.refersTo(null);
        });
  }

  private static WeakReference<LogQueue> usedQueue() {
    LogQueue queue = new LogQueue(dropped -> {});
    queue.add(() -> {});
    return new WeakReference<>(queue);
  }
}
