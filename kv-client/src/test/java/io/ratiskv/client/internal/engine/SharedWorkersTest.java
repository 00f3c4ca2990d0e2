package io.ratiskv.client.internal.engine;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests how a client completes its futures while another client's callbacks block the shared pool.
 */
class SharedWorkersTest {
  private final Semaphore gate = new Semaphore(0);
  private final SharedWorkers other = SharedWorkers.join();
  private final Completions completions =
      new Completions(new Capacity(100, 100), new ClientThreads(), () -> {});

  @AfterEach
  void close() {
    unblock();
    completions.finish();
    other.leave(System.nanoTime());
  }

  private void blockAllThreads() throws InterruptedException {
    int threads = Math.max(1, Runtime.getRuntime().availableProcessors() - 1);
    CountDownLatch blocked = new CountDownLatch(threads);
    for (int i = 0; i < threads; i++) {
      other.execute(() -> {
        blocked.countDown();
        gate.acquireUninterruptibly();
      });
    }
    assertThat(blocked.await(1, MINUTES)).isTrue();
  }

  private void unblock() {
    gate.release(10_000);
  }

  /** Settles a call, and returns a future of the thread that runs its callback. */
  private CompletableFuture<Thread> deliver() {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    PendingRead read = new PendingRead(List.of(), 1, false);
    read.onCompletion(thread, () -> thread.complete(Thread.currentThread()));
    completions.settle(read, List.of(), null);
    completions.deliver(completions.take(), () -> {});
    return thread;
  }

  @Test
  void callbacksRunOnTheClientsOwnThreadsWhileThePoolIsBlocked() throws Exception {
    blockAllThreads();
    CompletableFuture<Thread> waiting = deliver();
    completions.rescue();
    assertThat(waiting).isNotDone();

    completions.rescue();

    assertThat(waiting.get(1, MINUTES)).isNotInstanceOf(ForkJoinWorkerThread.class);
    assertThat(deliver().get(1, MINUTES))
        .as("the next callback needs no rescue")
        .isNotInstanceOf(ForkJoinWorkerThread.class);
  }

  @Test
  void callbacksReturnToThePoolOnceItRunsAgain() throws Exception {
    blockAllThreads();
    var _ = deliver();
    completions.rescue();
    completions.rescue();

    unblock();

    await().until(() -> deliver().get(1, MINUTES) instanceof ForkJoinWorkerThread);
  }

  @Test
  void closingTwiceLosesNoCallbackAndLeavesThePoolToTheOtherClients() throws Exception {
    blockAllThreads();
    CompletableFuture<Thread> waiting = deliver();

    completions.finish();
    completions.finish();

    assertThat(waiting).isDone();
    assertThat(deliver().get(1, MINUTES)).isNotInstanceOf(ForkJoinWorkerThread.class);
    unblock();
    assertThat(CompletableFuture.supplyAsync(Thread::currentThread, other).get(1, MINUTES))
        .isInstanceOf(ForkJoinWorkerThread.class);
  }
}
