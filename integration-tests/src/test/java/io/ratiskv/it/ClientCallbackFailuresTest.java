package io.ratiskv.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Named.named;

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
import io.ratiskv.client.Watch;
import io.ratiskv.client.WatchListener;
import io.ratiskv.embedded.KvMember;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.testing.CallbackFailures;
import io.ratiskv.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Throws from every place where the client calls application code. It needs a real server, which
 * the module of the client does not have.
 */
@Slow
class ClientCallbackFailuresTest extends CallbackFailures {
  /** More data than a client buffers, so that an abandoned scan stays open. */
  private static final KeyRange LARGE = KeyRange.prefix("large/");

  private static final List<Named<Place<ClientCallbackFailuresTest>>> PLACES =
      List.of(
          named("a watch listener", ClientCallbackFailuresTest::watchListener),
          named("a watch listener's ended", ClientCallbackFailuresTest::watchEnded),
          named("a map listener", ClientCallbackFailuresTest::mapListener),
          named("a mirror's action", test -> test.mirror(m -> m.onChange(test::fail))),
          named(
              "a mirror's executor",
              test -> test.mirror(m -> m.onChange(() -> {}, task -> test.fail()))),
          named("onSubscribe", test -> test.subscriber(/* failsAtStart= */ true)),
          named("onNext", test -> test.subscriber(/* failsAtStart= */ false)),
          named("the action of a stale scan", ClientCallbackFailuresTest::staleScan),
          named("a watched map's key decoder", ClientCallbackFailuresTest::keyDecoder),
          named("a decoder", ClientCallbackFailuresTest::decoder),
          named("an encoder", ClientCallbackFailuresTest::encoder),
          named("a watched map's key encoder", ClientCallbackFailuresTest::keyEncoder),
          named("a call listener", ClientCallbackFailuresTest::callListener),
          named("a call tracer", ClientCallbackFailuresTest::callTracer),
          named("the callback executor", ClientCallbackFailuresTest::callbackExecutor),
          named("a task of a direct executor", ClientCallbackFailuresTest::directTask),
          named("the function of transact", ClientCallbackFailuresTest::transact),
          named("the function of read", ClientCallbackFailuresTest::read),
          named("the function of compute", ClientCallbackFailuresTest::compute));

  @TempDir static Path directory;

  private static String members;
  private static KvMember server;
  private static KvClient kv;

  private final String prefix = UUID.randomUUID() + "/";
  private final KeyRange range = KeyRange.prefix(prefix);
  private final String key = prefix + "k";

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

  static Stream<Arguments> rows() {
    return withEachFailure(PLACES);
  }

  @ParameterizedTest(name = "{0} throws {1}")
  @MethodSource("rows")
  void theApplicationLearnsOfItsFailureAndNothingStaysHeld(
      Place<ClientCallbackFailuresTest> place, Supplier<Throwable> kind) throws Throwable {
    run(kind, () -> place.check(this), ClientCallbackFailuresTest::gauge);

    kv.transact(tx -> {
      tx.put(key, "works");
      return null;
    });
    assertThat(result(kv.async().get(key)).valueAsString()).isEqualTo("works");
  }

  private void watchListener() throws Exception {
    CompletableFuture<KvException> end = new CompletableFuture<>();
    var _ =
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
    var _ =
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
    var _ = KvMap.of(kv, prefix, Codec.strings(), Codec.strings()).watch(listener);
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
    var _ = KvMap.of(kv, prefix, failingDecoder(), Codec.strings()).watch(listener);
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
          .execute(() -> {
            runs.incrementAndGet();
            fail();
          });
      assertInterruptRestored();
      awaitReport();
    }
    assertThat(runs).hasValue(1);
  }

  private void transact() {
    assertPassedOn(() ->
        kv.transact(tx -> {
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
}
