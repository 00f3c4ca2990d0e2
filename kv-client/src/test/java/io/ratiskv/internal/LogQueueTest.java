package io.ratiskv.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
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
}
