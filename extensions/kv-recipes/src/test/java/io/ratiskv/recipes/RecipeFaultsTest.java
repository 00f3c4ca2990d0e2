package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Lease;
import io.ratiskv.recipes.RecipeModels.Model;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs the {@link RecipeModels} together under seeded interrupts, pauses, partitions and leader
 * changes. After each fault every recipe must make progress. {@code -Dseed=…} repeats the choices,
 * though not the timing; {@code -Drounds=…} runs longer.
 */
@Slow
@ExtendWith(KvClusterExtension.class)
class RecipeFaultsTest {
  private static final long SEED = TestSeed.next();
  private static final int ACTORS = 3;

  private final Random random = new Random(SEED);
  private final Map<String, Model> models = new TreeMap<>(RecipeModels.all());
  private final List<Worker> workers = new ArrayList<>();

  /** Counted down when the current fault ends; actors that pause wait for it. */
  private volatile CountDownLatch fault = new CountDownLatch(0);

  private volatile boolean isStopping;

  @TestFactory
  Stream<DynamicTest> recipesStaySafeAndMakeProgress(TestCluster cluster, KvClient kv)
      throws Exception {
    System.out.println("RecipeFaultsTest: -Dseed=" + SEED);
    KvClient patient = kv.withTimeout(Background.LONG);
    try (KvClient one = cluster.client().timeout(Duration.ofSeconds(3)).build();
        KvClient other = cluster.client().timeout(Duration.ofSeconds(3)).build()) {
      models.forEach((name, model) -> {
        for (int i = 0; i < ACTORS; i++) {
          workers.add(new Worker(name, model, i == 0 ? one : other, random.nextLong()));
        }
      });
      workers.forEach(Worker::start);
      try {
        injectFaults(cluster, patient);
      } finally {
        isStopping = true;
        fault.countDown();
        eventually(() -> {
          workers.forEach(worker -> worker.thread.interrupt());
          return workers.stream().allMatch(worker -> worker.thread.isDone());
        });
      }
      for (String name :
          List.of("lock", "reentrant", "readWrite", "election", "semaphore", "group")) {
        eventually(() -> patient.count(KeyRange.prefix(name + "#")) == 0);
      }
    }
    return models.keySet().stream()
        .map(name -> DynamicTest.dynamicTest(name + ", seed " + SEED, () -> check(name, patient)));
  }

  private void injectFaults(TestCluster cluster, KvClient kv) throws Exception {
    List<Runnable> faults =
        new ArrayList<>(
            List.of(
                () -> cluster.restart(cluster.killLeader()),
                () -> partitionLeader(cluster),
                () -> loseQuorum(cluster, kv)));
    awaitProgress();
    for (int round = Integer.getInteger("rounds", 1); round > 0; round--) {
      Collections.shuffle(faults, random);
      for (Runnable next : faults) {
        fault = new CountDownLatch(1);
        interruptSome();
        next.run();
        interruptSome();
        fault.countDown();
        awaitProgress();
      }
    }
  }

  private static void partitionLeader(TestCluster cluster) {
    String old = cluster.partitionLeader();
    assertThat(cluster.leader()).isNotEqualTo(old);
    cluster.heal();
  }

  /** Kills a majority until every lease has been lost, then restarts it. */
  private static void loseQuorum(TestCluster cluster, KvClient kv) {
    Lease canary = kv.lease(Duration.ofMillis(1_500));
    List<String> majority = cluster.servers().subList(0, 2);
    majority.forEach(cluster::kill);
    canary.lost().join();
    majority.forEach(cluster::restart);
  }

  private void interruptSome() {
    workers.stream().filter(any -> random.nextInt(4) == 0).forEach(w -> w.thread.interrupt());
  }

  /**
   * Waits until every recipe makes progress. A failed worker counts as progress here, because its
   * recipe's test reports the failure.
   */
  private void awaitProgress() {
    workers.forEach(Worker::allowSteps);
    for (String name : models.keySet()) {
      eventually(() -> {
        List<Worker> own = workersOf(name);
        boolean isDone = own.stream().anyMatch(w -> w.successes.get() >= 2 || w.thread.isDone());
        if (!isDone) {
          own.forEach(Worker::keepGoing);
        }
        return isDone;
      });
    }
    workers.forEach(Worker::allowSteps);
  }

  private List<Worker> workersOf(String name) {
    return workers.stream().filter(worker -> worker.name.equals(name)).toList();
  }

  private void check(String name, KvClient kv) throws Exception {
    for (Worker worker : workersOf(name)) {
      worker.thread.get(0, TimeUnit.SECONDS);
    }
    models.get(name).check(kv);
  }

  private final class Worker implements RecipeModels.Actor {
    /** Bounds the work between two faults, so that the test does not saturate a small machine. */
    private static final int STEPS = 6;

    private final String name;
    private final Model model;
    private final KvClient kv;
    private final Random choices;
    private final Semaphore steps = new Semaphore(0);
    private final AtomicInteger successes = new AtomicInteger();
    private Background<Void> thread;

    Worker(String name, Model model, KvClient kv, long seed) {
      this.name = name;
      this.model = model;
      this.kv = kv;
      this.choices = new Random(seed);
    }

    void start() {
      thread = Background.start(this::run);
    }

    void allowSteps() {
      successes.set(0);
      steps.drainPermits();
      steps.release(STEPS);
    }

    void keepGoing() {
      steps.drainPermits();
      steps.release();
    }

    private Void run() {
      while (!isStopping) {
        try {
          steps.acquire();
          successes.addAndGet(model.step(this) ? 1 : 0);
        } catch (InterruptedException | KvException expected) {
          var _ = Thread.interrupted();
        }
      }
      return null;
    }

    @Override
    public KvClient kv() {
      return kv;
    }

    @Override
    public Random random() {
      return choices;
    }

    @Override
    public void mayPause() throws InterruptedException {
      if (choices.nextBoolean()) {
        fault.await();
      }
    }
  }
}
