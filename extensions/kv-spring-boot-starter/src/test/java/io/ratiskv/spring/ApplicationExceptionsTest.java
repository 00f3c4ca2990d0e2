package io.ratiskv.spring;

import static io.ratiskv.testing.Undeclared.raise;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Named.named;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.ratiskv.client.Change;
import io.ratiskv.client.Codec;
import io.ratiskv.client.DecodingException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.KvException;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.ListenerFailedException;
import io.ratiskv.client.MapListener;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.embedded.KvMember;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.recipes.KvGroup;
import io.ratiskv.recipes.KvTypedQueue;
import io.ratiskv.recipes.KvWorkQueue;
import io.ratiskv.recipes.LeaderElection;
import io.ratiskv.testing.Slow;
import java.io.Externalizable;
import java.io.IOException;
import java.io.ObjectInput;
import java.io.ObjectOutput;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache;

/**
 * Throws from every place where a library calls application code. The test is in this module
 * because only the starter depends on all those libraries.
 */
@Slow
class ApplicationExceptionsTest {
  private static final int WAIT_SECONDS = 15;
  private static final Duration TTL = Duration.ofMinutes(1);

  /** More data than a client buffers, so that an abandoned scan stays open. */
  private static final KeyRange LARGE = KeyRange.prefix("large/");

  private static final List<String> RESOURCES =
      List.of("ratiskv_leases", "ratiskv_read_views", "ratiskv_scans", "ratiskv_watches");

  private static final List<Named<Supplier<Throwable>>> FAILURES =
      List.of(
          named("an unchecked exception", IllegalStateException::new),
          named("a checked exception", IOException::new),
          named("an InterruptedException", InterruptedException::new),
          named("a plain Throwable", Throwable::new),
          named("an Error", Error::new));

  private static final List<Named<Place>> PLACES =
      List.of(
          named("a watch listener", ApplicationExceptionsTest::watchListener),
          named("a watch listener's ended", ApplicationExceptionsTest::watchEnded),
          named("a map listener", ApplicationExceptionsTest::mapListener),
          named("a mirror's action", test -> test.mirror(m -> m.onChange(test::fail))),
          named(
              "a mirror's executor",
              test -> test.mirror(m -> m.onChange(() -> {}, task -> test.fail()))),
          named("onSubscribe", test -> test.subscriber(/* failsAtStart= */ true)),
          named("onNext", test -> test.subscriber(/* failsAtStart= */ false)),
          named("the action of a stale scan", ApplicationExceptionsTest::staleScan),
          named("a watched map's key decoder", ApplicationExceptionsTest::keyDecoder),
          named("a decoder", ApplicationExceptionsTest::decoder),
          named("an encoder", ApplicationExceptionsTest::encoder),
          named("a watched map's key encoder", ApplicationExceptionsTest::keyEncoder),
          named("a call listener", ApplicationExceptionsTest::callListener),
          named("a call tracer", ApplicationExceptionsTest::callTracer),
          named("the callback executor", ApplicationExceptionsTest::callbackExecutor),
          named("a task of a direct executor", ApplicationExceptionsTest::directTask),
          named("the function of transact", ApplicationExceptionsTest::transact),
          named("the function of read", ApplicationExceptionsTest::read),
          named("the function of compute", ApplicationExceptionsTest::compute),
          named("an election's elected", ApplicationExceptionsTest::election),
          named("an election's ended", ApplicationExceptionsTest::electionEnded),
          named("a group's action", ApplicationExceptionsTest::group),
          named("a queue's decoder", ApplicationExceptionsTest::queue),
          named("a cache loader", ApplicationExceptionsTest::cacheLoader),
          named("a serializer", ApplicationExceptionsTest::serializer),
          named("a deserializer", ApplicationExceptionsTest::deserializer),
          named("writeExternal", ApplicationExceptionsTest::writeExternal),
          named("readExternal", ApplicationExceptionsTest::readExternal),
          named("a session listener", ApplicationExceptionsTest::sessionListener),
          named("a member's failure listener", ApplicationExceptionsTest::memberListener));

  @TempDir static Path directory;

  private static String members;
  private static KvMember server;
  private static KvClient kv;

  private final String prefix = UUID.randomUUID() + "/";
  private final KeyRange range = KeyRange.prefix(prefix);
  private final String key = prefix + "k";
  private final Reports reports = new Reports();
  private Throwable failure;

  private interface Place {
    void check(ApplicationExceptionsTest test) throws Exception;
  }

  @BeforeAll
  static void start() throws Exception {
    members = newMember();
    server = KvMember.builder("n1", members, directory.resolve("n1")).start();
    assertThat(server.awaitRunning(Duration.ofMinutes(1))).isTrue();
    kv = server.client().withTimeout(Duration.ofSeconds(WAIT_SECONDS));
    for (int i = 0; i < 24; i++) {
      kv.put("large/" + i, new byte[1 << 20]);
    }
  }

  private static String newMember() {
    return "n1=127.0.0.1:%d/127.0.0.1:%d".formatted(FreePorts.next(), FreePorts.next());
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @BeforeEach
  void collectReports() {
    reports.start();
  }

  @AfterEach
  void restoreReporting() {
    reports.stop();
  }

  static Stream<Arguments> rows() {
    return PLACES.stream().flatMap(place -> FAILURES.stream().map(kind -> arguments(place, kind)));
  }

  @ParameterizedTest(name = "{0} throws {1}")
  @MethodSource("rows")
  @Timeout(value = 4 * WAIT_SECONDS, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void theApplicationLearnsOfItsFailureAndNothingStaysHeld(Place place, Supplier<Throwable> kind)
      throws Exception {
    failure = kind.get();
    // Not zero if an earlier row has failed.
    double heldBefore = held();

    place.check(this);

    assertThat(Thread.interrupted()).as("an unexpected interrupt").isFalse();
    await("nothing is held", () -> held() <= heldBefore);
    kv.transact(
        tx -> {
          tx.put(key, "works");
          return null;
        });
    assertThat(result(kv.async().get(key)).valueAsString()).isEqualTo("works");
  }

  private void watchListener() throws Exception {
    CompletableFuture<KvException> end = new CompletableFuture<>();
    var unused =
        kv.watch(
            range,
            new WatchListener() {
              @Override
              public void state(List<Entry> entries) {
                fail();
              }

              @Override
              public void changed(List<Change> changes) {}

              @Override
              public void ended(KvException why) {
                end.complete(why);
              }
            });
    assertThat(result(end)).isInstanceOf(ListenerFailedException.class).cause().isSameAs(failure);
  }

  private void watchEnded() {
    var unused =
        kv.watch(
            range,
            new WatchListener() {
              @Override
              public void state(List<Entry> entries) {
                throw new IllegalStateException("ends the watch");
              }

              @Override
              public void changed(List<Change> changes) {}

              @Override
              public void ended(KvException why) {
                fail();
              }
            });
    awaitReport();
  }

  private void mapListener() throws Exception {
    StateListener listener = new StateListener(this::fail);
    var unused = KvMap.of(kv, prefix, Codec.strings(), Codec.strings()).watch(listener);
    assertThat(result(listener.end)).cause().isSameAs(failure);
  }

  private void mirror(Consumer<Mirror> registration) {
    Mirror mirror = kv.mirror(range);
    registration.accept(mirror);
    long version = kv.put(key, "new").version();
    assertThatThrownBy(() -> mirror.awaitVersion(version)).rootCause().isSameAs(failure);
    assertThatThrownBy(() -> mirror.get(key)).hasMessageContaining("no longer updated");
  }

  private void subscriber(boolean failsAtStart) {
    double scans = gauge("ratiskv_scans");
    Flow.Subscriber<Entry> subscriber =
        new Flow.Subscriber<>() {
          @Override
          public void onSubscribe(Flow.Subscription subscription) {
            if (failsAtStart) {
              await("the scan is open", () -> gauge("ratiskv_scans") > scans);
              fail();
            }
            subscription.request(1);
          }

          @Override
          public void onNext(Entry entry) {
            fail();
          }

          @Override
          public void onError(Throwable why) {}

          @Override
          public void onComplete() {}
        };
    if (failsAtStart) {
      assertPassedOn(() -> kv.async().scan(LARGE).subscribe(subscriber));
    } else {
      kv.async().scan(LARGE).subscribe(subscriber);
      awaitReport();
    }
  }

  private void staleScan() {
    assertPassedOn(() -> kv.stale().scan(Scan.of(LARGE), entry -> fail()));
  }

  private void keyDecoder() throws Exception {
    kv.put(key, "stored");
    StateListener listener = new StateListener(() -> {});
    var unused = KvMap.of(kv, prefix, failingDecoder(), Codec.strings()).watch(listener);
    Throwable thrown = result(listener.end).getCause();
    if (failure instanceof Error) {
      assertThat(thrown).isSameAs(failure);
    } else {
      assertThat(thrown)
          .isInstanceOfSatisfying(
              DecodingException.class, e -> assertThat(causes(e.failure())).contains(failure));
    }
  }

  private void decoder() {
    kv.put(key, "stored");
    assertUndecodable(() -> KvMap.of(kv, prefix, Codec.strings(), failingDecoder()).get("k"));
  }

  private void encoder() {
    assertPassedOn(() -> KvMap.of(kv, prefix, Codec.strings(), failingEncoder()).put("k", "v"));
    assertThat(kv.get(key).found()).isFalse();
  }

  /** A watch needs no working encoder, so only an error ends it. */
  private void keyEncoder() throws Exception {
    kv.put(key, "stored");
    StateListener listener = new StateListener(() -> {});
    Watch watch = KvMap.of(kv, prefix, failingEncoder(), Codec.strings()).watch(listener);
    try (watch) {
      if (failure instanceof Error) {
        assertThat(result(listener.end)).cause().isSameAs(failure);
      } else {
        assertThat(result(listener.state)).isEqualTo(Map.of("k", "stored"));
      }
    }
  }

  private void callListener() {
    try (KvClient own = client(builder -> builder.callListener((kind, end, nanos) -> fail()))) {
      assertThat(own.put(key, "v").applied()).isTrue();
      awaitReport();
    }
  }

  private void callTracer() throws Exception {
    try (KvClient own = client(builder -> builder.callTracer(kind -> fail()))) {
      var put = own.async().put(key, "v");
      assertInterruptRestored();
      assertThat(result(put).applied()).isTrue();
      awaitReport();
    }
  }

  private void callbackExecutor() throws Exception {
    try (KvClient own = client(builder -> builder.callbackExecutor(task -> fail()))) {
      assertThat(result(own.async().put(key, "v")).applied()).isTrue();
      awaitReport();
    }
  }

  private void directTask() {
    AtomicInteger runs = new AtomicInteger();
    try (KvClient own = client(builder -> builder.callbackExecutor(Runnable::run))) {
      own.async()
          .callbackExecutor()
          .execute(
              () -> {
                runs.incrementAndGet();
                fail();
              });
      assertInterruptRestored();
      awaitReport();
    }
    assertThat(runs).hasValue(1);
  }

  private void transact() {
    assertPassedOn(
        () ->
            kv.transact(
                tx -> {
                  tx.put(key, "v");
                  return fail();
                }));
    assertThat(kv.get(key).found()).isFalse();
  }

  private void read() {
    assertPassedOn(() -> kv.read(view -> view.get(key).found() ? null : fail()));
  }

  private void compute() {
    KvMap<String, String> map = KvMap.of(kv, prefix, Codec.strings(), Codec.strings());
    assertPassedOn(() -> map.compute("k", (name, old) -> fail()));
  }

  private void election() throws Exception {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    LeaderElection.Listener listener =
        new LeaderElection.Listener() {
          @Override
          public void elected(String lock, long token) {
            fail();
          }

          @Override
          public void ended() {
            ended.complete(null);
          }
        };
    LeaderElection election = LeaderElection.join(kv, key, "only", TTL, listener);
    try (election) {
      result(ended);
      awaitReport();
    }
  }

  private void electionEnded() throws Exception {
    CompletableFuture<Void> elected = new CompletableFuture<>();
    LeaderElection.Listener listener =
        new LeaderElection.Listener() {
          @Override
          public void elected(String lock, long token) {
            elected.complete(null);
          }

          @Override
          public void ended() {
            fail();
          }
        };
    LeaderElection election = LeaderElection.join(kv, key, "only", TTL, listener);
    try (election) {
      result(elected);
    }
    awaitReport();
  }

  private void group() {
    try (KvGroup group = KvGroup.join(kv, key, "only", "old", TTL)) {
      group.onChange(this::fail);
      group.setData("new");
      awaitReport();
      group.setData("newer");
      await("the group follows", () -> "newer".equals(group.members().get("only")));
    }
  }

  private void queue() throws InterruptedException {
    KvTypedQueue<String> queue = new KvWorkQueue(kv, key, TTL).typed(failingDecoder());
    queue.add("job");
    try (KvTypedQueue.Job<String> job = queue.take()) {
      assertUndecodable(job::value);
    }
  }

  private void cacheLoader() {
    withCache(
        null,
        cache -> {
          Throwable thrown = catchThrowable(() -> cache.get("k", this::fail));
          assertThat(causes(thrown)).contains(failure);
          assertThat(cache.get("k", () -> "loaded")).isEqualTo("loaded");
        });
  }

  private void serializer() {
    withCache(
        serializer(this::fail, () -> "v"),
        cache -> {
          if (failure instanceof Error) {
            assertPassedOn(() -> cache.put("k", "v"));
            return;
          }
          // The restored interrupt can fail the removal of the previous value.
          Throwable thrown = catchThrowable(() -> cache.put("k", "v"));
          assertThat(thrown == null || Thread.currentThread().isInterrupted()).isTrue();
          assertInterruptRestored();
          assertThat(((KvCache) cache).count(KvCache.Event.SKIPPED_NOT_SERIALIZABLE).sum()).isOne();
        });
  }

  private void deserializer() {
    JavaObjects objects =
        new JavaObjects(List.of(), null, serializer(() -> new byte[1], this::fail));
    assertAbsent(() -> objects.unwrap(objects.wrap("v")));
  }

  private void writeExternal() {
    JavaObjects objects = new JavaObjects(List.of("io.ratiskv.spring"), null);
    Throwable thrown =
        External.with(this::fail, () -> catchThrowable(() -> objects.write(new External())));
    if (failure instanceof Exception) {
      assertThat(thrown).isInstanceOf(IllegalArgumentException.class).cause().isSameAs(failure);
      assertInterruptRestored();
    } else {
      assertThat(thrown).isSameAs(failure);
    }
  }

  private void readExternal() {
    JavaObjects objects = new JavaObjects(List.of("io.ratiskv.spring"), null);
    byte[] stored = objects.write(new External());
    assertAbsent(() -> External.with(this::fail, () -> objects.read(stored)));
  }

  private void sessionListener() {
    SessionFormat format = new SessionFormat(prefix, TTL, new JavaObjects(List.of(), null));
    AtomicInteger published = new AtomicInteger();
    SessionEvents events =
        new SessionEvents(
            kv.async(),
            format,
            event -> {
              published.incrementAndGet();
              fail();
            });
    double watches = gauge("ratiskv_watches");
    events.start();
    try {
      await("the watch is open", () -> gauge("ratiskv_watches") > watches);
      // One transaction, so that a watch that ended and started again would miss an event.
      kv.commit(new Transaction().put(format.key("a"), "").put(format.key("b"), ""));
      await("both events are published", () -> published.get() == 2);
      awaitReport();
    } finally {
      events.stop();
    }
  }

  private void memberListener() throws IOException {
    Path notADirectory = Files.createTempFile(directory, "member", "");
    try (KvMember member =
        KvMember.builder("n1", newMember(), notADirectory).onFailure(why -> fail()).start()) {
      await("the failure is logged", () -> reports.logged.contains(failure));
      assertThat(member.status()).isNotEqualTo("closed");
    }
  }

  /** Plays the application's code. */
  @SuppressWarnings("TypeParameterUnusedInFormals") // It never returns.
  private <T> T fail() {
    throw raise(failure);
  }

  private void assertPassedOn(ThrowingCallable call) {
    assertThatThrownBy(call).isSameAs(failure);
  }

  private void assertUndecodable(ThrowingCallable call) {
    if (failure instanceof Error) {
      assertPassedOn(call);
      return;
    }
    assertThatThrownBy(call)
        .hasMessageContainingAll(prefix, failure.getClass().getSimpleName())
        .isInstanceOfSatisfying(
            DecodingException.class, e -> assertThat(causes(e.failure())).contains(failure));
    assertInterruptRestored();
  }

  private void assertAbsent(Supplier<Object> read) {
    if (failure instanceof Error) {
      assertPassedOn(read::get);
      return;
    }
    assertThat(read.get()).isNull();
    assertInterruptRestored();
    awaitReport();
  }

  /** Checks and clears the interrupt status, after a failure that was not passed on. */
  private void assertInterruptRestored() {
    assertThat(Thread.interrupted()).isEqualTo(failure instanceof InterruptedException);
  }

  private void awaitReport() {
    await(
        "the failure is reported",
        () -> reports.logged.contains(failure) || reports.uncaught.contains(failure));
  }

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .dontCatchUncaughtExceptions()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(5))
        .atMost(WAIT_SECONDS, SECONDS)
        .until(condition);
  }

  private static <T> T result(CompletableFuture<T> future) throws Exception {
    return future.get(WAIT_SECONDS, SECONDS);
  }

  private static List<Throwable> causes(Throwable thrown) {
    return Stream.iterate(thrown, each -> each != null, Throwable::getCause).toList();
  }

  private static double held() {
    return RESOURCES.stream().mapToDouble(ApplicationExceptionsTest::gauge).sum();
  }

  private static double gauge(String name) {
    return server.metrics().collect().stream()
        .filter(metric -> metric.getMetadata().getName().equals(name))
        .mapToDouble(metric -> ((GaugeSnapshot) metric).getDataPoints().get(0).getValue())
        .findAny()
        .orElseThrow();
  }

  private static KvClient client(UnaryOperator<KvClientBuilder> settings) {
    return settings.apply(KvClient.builder().endpoints(KvMember.endpoints(members))).build();
  }

  private Codec<String> failingDecoder() {
    return Codec.of(String.class, text -> text.getBytes(UTF_8), bytes -> fail());
  }

  private Codec<String> failingEncoder() {
    return Codec.of(String.class, text -> fail(), bytes -> new String(bytes, UTF_8));
  }

  private static KvSerializer serializer(Supplier<byte[]> write, Supplier<Object> read) {
    return new KvSerializer() {
      @Override
      public byte[] serialize(Object value) {
        return write.get();
      }

      @Override
      public Object deserialize(byte[] bytes) {
        return read.get();
      }
    };
  }

  private void withCache(KvSerializer serializer, Consumer<Cache> check) {
    KvCacheManager caches =
        new KvCacheManager(
            kv,
            prefix,
            new KvFrameworkProperties.Cache(TTL, Map.of()),
            new JavaObjects(List.of(), null, serializer),
            StoreUsage.UNKNOWN);
    try {
      check.accept(caches.getCache("cache"));
    } finally {
      caches.destroy();
    }
  }

  private static final class StateListener implements MapListener<String, String> {
    final CompletableFuture<Map<String, String>> state = new CompletableFuture<>();
    final CompletableFuture<KvException> end = new CompletableFuture<>();
    private final Runnable action;

    StateListener(Runnable action) {
      this.action = action;
    }

    @Override
    public void state(Map<String, String> entries) {
      action.run();
      state.complete(entries);
    }

    @Override
    public void changed(String key, String previous, String current) {}

    @Override
    public void ended(KvException reason) {
      end.complete(reason);
    }
  }

  /** An object whose methods Java serialization calls directly, without wrapping their failures. */
  public static final class External implements Externalizable {
    private static final long serialVersionUID = 1;
    private static final ThreadLocal<Runnable> ACTION = ThreadLocal.withInitial(() -> () -> {});

    public External() {}

    static <T> T with(Runnable action, Supplier<T> call) {
      ACTION.set(action);
      try {
        return call.get();
      } finally {
        ACTION.remove();
      }
    }

    @Override
    public void writeExternal(ObjectOutput out) {
      ACTION.get().run();
    }

    @Override
    public void readExternal(ObjectInput in) {
      ACTION.get().run();
    }
  }

  /** Collects the exceptions that the libraries log or leave uncaught, and their causes. */
  private static final class Reports extends AppenderBase<ILoggingEvent> {
    final Queue<Throwable> logged = new ConcurrentLinkedQueue<>();
    final Queue<Throwable> uncaught = new ConcurrentLinkedQueue<>();

    private final Logger libraries = (Logger) LoggerFactory.getLogger("io.ratiskv");
    private final Logger objects = (Logger) LoggerFactory.getLogger(JavaObjects.class);
    private final Level level = libraries.getLevel();
    private final Thread.UncaughtExceptionHandler handler =
        Thread.getDefaultUncaughtExceptionHandler();

    @Override
    public void start() {
      super.start();
      libraries.setLevel(Level.WARN);
      libraries.setAdditive(false);
      libraries.addAppender(this);
      // Its warning omits the exception, which may quote stored data.
      objects.setLevel(Level.DEBUG);
      Thread.setDefaultUncaughtExceptionHandler((thread, e) -> uncaught.add(e));
    }

    @Override
    protected void append(ILoggingEvent event) {
      if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
        logged.addAll(causes(proxy.getThrowable()));
      }
    }

    @Override
    public void stop() {
      Thread.setDefaultUncaughtExceptionHandler(handler);
      objects.setLevel(null);
      libraries.detachAppender(this);
      libraries.setAdditive(true);
      libraries.setLevel(level);
      super.stop();
    }
  }
}
