package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Tx;
import io.ratiskv.recipes.KvBarrier;
import io.ratiskv.recipes.KvGroup;
import io.ratiskv.recipes.KvLatch;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.recipes.KvReadWriteLock;
import io.ratiskv.recipes.KvReentrantLock;
import io.ratiskv.recipes.KvSemaphore;
import io.ratiskv.recipes.KvWorkQueue;
import io.ratiskv.recipes.LeaderElection;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.Lock;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;
import org.springframework.cache.Cache;

/** Tests the rule for plain calls with the recipes and frameworks that an application uses. */
@Slow
@ExtendWith(KvClusterExtension.class)
class PlainCallsTest {
  private static final Duration TTL = Duration.ofMinutes(1);
  private static final JavaObjects OBJECTS = new JavaObjects(List.of(), null);
  private static KvClient strict;

  @BeforeAll
  static void connect(TestCluster cluster) {
    strict = cluster.client().timeout(TTL).strictTransactions(true).build();
  }

  @AfterAll
  static void close() {
    strict.close();
  }

  private static void assertCommits(KvClient kv, ThrowingConsumer<Tx> work) {
    String written =
        kv.transact(
            tx -> {
              String value = "after " + tx.get("order").version();
              work.accept(tx);
              tx.put("order", value);
              return value;
            });
    assertThat(kv.get("order").valueAsString()).isEqualTo(written);
  }

  @Test
  void aStrictFunctionMayUseACacheWhoseLoaderReadsThroughTheTransaction() {
    var settings = new KvFrameworkProperties.Cache(TTL, Map.of());
    var caches = new KvCacheManager(strict, "cache/", settings, OBJECTS, StoreUsage.UNKNOWN);
    try {
      Cache cache = caches.getCache("orders");
      assertCommits(
          strict,
          tx -> {
            assertThat(cache.get("a", () -> tx.get("missing").found())).isFalse();
            cache.put("b", "1");
            assertThat(cache.putIfAbsent("b", "2").get()).isEqualTo("1");
            cache.evict("a");
            cache.clear();
          });
    } finally {
      caches.destroy();
    }
  }

  @Test
  void aStrictFunctionMayUseSessionsShedLockAndMetadata() {
    var sessions = new KvSessionRepository(strict, new SessionFormat("sessions/", TTL, OBJECTS));
    var metadata = new KvMetadataStore(strict, "metadata/");
    assertCommits(
        strict,
        tx -> {
          KvSession created = sessions.createSession();
          sessions.save(created);
          KvSession found = sessions.findById(created.getId());
          found.setAttribute("cart", "pears");
          String id = found.changeSessionId();
          sessions.save(found);
          sessions.deleteById(id);
          var job = new LockConfiguration(Instant.now(), "job", TTL, Duration.ZERO);
          new KvLockProvider(strict, "shedlock/").lock(job).orElseThrow().unlock();
          metadata.putIfAbsent("file", "seen");
          assertThat(metadata.remove("file")).isEqualTo("seen");
        });
  }

  @Test
  void aStrictFunctionMayUseEveryRecipe() {
    assertCommits(
        strict,
        tx -> {
          new KvLock(strict, "lock", TTL).acquire().close();
          new KvSemaphore(strict, "permits", 2, TTL).acquire().close();
          new KvReadWriteLock(strict, "shared", TTL).acquireToRead().close();
          for (Lock lock :
              List.of(
                  new KvReentrantLock(strict, "again", TTL),
                  new KvLockRegistry(strict, "locks/").obtain("a"))) {
            lock.lock();
            lock.unlock();
          }
          KvLatch latch = new KvLatch(strict, "latch", TTL);
          assertThat(latch.trySetCount(1)).isTrue();
          latch.countDown();
          assertThat(latch.await(TTL)).isTrue();
          assertThat(new KvBarrier(strict, "barrier", 1, TTL).await(TTL)).isPresent();
          try (KvGroup group = KvGroup.join(strict, "group", "a", "", TTL)) {
            group.setData("busy");
          }
          LeaderElection.join(strict, "election", "a", TTL, new LeaderElection.Listener() {})
              .close();
          KvWorkQueue queue = new KvWorkQueue(strict, "jobs", TTL);
          queue.add("first");
          queue.take().finish(tx);
          queue.add(tx, "second", TTL);
        });
  }

  @Test
  void functionsThatShareAWrapperWarnOnceEach(TestCluster cluster) {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    Logger logger = (Logger) LoggerFactory.getLogger(Tx.class);
    logger.setLevel(Level.WARN);
    logger.addAppender(log);
    try (KvClient kv = cluster.client().timeout(TTL).build()) {
      for (int i = 0; i < 2; i++) {
        assertCommits(kv, tx -> tx.put("pears", "" + kv.get("pears").found()));
        assertCommits(kv, tx -> tx.put("plums", "" + kv.get("plums").found()));
      }
    } finally {
      logger.detachAppender(log);
      logger.setLevel(null);
    }
    assertThat(log.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .satisfiesExactly(
            first -> assertThat(first).contains("pears"),
            second -> assertThat(second).contains("plums"));
  }
}
