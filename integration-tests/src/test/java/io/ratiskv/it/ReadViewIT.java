package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Codec;
import io.ratiskv.client.DeadlineExceededException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.GetResult;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.ReadView;
import io.ratiskv.client.Scan;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link KvClient#read}. Server s0 uses RocksDB, and s2 the memory engine. */
@Slow
class ReadViewIT {
  @RegisterExtension static final KvCluster cluster = KvCluster.of(3).withEngines(Engines.MIXED);

  /** Three of these fill a page. */
  private static final String LARGE = "x".repeat(100_000);

  private static final int MAX_OPEN_VIEWS = 100;

  private final KvClient kv = cluster.client();

  @AfterEach
  void close() {
    kv.close();
  }

  private static void makeLeader(String id) {
    Eventually.until(
        id + " is the leader",
        () -> {
          try {
            String leader = cluster.leader();
            return leader.equals(id) || cluster.transferLeadership(leader, id, Eventually.TIMEOUT);
          } catch (IOException e) {
            return false;
          }
        });
  }

  private List<String> fill(String prefix) {
    List<String> keys = IntStream.range(0, 9).mapToObj(i -> prefix + i).toList();
    keys.forEach(key -> kv.put(key, LARGE));
    return keys;
  }

  @ParameterizedTest
  @ValueSource(strings = {"s0", "s2"})
  void allKindsOfReadShowTheStateAtTheCallDespiteLaterWrites(String leader) {
    makeLeader(leader);
    KeyRange range = KeyRange.prefix(leader + "/");
    List<String> keys = fill(leader + "/");
    KvMap<String, Long> typed = KvMap.of(kv, leader + "-typed/", Codec.strings(), Codec.longs());
    typed.put("a", 1L);
    typed.put("unchanged", 7L);
    AtomicInteger runs = new AtomicInteger();

    kv.read(view -> {
      assertThat(runs.incrementAndGet()).isOne();
      kv.deleteRange(range);
      cluster.snapshot(leader);
      kv.put(leader + "/new", "");
      typed.put("a", 2L);
      cluster.snapshot(leader);

      assertThat(view.map(typed).get("a")).isOne();
      assertThat(view.get(leader + "/new").found()).isFalse();
      assertThat(view.map(typed).get("unchanged")).isEqualTo(7);
      assertThat(view.count(range)).isEqualTo(9);
      assertThat(view.getAll(keys)).hasSize(9).allMatch(r -> r.valueAsString().equals(LARGE));
      for (int limit = 1; limit <= 9; limit++) {
        assertThat(keys(view, Scan.of(range).limit(limit))).isEqualTo(keys.subList(0, limit));
      }
      assertThat(keys(view, Scan.of(range).descending().after(keys.get(4))))
          .containsExactly(keys.get(3), keys.get(2), keys.get(1), keys.get(0));
      Stream<Integer> nested =
          view.stream(Scan.of(range))
              .filter(entry -> view.get(entry.key()).version() == entry.version())
              .map(entry -> view.scan(Scan.of(range).after(entry.key())).size());
      assertThat(nested).containsExactly(8, 7, 6, 5, 4, 3, 2, 1, 0);
      return null;
    });
  }

  private static List<String> keys(ReadView view, Scan scan) {
    return view.stream(scan).map(Entry::keyAsString).toList();
  }

  @Test
  void getsAndCountsMayExceedTheLimitsOfOneRequest() {
    String prefix = "many/" + "k".repeat(200);
    List<String> keys = IntStream.range(0, 3000).mapToObj(i -> prefix + i).toList();
    keys.stream().map(key -> kv.async().put(key, key)).toList().forEach(CompletableFuture::join);

    List<GetResult> results = kv.read(view -> view.getAll(keys));
    long count = kv.read(view -> view.count(KeyRange.prefix(prefix)));

    assertThat(results).map(GetResult::valueAsString).isEqualTo(keys);
    assertThat(count).isEqualTo(keys.size());
  }

  @Test
  void theFunctionRunsAgainAfterALeaderChangeEvenIfItSwallowsTheException() {
    kv.put("moved", "old");
    String seen =
        kv.read(view -> {
          String first = view.get("moved").valueAsString();
          if (first.equals("old")) {
            makeLeader(cluster.idsBut(cluster.leader()).get(0));
            try (KvClient other = cluster.client()) {
              other.put("moved", "new");
            }
          }
          try {
            return first + " " + view.get("moved").valueAsString();
          } catch (RuntimeException e) {
            return "swallowed";
          }
        });
    assertThat(seen).isEqualTo("new new");
  }

  @Test
  void aViewEndsWithItsFunctionOrItsDeadline() {
    Stream<Entry> escaped = kv.read(view -> view.stream(Scan.of(KeyRange.all())));
    assertThatIllegalStateException().isThrownBy(escaped::toList);

    KvClient patient = kv.withTimeout(Duration.ofHours(1));
    for (int i = 0; i < MAX_OPEN_VIEWS; i++) {
      patient.read(view -> null);
    }
    assertThatTheLeaderHasRoomForAView();
    whileViewsAreOpen(MAX_OPEN_VIEWS, ReadViewIT::assertThatTheLeaderHasRoomForAView);

    KvClient hurried = kv.withTimeout(Duration.ofMillis(200));
    assertThatThrownBy(() ->
            hurried.read(
                view -> Stream.generate(() -> view.get("none")).anyMatch(GetResult::found)))
        .isInstanceOf(DeadlineExceededException.class)
        .hasMessageContainingAll("200 ms", "withTimeout");
  }

  private static void assertThatTheLeaderHasRoomForAView() {
    try (KvClient other = cluster.client()) {
      long keys = other.read(view -> view.count(KeyRange.prefix("none/")));
      assertThat(keys).isZero();
    }
  }

  /** Runs a task inside nested functions, none of which returns at its deadline. */
  private void whileViewsAreOpen(int views, Runnable task) {
    AtomicBoolean isOpen = new AtomicBoolean();
    while (!isOpen.get()) {
      try {
        kv.withTimeout(Duration.ofSeconds(2))
            .read(view -> {
              isOpen.set(true);
              if (views > 1) {
                whileViewsAreOpen(views - 1, task);
              } else {
                task.run();
              }
              return null;
            });
      } catch (DeadlineExceededException e) {
        // On a busy machine, opening the view can take longer than its short timeout.
        if (isOpen.get()) {
          throw e;
        }
      }
    }
  }

  @Test
  void viewsBeyondTheLimitWaitWhileScansWritesAndNestedViewsContinue() throws Exception {
    fill("busy/");
    KeyRange range = KeyRange.prefix("busy/");
    AtomicInteger started = new AtomicInteger();
    CompletableFuture<Void> proceed = new CompletableFuture<>();
    ExecutorService threads = Executors.newCachedThreadPool();
    try (KvClient other = cluster.client()) {
      List<Future<Long>> counts = new ArrayList<>();
      for (int i = 0; i < 200; i++) {
        KvClient client = i % 2 == 0 ? kv : other;
        Callable<Long> report =
            () ->
                client.read(view -> {
                  started.incrementAndGet();
                  proceed.join();
                  long nested = client.read(inner -> inner.count(range));
                  assertThat(nested).isEqualTo(9);
                  return view.count(range);
                });
        counts.add(threads.submit(report));
      }
      Eventually.until("the limit is reached", () -> started.get() >= 100);

      assertThat(kv.put("busy/0", LARGE).applied()).isTrue();
      assertThat(kv.scan(range)).hasSize(9);
      try (KvClient late = cluster.client()) {
        KvClient hurried = late.withTimeout(Duration.ofSeconds(3));
        assertThatThrownBy(() -> hurried.read(view -> view.count(range)))
            .hasMessageContaining("limit on open read views")
            .hasMessageNotContaining("stopped sending");
      }

      proceed.complete(null);
      for (Future<Long> count : counts) {
        assertThat(count.get()).isEqualTo(9);
      }
    } finally {
      proceed.complete(null);
      threads.shutdownNow();
    }
  }
}
