package io.ratiskv.client;

import static io.ratiskv.client.Harness.failure;
import static io.ratiskv.client.Harness.result;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.ratiskv.client.internal.engine.Completions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.LoggerFactory;

/** Tests that code of the application that blocks holds up no network or timer thread. */
@Timeout(60)
class BlockingApplicationTest {
  private final Logger logger = (Logger) LoggerFactory.getLogger("io.ratiskv.client");
  private final CompletableFuture<Void> isLogging = new CompletableFuture<>();
  private final CompletableFuture<Void> mayLog = new CompletableFuture<>();

  private final AppenderBase<ILoggingEvent> blocking =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          isLogging.complete(null);
          mayLog.join();
        }
      };

  @AfterEach
  void unblock() {
    mayLog.complete(null);
    logger.detachAppender(blocking);
  }

  private void assertCallsTimeOutWhileLogging(AsyncKvClient client) {
    try {
      result(isLogging);
      failure(client.get("k"), DeadlineExceededException.class);
    } finally {
      mayLog.complete(null);
    }
  }

  private KvClientBuilder withBlockingAppender() {
    blocking.start();
    logger.addAppender(blocking);
    return Harness.scripted(new ScriptedTransport()).timeout(Duration.ofMillis(10));
  }

  @Test
  void aCallTimesOutWhileTheWarningAboutAWatchIsStuckInTheAppender() {
    try (AsyncKvClient client = withBlockingAppender().buildAsync()) {
      client.watch(KeyRange.all(), new Listener(() -> {}));

      assertCallsTimeOutWhileLogging(client);
    }
  }

  @Test
  void aCallTimesOutWhileTheWarningAboutAReleaseIsStuckInTheAppender() {
    try (AsyncKvClient client =
        withBlockingAppender().timeout(Duration.ofMillis(200)).buildAsync()) {
      KeptLease lease = new KeptLease(client.calls(), Duration.ofHours(1), System::nanoTime);
      lease.opened(System.nanoTime());
      var _ = CompletableFuture.runAsync(lease::closeSoon);

      assertCallsTimeOutWhileLogging(client);
    }
  }

  @Test
  void aCallbackCanCallTheClientEvenIfItsExecutorRunsTasksOnTheCallingThread() {
    CompletableFuture<Void> hasCallback = new CompletableFuture<>();
    try (FakeCluster cluster = new FakeCluster(1);
        KvClient client =
            KvClient.builder()
                .endpoints(cluster.endpoints())
                .tuning(Harness.LONG_TIMEOUTS)
                .callbackExecutor(task -> {
                  hasCallback.join();
                  task.run();
                })
                .build()) {
      CompletableFuture<String> read =
          client.async().put("k", "v").thenApply(put -> client.get("k").valueAsString());
      hasCallback.complete(null);

      assertThat(result(read)).isEqualTo("v");
    }
  }

  @Test
  void callbacksThatLeaveASharedThreadKeepTheirOrderAndPassOneThatWaitsForThem() {
    ScriptedTransport transport = new ScriptedTransport();
    try (AsyncKvClient client =
        Harness.scripted(transport).callbackExecutor(Runnable::run).buildAsync()) {
      List<Integer> order = new CopyOnWriteArrayList<>();
      CompletableFuture<Void> last = new CompletableFuture<>();
      CompletableFuture<Void> first = client.put("k", "first").thenRun(last::join);
      var server = transport.welcome();
      server.open(9);
      replyOnTheTimerThread(client, server);
      List<CompletableFuture<Void>> later = new ArrayList<>();
      for (int i = 0; i < 3; i++) {
        int number = i;
        later.add(client.put("k", "later").thenRun(() -> order.add(number)));
        replyOnTheTimerThread(client, server);
      }

      later.forEach(Harness::result);
      assertThat(first).isNotDone();
      last.complete(null);
      result(first);
      assertThat(order).containsExactly(0, 1, 2);
    }
  }

  @Test
  void callbacksThatLeaveASharedThreadKeepTheirOrderWhileTheClientCloses() throws Exception {
    ScriptedTransport transport = new ScriptedTransport();
    AsyncKvClient client =
        Harness.scripted(transport)
            .callbackExecutor(Runnable::run)
            .closeTimeout(Duration.ofMillis(1))
            .buildAsync();
    Thread closer = new Thread(client::close);
    List<Integer> order = new CopyOnWriteArrayList<>();
    CompletableFuture<Void> first =
        client
            .put("k", "first")
            .thenRun(() -> {
              while (!(LockSupport.getBlocker(closer) instanceof Completions)
                  && closer.getState() != Thread.State.TERMINATED) {
                LockSupport.parkNanos(100_000);
              }
            });
    var server = transport.welcome();
    server.open(9);
    replyOnTheTimerThread(client, server);
    for (int i = 0; i < 8; i++) {
      int number = i;
      var _ = client.put("k", "later").thenRun(() -> order.add(number));
      replyOnTheTimerThread(client, server);
    }
    client.calls().engine().runAt(System.nanoTime(), () -> {}).get();

    closer.start();
    closer.join();

    result(first);
    assertThat(order).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
  }

  @Test
  void callbacksHoldTheLockOfTheirExecutorAndNoSharedThreadWaitsForIt() throws Exception {
    Object lock = new Object();
    Executor locking =
        task -> {
          synchronized (lock) {
            task.run();
          }
        };
    ScriptedTransport transport = new ScriptedTransport();
    try (AsyncKvClient client =
        Harness.scripted(transport).callbackExecutor(locking).buildAsync()) {
      var server = Harness.ready(transport, client);
      var first = client.put("k", "first").thenApply(put -> Thread.holdsLock(lock));
      replyOnTheTimerThread(client, server);
      assertThat(result(first)).isTrue();

      var second = client.put("k", "second").thenApply(put -> Thread.holdsLock(lock));
      synchronized (lock) {
        replyOnTheTimerThread(client, server);
        client.calls().engine().runAt(System.nanoTime(), () -> {}).get();
        assertThat(second).isNotDone();
      }
      assertThat(result(second)).isTrue();
    }
  }

  @Test
  void aListenerThatHoldsTheLockOfItsExecutorCanWaitForAFutureWhoseCallbacksHoldItToo() {
    Object lock = new Object();
    Executor locking =
        task -> {
          synchronized (lock) {
            task.run();
          }
        };
    ScriptedTransport transport = new ScriptedTransport();
    try (AsyncKvClient client =
        Harness.scripted(transport).callbackExecutor(locking).buildAsync()) {
      var server = Harness.ready(transport, client);
      List<Boolean> heldLock = new CopyOnWriteArrayList<>();
      CompletableFuture<Void> returned = new CompletableFuture<>();
      List<ThrowingConsumer<KvFuture<?>>> waits =
          List.of(KvFuture::join, KvFuture::get, put -> put.get(1, TimeUnit.MINUTES));
      Runnable listener =
          () -> {
            for (var wait : waits) {
              KvFuture<PutResult> put = client.put("k", "v");
              var _ = put.thenRun(() -> heldLock.add(Thread.holdsLock(lock)));
              replyOnTheTimerThread(client, server);
              wait.accept(put);
            }
            returned.complete(null);
          };
      var engine = client.calls().engine();
      var _ = engine.runAt(System.nanoTime(), () -> engine.execute(listener));

      result(returned);
      assertThat(heldLock).containsExactly(true, true, true);
    }
  }

  private static void replyOnTheTimerThread(
      AsyncKvClient client, ScriptedTransport.Session server) {
    var reply = Messages.applied(server.takeBatch(), 10);
    var _ = client.calls().engine().runAt(System.nanoTime(), () -> server.reply(reply));
  }

  @Test
  void aListenerLeavesASharedThreadEvenIfItsExecutorRunsTasksOnTheCallingThread() {
    assertLeavesSharedThread(
        (client, action) -> client.watch(KeyRange.all(), new Listener(action)));
  }

  @Test
  void aMirrorsActionLeavesASharedThreadEvenIfItsExecutorRunsTasksOnTheCallingThread() {
    assertLeavesSharedThread(
        (client, action) -> client.mirror(KeyRange.all()).onChange(action, Runnable::run));
  }

  private static void assertLeavesSharedThread(BiConsumer<AsyncKvClient, Runnable> subscribe) {
    ScriptedTransport transport = new ScriptedTransport();
    try (AsyncKvClient client =
        Harness.scripted(transport).callbackExecutor(Runnable::run).buildAsync()) {
      CompletableFuture<String> thread = new CompletableFuture<>();
      subscribe.accept(client, () -> thread.complete(Thread.currentThread().getName()));
      var server = transport.acceptWatch();
      Runnable reply = () -> server.reply(WatchTest.changes(6, "a"));
      var _ = client.calls().engine().runAt(System.nanoTime(), reply);

      assertThat(result(thread)).isEqualTo("ratiskv-callback");
    }
  }

  private record Listener(Runnable onChange) implements WatchListener {
    @Override
    public void state(List<Entry> entries) {}

    @Override
    public void changed(List<Change> changes) {
      onChange.run();
    }

    @Override
    public void ended(KvException why) {}
  }
}
