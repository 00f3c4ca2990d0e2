package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.internal.engine.Engine;
import io.ratiskv.client.internal.leader.Tuning;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests many clients in one JVM, which share their timer and callback threads. */
class SharedThreadsTest {
  private static final int CORES = Runtime.getRuntime().availableProcessors();
  private static final Duration BRIEF = Duration.ofMillis(10);

  private final List<AsyncKvClient> clients = new ArrayList<>();
  private final Semaphore gate = new Semaphore(0);

  @AfterEach
  void close() {
    gate.release(1_000);
    clients.forEach(AsyncKvClient::close);
  }

  private static KvClientBuilder builder() {
    return Harness.scripted(new ScriptedTransport()).timeout(BRIEF);
  }

  private AsyncKvClient open(KvClientBuilder builder) {
    AsyncKvClient client = builder.buildAsync();
    clients.add(client);
    return client;
  }

  private static Thread threadOf(Executor executor) {
    return result(CompletableFuture.supplyAsync(Thread::currentThread, executor));
  }

  private static Thread timerOf(AsyncKvClient client) {
    return threadOf(task -> {
      var _ = client.calls().engine().runAt(System.nanoTime(), task);
    });
  }

  @Test
  void manyClientsNeedOneTimerThreadPerCore() {
    Set<Thread> timers = new HashSet<>();
    for (int i = 0; i < 10 * CORES; i++) {
      timers.add(timerOf(open(builder())));
    }

    assertThat(timers).hasSize(CORES);
  }

  @Test
  void aClientReusesTheIdleCallbackThreadOfAnother() {
    Set<Thread> used = new HashSet<>();

    await().until(() -> !used.add(threadOf(open(builder()).calls()::inBackground)));
  }

  @Test
  void anApplicationWithItsOwnClassLoaderHasItsOwnThreads() {
    threadOf(open(builder()).calls()::inBackground);
    ClassLoader first = Thread.currentThread().getContextClassLoader();
    ClassLoader second = new ClassLoader(first) {};
    Thread.currentThread().setContextClassLoader(second);
    List<Thread> threads;
    try (AsyncKvClient client = builder().buildAsync()) {
      threads = List.of(timerOf(client), threadOf(client.calls()::inBackground));
      assertThat(threads).extracting(Thread::getContextClassLoader).containsOnly(second);
    } finally {
      Thread.currentThread().setContextClassLoader(first);
    }

    await().until(() -> threads.stream().noneMatch(Thread::isAlive));
  }

  @Test
  void aCallbackHasTheClassLoaderOfItsApplicationWhicheverThreadSubmitsIt() {
    ClassLoader first = Thread.currentThread().getContextClassLoader();
    ClassLoader second = new ClassLoader(first) {};
    Thread.currentThread().setContextClassLoader(second);
    AsyncKvClient client;
    try {
      client = open(builder());
    } finally {
      Thread.currentThread().setContextClassLoader(first);
    }

    assertThat(threadOf(client.callbackExecutor()).getContextClassLoader()).isSameAs(second);
  }

  @Test
  void anExecutorThatBlocksItsClientsTimerDelaysNoOtherClient() {
    Executor full =
        task -> {
          gate.acquireUninterruptibly();
          task.run();
        };
    var _ = open(builder().callbackExecutor(full)).get("k");
    await().until(gate::hasQueuedThreads);

    for (int i = 0; i < CORES; i++) {
      failure(open(builder()).get("k"), DeadlineExceededException.class);
    }
  }

  @Test
  void aClosedClientIsCollectedAndTheOthersKeepTheirTimers() {
    for (int i = 0; i < CORES; i++) {
      open(builder());
    }
    WeakReference<Engine> closed = closeAClientWithALostLease();

    await()
        .until(() -> {
          System.gc();
          return closed.refersTo(null);
        });
    clients.forEach(each -> failure(each.get("k"), DeadlineExceededException.class));
  }

  /** With these timeouts, the client's next tick and the renewal are minutes away. */
  private static WeakReference<Engine> closeAClientWithALostLease() {
    Duration hour = Duration.ofHours(1);
    Tuning slow = Tuning.of(hour, hour, Duration.ofMinutes(5), hour, hour);
    try (AsyncKvClient client = builder().tuning(slow).buildAsync()) {
      client.calls().engine().tick();
      AtomicLong clock = new AtomicLong(System.nanoTime());
      KeptLease lease = new KeptLease(client.calls(), hour, clock::get);
      lease.opened(clock.getAndAdd(hour.toNanos()));
      assertThat(lease.isHeld()).isFalse();
      return new WeakReference<>(client.calls().engine());
    }
  }
}
