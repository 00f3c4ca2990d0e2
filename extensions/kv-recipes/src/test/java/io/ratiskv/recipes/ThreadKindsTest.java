package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.LONG;
import static io.ratiskv.recipes.Background.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvInterruptedException;
import io.ratiskv.client.Lease;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.ThreadKind;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs every kind of blocking call and every recipe on every kind of thread. */
@Slow
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ThreadKindsTest {
  private static final Duration HOUR = Duration.ofHours(1);

  private final List<ThreadKind.Threads> opened = new ArrayList<>();

  /** The threads that are inside a use, by its name. */
  private final Map<String, Thread> inside = new ConcurrentHashMap<>();

  private OneServer server;
  private KvClient kv;

  /** A server that never responds. */
  private ServerSocket silent;

  @BeforeAll
  void start(@TempDir Path directory) throws IOException {
    server = new OneServer(directory, settings -> settings);
    kv = server.client().build();
    silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void closeThreads() {
    opened.forEach(ThreadKind.Threads::close);
    opened.clear();
  }

  @AfterAll
  void stop() throws IOException {
    silent.close();
    kv.close();
    server.close();
  }

  @ParameterizedTest
  @EnumSource
  void everyCallSucceedsAndRunsNoOtherTask(ThreadKind kind) {
    assertThat(failuresOf(startAll(kind, kv, 1)))
        .allSatisfy((name, failure) -> assertThat(failure).as(name).isEmpty());
  }

  @ParameterizedTest
  @EnumSource
  void everyCallTimesOutDuringAnOutage(ThreadKind kind) {
    try (KvClient unreachable = unreachable(Duration.ofMillis(100))) {
      assertThat(failuresOf(startAll(kind, unreachable, 1)))
          .allSatisfy((name, failure) ->
              assertThat(failure)
                  .as(name)
                  .singleElement()
                  .isInstanceOf(DeadlineExceededException.class));
    }
  }

  /** Virtual threads block in great numbers, and would stop each other if they kept the carrier. */
  @ParameterizedTest
  @EnumSource
  void anInterruptEndsEveryCallDuringAnOutage(ThreadKind kind) {
    try (KvClient unreachable = unreachable(HOUR)) {
      var uses = startAll(kind, unreachable, kind == ThreadKind.VIRTUAL ? 10 : 1);
      // The common pool starts some of the uses only when others have ended.
      eventually(() -> kind == ThreadKind.COMMON_POOL || inside.size() == uses.size());
      eventually(() -> {
        inside.keySet().forEach(this::interruptIfWaiting);
        return uses.values().stream().allMatch(Future::isDone);
      });

      assertThat(failuresOf(uses))
          .allSatisfy((name, failure) ->
              assertThat(failure)
                  .as(name)
                  .singleElement()
                  .isInstanceOfAny(KvInterruptedException.class, InterruptedException.class));
    }
  }

  @ParameterizedTest
  @EnumSource
  void adminCallsSucceedOrTimeOut(ThreadKind kind) throws Exception {
    try (ThreadKind.Threads threads = kind.open(1);
        KvAdmin patient = KvAdmin.withTimeout(LONG);
        KvAdmin hasty = KvAdmin.withTimeout(Duration.ofMillis(100))) {
      Callable<Throwable> calls =
          () -> {
            kv.put("in a backup", "v");
            assertThat(patient.backup(server.endpoint(), OutputStream.nullOutputStream()))
                .isPositive();
            assertThat(patient.members(server.endpoint())).isNotNull();
            return catchThrowable(() -> hasty.status("127.0.0.1:" + silent.getLocalPort()));
          };

      assertThat(threads.start(calls).get(1, TimeUnit.MINUTES)).isInstanceOf(KvException.class);
    }
  }

  @ParameterizedTest
  @EnumSource
  void tasksThatShareAReentrantLockLoseNoUpdate(ThreadKind kind) throws Exception {
    String key = "total of " + kind;
    Lock lock = new KvReentrantLock(kv, key, HOUR);
    kv.put(key, "");
    Callable<Boolean> update =
        () -> {
          lock.lock();
          try {
            return kv.put(key, kv.get(key).valueAsString() + "x").applied();
          } finally {
            lock.unlock();
          }
        };
    try (ThreadKind.Threads threads = kind.open(2)) {
      for (Future<Boolean> task : Stream.generate(() -> threads.start(update)).limit(10).toList()) {
        assertThat(task.get(LONG.toSeconds(), TimeUnit.SECONDS)).isTrue();
      }
    }

    assertThat(kv.get(key).valueAsString()).hasSize(10);
  }

  @Test
  void aHundredThousandThreadsEachPutAndGetWhileALeaseIsRenewed() {
    AtomicInteger succeeded = new AtomicInteger();
    try (Lease lease = kv.lease(Duration.ofSeconds(10))) {
      try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
        IntStream.range(0, 100_000)
            .forEach(i ->
                threads.execute(() -> {
                  kv.put("request/" + i, "v");
                  succeeded.addAndGet(kv.get("request/" + i).found() ? 1 : 0);
                }));
      }
      assertThat(succeeded).hasValue(100_000);
      assertThat(lease.isHeld()).isTrue();
    }
    kv.deleteRange(KeyRange.prefix("request/"));
  }

  /** The server is new, because the entries that expire keys would also start the snapshot. */
  @Test
  void aServerInTheApplicationTakesASnapshotWhileTheCommonPoolIsBusy(@TempDir Path directory)
      throws Exception {
    Semaphore gate = new Semaphore(0);
    int workers = ForkJoinPool.getCommonPoolParallelism();
    try (OneServer idle = new OneServer(directory, settings -> settings);
        KvClient client = idle.client().build();
        KvAdmin admin = KvAdmin.withTimeout(Duration.ofSeconds(15))) {
      for (int i = 0; i < workers; i++) {
        ForkJoinPool.commonPool().execute(gate::acquireUninterruptibly);
      }
      eventually(() -> gate.getQueueLength() == workers);
      client.put("not in a snapshot", "v");

      // One backup may profit from an entry of the server's start.
      for (int i = 0; i < 3; i++) {
        assertThat(admin.staleBackup(idle.endpoint(), OutputStream.nullOutputStream()))
            .isPositive();
        client.increment("backups", 1);
      }
    } finally {
      gate.release(workers);
    }
  }

  private KvClient unreachable(Duration timeout) {
    return KvClient.builder()
        .endpoints("127.0.0.1:" + silent.getLocalPort())
        .timeout(timeout)
        .closeTimeout(Duration.ofMillis(10))
        .build();
  }

  /** Starts all uses at once. Each gets its own pool of one worker, if the kind has pools. */
  private Map<String, Future<List<Throwable>>> startAll(
      ThreadKind kind, KvClient client, int copies) {
    Map<String, Future<List<Throwable>>> started = new LinkedHashMap<>();
    for (int i = 0; i < copies; i++) {
      for (var use : BlockingCalls.all().entrySet()) {
        String name = "%s, %s, %d.".formatted(use.getKey(), kind, i);
        opened.add(kind.open(1));
        started.put(name, opened.getLast().start(() -> run(use.getValue(), client, name)));
      }
    }
    return started;
  }

  /** Runs a use, and returns its failure, if it has one. */
  private List<Throwable> run(BlockingCalls.Use use, KvClient client, String name) {
    inside.put(name, Thread.currentThread());
    Throwable failure = catchThrowable(() -> use.run(client, name));
    inside.remove(name);
    var _ = Thread.interrupted();
    return Stream.ofNullable(failure instanceof ExecutionException ? failure.getCause() : failure)
        .toList();
  }

  private void interruptIfWaiting(String name) {
    // Inside the map's lock, so that the thread has not left its use.
    inside.computeIfPresent(
        name,
        (same, thread) -> {
          if (thread.getState() != Thread.State.RUNNABLE) {
            thread.interrupt();
          }
          return thread;
        });
  }

  private static Map<String, List<Throwable>> failuresOf(
      Map<String, Future<List<Throwable>>> uses) {
    Map<String, List<Throwable>> failures = new LinkedHashMap<>();
    uses.forEach((name, use) -> {
      Throwable broken = catchThrowable(() -> failures.put(name, use.get(1, TimeUnit.MINUTES)));
      assertThat(broken).as(name).isNull();
    });
    return failures;
  }
}
