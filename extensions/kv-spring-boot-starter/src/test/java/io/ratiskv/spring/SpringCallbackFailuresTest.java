package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.api.Named.named;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.embedded.KvMember;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.CallbackFailures;
import io.ratiskv.testing.Slow;
import java.io.Externalizable;
import java.io.ObjectInput;
import java.io.ObjectOutput;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache;

/** Throws from every place where the starter calls application code. */
@Slow
class SpringCallbackFailuresTest extends CallbackFailures {
  private static final Logger OBJECTS_LOG = (Logger) LoggerFactory.getLogger(JavaObjects.class);
  private static final Duration TTL = Duration.ofMinutes(1);

  private static final List<Named<Place<SpringCallbackFailuresTest>>> PLACES =
      List.of(
          named("a cache loader", SpringCallbackFailuresTest::cacheLoader),
          named("a serializer", SpringCallbackFailuresTest::serializer),
          named("a deserializer", SpringCallbackFailuresTest::deserializer),
          named("writeExternal", SpringCallbackFailuresTest::writeExternal),
          named("readExternal", SpringCallbackFailuresTest::readExternal),
          named("a session listener", SpringCallbackFailuresTest::sessionListener));

  @TempDir static Path directory;

  private static KvMember server;
  private static KvClient kv;

  private final String prefix = UUID.randomUUID() + "/";
  private final String key = prefix + "k";
  private final MeterRegistry metrics = new SimpleMeterRegistry();

  @BeforeAll
  static void start() throws Exception {
    // Its warning omits the exception, which may quote stored data.
    OBJECTS_LOG.setLevel(Level.DEBUG);
    String members = "n1=127.0.0.1:%d/127.0.0.1:%d".formatted(FreePorts.next(), FreePorts.next());
    server = KvMember.builder("n1", members, directory.resolve("n1")).start();
    assertThat(server.awaitRunning(Duration.ofMinutes(1))).isTrue();
    kv = server.client().withTimeout(Duration.ofSeconds(WAIT_SECONDS));
  }

  @AfterAll
  static void stop() {
    OBJECTS_LOG.setLevel(null);
    server.close();
  }

  static Stream<Arguments> rows() {
    return withEachFailure(PLACES);
  }

  @ParameterizedTest(name = "{0} throws {1}")
  @MethodSource("rows")
  void theApplicationLearnsOfItsFailureAndNothingStaysHeld(
      Place<SpringCallbackFailuresTest> place, Supplier<Throwable> kind) throws Throwable {
    run(kind, () -> place.check(this), SpringCallbackFailuresTest::gauge);

    kv.transact(tx -> {
      tx.put(key, "works");
      return null;
    });
    assertThat(result(kv.async().get(key)).valueAsString()).isEqualTo("works");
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
          assertThat(
                  metrics
                      .get("ratiskv.cache.skipped")
                      .tag("reason", "not-serializable")
                      .functionCounter()
                      .count())
              .isOne();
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
            kv,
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

  private void assertAbsent(Supplier<Object> read) {
    if (failure instanceof Error) {
      assertPassedOn(read::get);
      return;
    }
    assertThat(read.get()).isNull();
    assertInterruptRestored();
    awaitReport();
  }

  private static double gauge(String name) {
    return server.metrics().collect().stream()
        .filter(metric -> metric.getMetadata().getName().equals(name))
        .mapToDouble(metric -> ((GaugeSnapshot) metric).getDataPoints().get(0).getValue())
        .findAny()
        .orElseThrow();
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
            name -> TTL,
            null,
            new JavaObjects(List.of(), null, serializer),
            StoreUsage.UNKNOWN);
    new CacheMetrics(metrics).bind(caches);
    try {
      check.accept(caches.getCache("cache"));
    } finally {
      caches.destroy();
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
}
