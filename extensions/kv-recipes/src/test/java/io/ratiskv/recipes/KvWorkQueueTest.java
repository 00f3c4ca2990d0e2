package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ratiskv.client.Codec;
import io.ratiskv.client.Entry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KeySelector;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.TransactionResult;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Slow
@ExtendWith(KvClusterExtension.class)
class KvWorkQueueTest {
  private static final Duration TTL = Duration.ofSeconds(2);

  @Test
  void aJobFinishesExactlyOnceDespiteAbandonedAndLateAttempts(KvClient kv) throws Exception {
    KvWorkQueue queue = new KvWorkQueue(kv, "mail", Duration.ofMinutes(5));
    assertThat(queue.tryTake(Duration.ZERO)).isEmpty();
    assertThat(queue.tryTake(Duration.ofMillis(50))).isEmpty();
    FutureTask<KvWorkQueue.Job> waiting = startTask(queue::take);
    queue.add("anna");
    KvWorkQueue.Job first = waiting.get(30, TimeUnit.SECONDS);
    assertThat(first.text()).isEqualTo("anna");
    assertThat(queue.tryTake(Duration.ZERO)).as("it is taken").isEmpty();

    waiting = startTask(queue::take);
    first.close();
    KvWorkQueue.Job second = waiting.get(30, TimeUnit.SECONDS);
    assertThat(second.text()).isEqualTo("anna");
    assertThat(second.token()).isGreaterThan(first.token());
    assertThat(first.finish(new Transaction().put("sent", "late"))).isFalse();
    assertThat(second.finish(new Transaction().put("sent", "once").when("no", If.exists())))
        .isFalse();
    assertThat(second.isHeld()).isTrue();
    assertThat(second.finish(new Transaction().put("sent", "once"))).isTrue();
    assertThat(second.finish()).isFalse();
    second.close();
    assertThat(kv.get("sent").valueAsString()).isEqualTo("once");
    assertThat(queue.tryTake(Duration.ZERO)).isEmpty();

    Transaction order = queue.add(new Transaction().when("no", If.exists()), "never");
    assertThat(kv.commit(order).applied()).isFalse();
    assertThat(queue.tryTake(Duration.ZERO)).isEmpty();
  }

  @Test
  void aJobIsAddedAndFinishedExactlyIfABranchedTransactionApplies(KvClient kv) throws Exception {
    KvWorkQueue queue = new KvWorkQueue(kv, "branched", Duration.ofMinutes(1));
    for (int request = 0; request < 3; request++) {
      Transaction once = new Transaction().when("once", If.absent()).put("once", "");
      assertThat(kv.commit(queue.add(once, "1").otherwise()).applied()).isEqualTo(request == 0);
      assertThat(queue.size()).isOne();
    }
    KeySelector none = KeySelector.prefix("no/");
    Transaction skips = queue.typed(Codec.longs()).add(new Transaction(), 2L).select(none);
    assertThat(kv.commit(skips.put("skipped", "")).applied()).isTrue();
    assertThat(kv.get("skipped").found()).isFalse();

    for (String text : List.of("1", "2")) {
      try (KvWorkQueue.Job job = queue.tryTake(Duration.ZERO).orElseThrow()) {
        assertThat(job.text()).isEqualTo(text);
        assertThat(job.finish(new Transaction().select(none))).isTrue();
      }
    }
    assertThat(queue.size()).isZero();
    assertThatIllegalArgumentException().isThrownBy(() -> new Transaction().include(skips));
  }

  @Test
  void anIncludedWriteAfterASelectionKeepsItsPositionAndIsNotSeenByEarlierOperations(KvClient kv) {
    long version = kv.put("depot/van", "free").version();
    KeySelector van = KeySelector.prefix("depot/van");
    Transaction load = new Transaction().put("depot/load", "pears");
    for (KeySelector selector : List.of(KeySelector.prefix("depot/"), van)) {
      TransactionResult result =
          kv.commit(new Transaction().select(selector).include(load).get("depot/van"));
      assertThat(result.number(0)).isEqualTo(version);
      assertThat(result.number(1)).isEqualTo("pears".length());
      assertThat(result.value(2).valueAsString()).isEqualTo("free");
    }

    var _ =
        kv.commit(
            new Transaction().select(van).deleteRange(KeyRange.prefix("depot/")).include(load));
    assertThat(kv.count(KeyRange.prefix("depot/"))).isOne();
  }

  @Test
  void concurrentWorkersFinishEachJobExactlyOnceAcrossALeaderFailover(
      TestCluster cluster, KvClient kv) throws Exception {
    int jobs = 60;
    AtomicInteger done = new AtomicInteger();
    KvWorkQueue queue = new KvWorkQueue(kv, "count", Duration.ofSeconds(10));
    List<FutureTask<Void>> workers = new ArrayList<>();
    for (int worker = 0; worker < 4; worker++) {
      workers.add(
          startTask(() -> {
            while (done.get() < jobs) {
              done.addAndGet(work(queue.tryTake(Duration.ofMillis(200))));
            }
            return null;
          }));
    }
    for (int job = 0; job < jobs; job++) {
      queue.add("job " + job);
      if (job == jobs / 2) {
        cluster.killLeader();
      }
    }
    for (FutureTask<Void> worker : workers) {
      worker.get(60, TimeUnit.SECONDS);
    }
    assertThat(done).hasValue(jobs);
    try (Stream<Entry> counts = kv.scan(KeyRange.prefix("done/"))) {
      assertThat(counts.map(Entry::valueAsString)).hasSize(jobs).containsOnly("1");
    }
  }

  @Test
  void aWorkerKeepsWaitingEvenIfTheServersLoseTheirChangeHistory(TestCluster cluster)
      throws Exception {
    try (KvClient kv = cluster.client().timeout(Duration.ofSeconds(30)).build()) {
      KvWorkQueue queue = new KvWorkQueue(kv, "restart", TTL);
      FutureTask<KvWorkQueue.Job> waiting = startTask(queue::take);
      // Write enough that the last write happens after the worker has started to wait.
      for (int i = 0; i < 300; i++) {
        kv.put("other", "x");
      }
      cluster.snapshotNow();
      List<String> servers = cluster.servers();
      servers.forEach(cluster::kill);
      servers.forEach(cluster::restart);
      kv.put("other", "y");
      queue.add("after");
      assertThat(waiting.get(30, TimeUnit.SECONDS).text()).isEqualTo("after");
    }
  }

  @Test
  void aWorkerKeepsWaitingIfAJobBecomesDueDuringAnOutage(TestCluster cluster, KvClient kv)
      throws Exception {
    AtomicReference<Instant> now = new AtomicReference<>(Instant.EPOCH);
    new KvWorkQueue(kv, "outage", TTL).withClock(now::get).add("reminder", Duration.ofDays(1));
    KvClient impatient = kv.withTimeout(Duration.ofSeconds(3));
    KvWorkQueue queue = new KvWorkQueue(impatient, "outage", TTL).withClock(now::get);
    Background<KvWorkQueue.Job> worker = Background.start(queue::take);
    eventually(() -> worker.isIn(FreeJobs.class));
    // Write enough that the watch has started.
    for (int i = 0; i < 50; i++) {
      kv.put("other", "x");
    }

    List<String> servers = cluster.servers();
    servers.forEach(cluster::kill);
    now.set(Instant.EPOCH.plus(Duration.ofDays(1)));
    eventually(() -> worker.isIn(WaitingJobs.class));
    eventually(() -> !worker.isIn(WaitingJobs.class));
    servers.forEach(cluster::restart);
    assertThat(worker.result().text()).isEqualTo("reminder");
  }

  /** Finishes the job, if there is one, and returns the number of jobs finished. */
  private static int work(Optional<KvWorkQueue.Job> taken) {
    if (taken.isEmpty()) {
      return 0;
    }
    try (KvWorkQueue.Job job = taken.get()) {
      return job.finish(new Transaction().increment("done/" + job.text(), 1)) ? 1 : 0;
    }
  }

  private static <T> FutureTask<T> startTask(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    new Thread(future).start();
    return future;
  }
}
