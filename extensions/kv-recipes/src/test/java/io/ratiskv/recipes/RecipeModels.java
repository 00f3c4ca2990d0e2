package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.client.Tx;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** For each recipe, a client workload and the invariants that must hold under any fault. */
final class RecipeModels {
  /** The minimum TTL, so that faults make leases expire. */
  private static final Duration TTL = Duration.ofSeconds(1);

  /** One user of a recipe. */
  interface Actor {
    KvClient kv();

    Random random();

    /** May stall until the end of the current fault, as a paused thread would. */
    void mayPause() throws InterruptedException;
  }

  interface Model {
    /** Uses the recipe once, and returns whether that made progress. */
    boolean step(Actor actor) throws InterruptedException;

    /** Checks the final state, after the faults and the actors have stopped. */
    default void check(KvClient kv) throws InterruptedException {}
  }

  private RecipeModels() {}

  static Map<String, Model> all() {
    return Map.of(
        "lock", new Fenced("lock", RecipeModels::lock),
        "reentrant", new Fenced("reentrant", RecipeModels::reentrant),
        "readWrite", new Fenced("readWrite", RecipeModels::readWrite),
        "election", new Fenced("election", RecipeModels::election),
        "semaphore", RecipeModels::semaphore,
        "queue", new Queue(),
        "group", RecipeModels::group,
        "latch", RecipeModels::latch,
        "barrier", new Barrier());
  }

  /** Holders append their token by read-modify-write, which is safe only under mutual exclusion. */
  private record Fenced(String name, Model holder) implements Model {
    @Override
    public boolean step(Actor actor) throws InterruptedException {
      return holder.step(actor);
    }

    @Override
    public void check(KvClient kv) {
      List<Long> tokens =
          Arrays.stream(kv.get(name + "/tokens").valueAsString().strip().split(" ", -1))
              .map(Long::valueOf)
              .toList();
      assertThat(tokens).isSorted().hasSize((int) kv.increment(name + "/updates", 0));
    }
  }

  private static String read(Actor actor, String name) throws InterruptedException {
    String tokens = actor.kv().get(name + "/tokens").valueAsString();
    actor.mayPause();
    return tokens;
  }

  private static boolean write(Actor actor, String name, String read, String key, long token) {
    Transaction update =
        new Transaction()
            .when(key, If.exists())
            .put(name + "/tokens", read + " " + token)
            .increment(name + "/updates", 1);
    return actor.kv().commit(update).applied();
  }

  private static boolean update(Actor actor, String name, Optional<KvLock.Held> acquired)
      throws InterruptedException {
    try (KvLock.Held held = acquired.orElse(null)) {
      return held != null && write(actor, name, read(actor, name), held.key(), held.token());
    }
  }

  private static Duration timeout(Actor actor) {
    return Duration.ofMillis(List.of(0, 5, 50, 5_000).get(actor.random().nextInt(4)));
  }

  private static boolean lock(Actor actor) throws InterruptedException {
    return update(actor, "lock", new KvLock(actor.kv(), "lock", TTL).tryAcquire(timeout(actor)));
  }

  private static boolean reentrant(Actor actor) throws InterruptedException {
    KvReentrantLock lock = new KvReentrantLock(actor.kv(), "reentrant", TTL);
    if (!lock.tryLock(timeout(actor).toMillis(), TimeUnit.MILLISECONDS)) {
      return false;
    }
    try {
      String tokens = read(actor, "reentrant");
      lock.lock();
      lock.unlock();
      return write(actor, "reentrant", tokens, lock.held().key(), lock.held().token());
    } finally {
      lock.unlock();
    }
  }

  private static boolean readWrite(Actor actor) throws InterruptedException {
    KvReadWriteLock lock = new KvReadWriteLock(actor.kv(), "readWrite", TTL);
    if (actor.random().nextBoolean()) {
      return update(actor, "readWrite", lock.tryAcquireToWrite(timeout(actor)));
    }
    try (KvLock.Held held = lock.acquireToRead()) {
      String first = read(actor, "readWrite");
      String second = actor.kv().get("readWrite/tokens").valueAsString();
      if (actor.kv().get(held.key()).found()) {
        assertThat(second).as("no writer beside a reader").isEqualTo(first);
      }
      return false;
    }
  }

  private static boolean election(Actor actor) throws InterruptedException {
    BlockingQueue<Map.Entry<String, Long>> terms = new LinkedBlockingQueue<>();
    LeaderElection.Listener listener =
        new LeaderElection.Listener() {
          @Override
          public void elected(String key, long token) {
            terms.add(Map.entry(key, token));
          }
        };
    try (LeaderElection election = LeaderElection.join(actor.kv(), "election", "", TTL, listener)) {
      Map.Entry<String, Long> term = terms.take();
      String tokens = read(actor, "election");
      if (actor.random().nextInt(4) == 0) {
        election.resign();
      }
      return write(actor, "election", tokens, term.getKey(), term.getValue());
    }
  }

  private static boolean semaphore(Actor actor) throws InterruptedException {
    KvSemaphore semaphore = new KvSemaphore(actor.kv(), "semaphore", 2, TTL);
    try (KvLock.Held held = semaphore.tryAcquire(timeout(actor)).orElse(null)) {
      if (held != null) {
        actor.kv().put("inside/" + held.key(), "", held.lease());
        actor.mayPause();
        assertThat(actor.kv().count(KeyRange.prefix("inside/"))).isLessThanOrEqualTo(2);
      }
      return held != null;
    }
  }

  private static boolean group(Actor actor) throws InterruptedException {
    String name = UUID.randomUUID().toString();
    Semaphore changes = new Semaphore(0);
    try (KvGroup group = KvGroup.join(actor.kv(), "group", name, name, TTL)) {
      group.onChange(changes::release);
      while (!group.members().containsKey(name)) {
        changes.acquire();
      }
      actor.mayPause();
      actor.kv().delete("group#" + name);
      while (!actor.kv().get("group#" + name).found()) {
        changes.acquire();
      }
      group.members().forEach((member, data) -> assertThat(data).isEqualTo(member));
      return true;
    }
  }

  private static boolean latch(Actor actor) throws InterruptedException {
    KvLatch latch = new KvLatch(actor.kv(), "latch/" + UUID.randomUUID(), Duration.ofHours(1));
    latch.trySetCount(2);
    latch.countDown();
    actor.mayPause();
    assertThat(latch.await(Duration.ZERO)).as("open with a count of 1").isFalse();
    latch.countDown();
    assertThat(latch.await(Duration.ZERO)).as("open with a count of 0").isTrue();
    return true;
  }

  private static final class Barrier implements Model {
    private final Map<Long, Integer> parties = new ConcurrentHashMap<>();

    @Override
    public boolean step(Actor actor) throws InterruptedException {
      actor.mayPause();
      var round = new KvBarrier(actor.kv(), "rounds", 2, TTL).await(timeout(actor));
      round.ifPresent(number -> parties.merge(number, 1, Integer::sum));
      return round.isPresent();
    }

    @Override
    public void check(KvClient kv) {
      assertThat(parties.values()).contains(2).allMatch(count -> count <= 2);
    }
  }

  /** Each job is either finished or cancelled, and only once. */
  private static final class Queue implements Model {
    private final Set<String> added = ConcurrentHashMap.newKeySet();
    private volatile String lastScheduled = "";

    @Override
    public boolean step(Actor actor) throws InterruptedException {
      KvWorkQueue queue = new KvWorkQueue(actor.kv(), "queue", TTL);
      String id = UUID.randomUUID().toString();
      Duration delay = Duration.ofMillis(actor.random().nextBoolean() ? 0 : 20);
      switch (actor.random().nextInt(6)) {
        case 0 -> {
          queue.add(id, delay);
          added.add(id);
        }
        case 1 -> {
          run(actor, tx -> queue.schedule(tx, id, id, Instant.now().plus(delay)));
          added.add(id);
          lastScheduled = id;
        }
        case 2 -> run(actor, tx -> cancel(queue, tx, lastScheduled));
        default -> {}
      }
      try (KvWorkQueue.Job job = queue.tryTake(Duration.ofMillis(50)).orElse(null)) {
        actor.mayPause();
        if (job != null && actor.random().nextInt(5) == 0) {
          run(actor, tx -> job.retry(tx, delay));
          return false;
        }
        return job != null && actor.random().nextInt(5) > 0 && finish(job);
      }
    }

    private static void cancel(KvWorkQueue queue, Tx in, String id) {
      if (queue.cancel(in, id)) {
        in.increment("done/" + id, 1);
      }
    }

    private static void run(Actor actor, Consumer<Tx> function) {
      actor
          .kv()
          .transact(tx -> {
            function.accept(tx);
            return null;
          });
    }

    private static boolean finish(KvWorkQueue.Job job) {
      return job.finish(new Transaction().increment("done/" + job.text(), 1));
    }

    @Override
    public void check(KvClient kv) {
      KvWorkQueue queue = new KvWorkQueue(kv, "queue", Duration.ofMinutes(1));
      eventually(() -> {
        queue.tryTake(Duration.ZERO).ifPresent(Queue::finish);
        return queue.size() == 0;
      });
      added.forEach(id -> assertThat(kv.get("done/" + id).valueAsString()).isEqualTo("1"));
      assertThat(kv.count(KeyRange.prefix("queue#"))).isZero();
    }
  }
}
