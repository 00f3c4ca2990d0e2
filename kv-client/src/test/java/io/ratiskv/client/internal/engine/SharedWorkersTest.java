package io.ratiskv.client.internal.engine;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SharedWorkersTest {
  private final Semaphore gate = new Semaphore(0);
  private final AtomicInteger fallbacks = new AtomicInteger();
  private final SharedWorkers other = new SharedWorkers(Runnable::run);
  private final SharedWorkers workers =
      new SharedWorkers(
          task -> {
            fallbacks.incrementAndGet();
            task.run();
          });

  @AfterEach
  void close() {
    gate.release(Integer.MAX_VALUE / 2);
    workers.close(System.nanoTime());
    other.close(System.nanoTime());
  }

  private void blockAllThreads() throws InterruptedException {
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() - 1);
    CountDownLatch blocked = new CountDownLatch(threads);
    for (int i = 0; i < threads; i++) {
      other.execute(
          () -> {
            blocked.countDown();
            gate.acquireUninterruptibly();
          });
    }
    assertThat(blocked.await(1, MINUTES)).isTrue();
  }

  private CompletableFuture<Thread> submit() {
    return CompletableFuture.supplyAsync(Thread::currentThread, workers);
  }

  @Test
  void tasksUseTheFallbackWhileAnotherClientsCallbacksBlockThePool() throws Exception {
    blockAllThreads();
    CompletableFuture<Thread> waiting = submit();
    workers.rescue();
    assertThat(waiting).isNotDone();

    workers.rescue();

    assertThat(waiting).isDone();
    assertThat(submit()).as("the next task does not wait at all").isDone();
    assertThat(fallbacks).hasValue(2);
  }

  @Test
  void tasksReturnToThePoolOnceItRunsAgain() throws Exception {
    blockAllThreads();
    var unused = submit();
    workers.rescue();
    workers.rescue();

    gate.release(Integer.MAX_VALUE / 2);

    Thread last;
    do {
      last = submit().get(1, MINUTES);
    } while (last == Thread.currentThread());
    assertThat(last.getName()).isEqualTo("ratiskv-callback");
  }

  @Test
  void closingTwiceLosesNoTaskAndLeavesThePoolToTheOtherClients() throws Exception {
    blockAllThreads();
    CompletableFuture<Thread> waiting = submit();

    workers.close(System.nanoTime());
    workers.close(System.nanoTime());

    assertThat(waiting).isDone();
    assertThat(submit()).isDone();
    gate.release(Integer.MAX_VALUE / 2);
    assertThat(CompletableFuture.supplyAsync(Thread::currentThread, other).get(1, MINUTES))
        .isNotSameAs(Thread.currentThread());
  }
}
