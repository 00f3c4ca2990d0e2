package io.ratiskv.recipes;

import static io.ratiskv.recipes.Background.LONG;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.ratiskv.client.Codec;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvMap;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.OpenTx;
import io.ratiskv.client.RequestId;
import io.ratiskv.client.Scan;
import io.ratiskv.client.Transaction;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CancellationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** One use of every kind of blocking call and of every recipe. Each needs the cluster. */
final class BlockingCalls {
  /** A use of the keys that start with {@code name}. */
  @FunctionalInterface
  interface Use {
    void run(KvClient kv, String name) throws Exception;
  }

  private static final Duration TTL = Duration.ofHours(1);

  private BlockingCalls() {}

  static Map<String, Use> all() {
    Map<String, Use> all = new LinkedHashMap<>();
    addWrites(all);
    addReads(all);
    addFutures(all);
    addRecipes(all);
    return all;
  }

  private static void addWrites(Map<String, Use> all) {
    all.put("put", (kv, name) -> kv.put(name, "v"));
    all.put("append", (kv, name) -> kv.append(name, "v"));
    all.put("increment", (kv, name) -> kv.increment(name, 1));
    all.put("expire", (kv, name) -> kv.expire(name, Expiry.after(TTL)));
    all.put("delete", KvClient::delete);
    all.put("deleteRange", (kv, name) -> kv.deleteRange(KeyRange.prefix(name)));
    all.put("commit", (kv, name) -> kv.commit(new Transaction().put(name, "v")));
    all.put("lease", (kv, name) -> kv.lease(TTL).close());
    all.put("resolve", (kv, name) -> kv.resolve(RequestId.parse("0-5-7-0")));
    all.put(
        "map",
        (kv, name) ->
            KvMap.of(kv, name + "/", Codec.strings(), Codec.longs()).merge("k", 1L, Long::sum));
    all.put(
        "transact",
        (kv, name) ->
            kv.transact(tx -> {
              tx.put(name, "found: " + tx.get(name).found());
              return name;
            }));
    all.put(
        "begin",
        (kv, name) -> {
          try (OpenTx tx = kv.begin()) {
            tx.put(name, "found: " + tx.get(name).found());
            tx.commit();
          }
        });
  }

  private static void addReads(Map<String, Use> all) {
    all.put("get", KvClient::get);
    all.put("getAll", (kv, name) -> kv.getAll(name, name + "2"));
    all.put("scan", (kv, name) -> kv.scan(KeyRange.prefix(name)).forEach(entry -> {}));
    all.put("count", (kv, name) -> kv.count(KeyRange.prefix(name)));
    all.put("read", (kv, name) -> kv.read(view -> view.get(name)));
    all.put("stale get", (kv, name) -> kv.stale().get(name));
    all.put(
        "stale scan", (kv, name) -> kv.stale().scan(Scan.of(KeyRange.prefix(name)), entry -> {}));
    all.put(
        "mirror",
        (kv, name) -> {
          try (Mirror mirror = kv.mirror(KeyRange.prefix(name))) {
            mirror.awaitVersion(kv.put(name, "v").version());
          }
        });
  }

  private static void addFutures(Map<String, Use> all) {
    all.put("future put", (kv, name) -> kv.async().put(name, "v").get());
    all.put("future get", (kv, name) -> kv.async().get(name).get(1, TimeUnit.HOURS));
    all.put("future count", (kv, name) -> kv.async().count(KeyRange.prefix(name)).get());
    all.put(
        "future deleteRange", (kv, name) -> kv.async().deleteRange(KeyRange.prefix(name)).get());
    all.put("future lease", (kv, name) -> kv.async().lease(TTL).get().close());
  }

  private static void addRecipes(Map<String, Use> all) {
    all.put("lock", (kv, name) -> new KvLock(kv, name, TTL).acquire().close());
    all.put("semaphore", (kv, name) -> new KvSemaphore(kv, name, 2, TTL).acquire().close());
    all.put("read lock", (kv, name) -> new KvReadWriteLock(kv, name, TTL).acquireToRead().close());
    all.put("barrier", (kv, name) -> new KvBarrier(kv, name, 1, TTL).await(LONG));
    all.put(
        "reentrant lock",
        (kv, name) -> {
          Lock lock = new KvReentrantLock(kv, name, TTL);
          lock.lockInterruptibly();
          lock.unlock();
        });
    all.put(
        "latch",
        (kv, name) -> {
          KvLatch latch = new KvLatch(kv, name, TTL);
          latch.trySetCount(1);
          latch.countDown();
          latch.await(LONG);
        });
    all.put(
        "queue",
        (kv, name) -> {
          KvWorkQueue queue = new KvWorkQueue(kv, name, TTL);
          queue.tryTake(Duration.ofMillis(1)).ifPresent(KvWorkQueue.Job::close);
          queue.add("job");
          queue.take().finish();
        });
    all.put(
        "log",
        (kv, name) -> {
          KvLog<String> log = new KvLog<>(kv, name, Codec.strings());
          log.append("item");
          assertThatExceptionOfType(CancellationException.class)
              .isThrownBy(() ->
                  log.follow(
                      0,
                      item -> {
                        throw new CancellationException();
                      }));
        });
    all.put(
        "group",
        (kv, name) -> {
          try (KvGroup group = KvGroup.join(kv, name, "me", "", TTL)) {
            group.members();
          }
        });
    all.put(
        "election",
        (kv, name) -> {
          try (var election =
              LeaderElection.join(kv, name, "me", TTL, new LeaderElection.Listener() {})) {
            election.leader();
          }
        });
  }
}
