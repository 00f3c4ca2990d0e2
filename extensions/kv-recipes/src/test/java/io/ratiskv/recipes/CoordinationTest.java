package io.ratiskv.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Transaction;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the semaphore, lock variants, latch, barrier and group on one shared cluster. */
@Slow
@ExtendWith(KvClusterExtension.class)
class CoordinationTest {
  /** Longer than all waits of a test, so that no pause of the machine ends a lease. */
  private static final Duration TTL = Duration.ofMinutes(5);

  /** For a lease that an outage must end. */
  private static final Duration SHORT_TTL = Duration.ofSeconds(2);

  private static final Duration LONG = Duration.ofSeconds(30);

  private static TestCluster cluster;
  private static KvClient kv;

  @BeforeAll
  static void start(TestCluster shared) {
    cluster = shared;
    kv = shared.client().timeout(LONG).build();
  }

  @AfterAll
  static void stop() {
    kv.close();
  }

  @Test
  void aSemaphoreLimitsItsHoldersAndGrantsPermitsInArrivalOrder() throws Exception {
    KvSemaphore semaphore = new KvSemaphore(kv, "semaphore", 2, TTL);
    KvLock.Held first = semaphore.acquire();
    KvLock.Held second = semaphore.tryAcquire(Duration.ZERO).orElseThrow();
    assertThat(semaphore.tryAcquire(Duration.ZERO)).isEmpty();
    assertThat(semaphore.tryAcquire(Duration.ofMillis(50))).isEmpty();
    FutureTask<KvLock.Held> third = startTask(semaphore::acquire);
    awaitKeys("semaphore#", 3);
    FutureTask<KvLock.Held> fourth = startTask(semaphore::acquire);
    awaitKeys("semaphore#", 4);

    second.close();
    KvLock.Held next = get(third);
    assertThat(next.token()).isGreaterThan(second.token());
    assertThat(fourth.isDone()).isFalse();
    Transaction write = new Transaction().put("report", "x").when(first.key(), If.exists());
    assertThat(kv.commit(write).applied()).isTrue();
    first.close();
    assertThat(kv.commit(write).applied()).isFalse();
    get(fourth).close();
    next.close();
    awaitKeys("semaphore#", 0);
  }

  @Test
  void aSemaphoreWaiterWhoseKeyIsDeletedRejoinsTheQueue() throws Exception {
    KvSemaphore semaphore = new KvSemaphore(kv, "lost", 1, TTL);
    KvLock.Held first = semaphore.acquire();
    FutureTask<KvLock.Held> waiting = startTask(semaphore::acquire);
    awaitKeys("lost#", 2);
    kv.deleteRange(KeyRange.prefix("lost#"));
    try (KvLock.Held next = get(waiting)) {
      assertThat(kv.get(next.key()).version()).isEqualTo(next.token());
    }
    first.close();
  }

  @Test
  void readersShareTheLockAndDoNotOvertakeAWaitingWriter() throws Exception {
    KvReadWriteLock lock = new KvReadWriteLock(kv, "book", TTL);
    KvLock.Held reader = lock.acquireToRead();
    lock.tryAcquireToRead(Duration.ZERO).orElseThrow().close();
    assertThat(lock.tryAcquireToWrite(Duration.ZERO)).isEmpty();
    FutureTask<KvLock.Held> writer = startTask(lock::acquireToWrite);
    awaitKeys("book#", 2);
    assertThat(lock.tryAcquireToRead(Duration.ZERO)).isEmpty();

    reader.close();
    KvLock.Held written = get(writer);
    FutureTask<KvLock.Held> later = startTask(lock::acquireToRead);
    awaitKeys("book#", 2);
    assertThat(later.isDone()).isFalse();
    written.close();
    get(later).close();
  }

  @Test
  void aReentrantLockIsHeldUntilEveryLockCallIsUnlocked() throws Exception {
    KvReentrantLock lock = new KvReentrantLock(kv, "module", TTL);
    KvReentrantLock other = new KvReentrantLock(kv, "module", TTL);
    lock.lock();
    assertThat(lock.tryLock()).isTrue();
    assertThat(lock.held().isHeld()).isTrue();
    assertThat(other.tryLock()).as("by another process").isFalse();
    boolean taken = get(startTask(() -> lock.tryLock()));
    assertThat(taken).as("by another thread").isFalse();
    assertThat(other.tryLock(10, TimeUnit.MILLISECONDS)).isFalse();
    lock.unlock();
    assertThat(other.tryLock()).isFalse();
    lock.unlock();
    other.lockInterruptibly();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    assertThatThrownBy(lock::held).isInstanceOf(IllegalMonitorStateException.class);

    // An interrupt does not end the wait in lock(), and the interrupt status is preserved.
    FutureTask<Boolean> stubborn =
        new FutureTask<>(() -> {
          lock.lock();
          lock.unlock();
          return Thread.interrupted();
        });
    Thread thread = new Thread(stubborn);
    thread.start();
    awaitKeys("module#", 2);
    thread.interrupt();
    other.unlock();
    assertThat(get(stubborn)).isTrue();
  }

  @Test
  void aThreadCannotReenterALostLockWhileAnotherClientHoldsIt() throws Exception {
    try (KvClient other = cluster.client().timeout(LONG).build()) {
      KvReentrantLock lock = new KvReentrantLock(other, "lost-module", SHORT_TTL);
      lock.lock();
      KvLock.Held first = lock.held();
      cluster.kill("n1");
      cluster.kill("n2");
      first.lost().get(30, TimeUnit.SECONDS);
      cluster.restart("n1");
      cluster.restart("n2");
      try (KvLock.Held theirs = new KvLock(kv, "lost-module", TTL).acquire()) {
        assertThat(lock.tryLock()).isFalse();
        assertThat(theirs.isHeld()).isTrue();
      }
      assertThat(lock.tryLock()).isTrue();
      assertThat(lock.held().token()).isGreaterThan(first.token());
      lock.unlock();
      awaitKeys("lost-module#", 0);
      assertThat(lock.held()).as("the outer section has lost the lock").isSameAs(first);
      assertThat(lock.held().isHeld()).isFalse();
      lock.unlock();
    }
  }

  @Test
  void aLatchOpensAtZeroEvenForWaitersThatArrivedBeforeItsCountWasSet() throws Exception {
    KvLatch latch = new KvLatch(kv, "latch", Duration.ofMinutes(1));
    FutureTask<Boolean> early = startTask(() -> latch.await(LONG));
    assertThatThrownBy(latch::countDown).isInstanceOf(IllegalStateException.class);
    assertThat(latch.trySetCount(2)).isTrue();
    assertThat(latch.trySetCount(5)).isFalse();
    latch.countDown();
    assertThat(latch.await(Duration.ZERO)).isFalse();
    assertThat(early.isDone()).isFalse();
    latch.countDown();
    assertThat(get(early)).isTrue();
    latch.countDown();
    assertThat(latch.await(Duration.ZERO)).isTrue();
    assertThat(kv.get("latch#count").expiresAfter()).isPresent();
  }

  @Test
  void aBarrierReleasesItsPartiesTogetherAndIgnoresThoseThatLeft() throws Exception {
    KvBarrier barrier = new KvBarrier(kv, "barrier", 3, TTL);
    assertThat(barrier.await(Duration.ofMillis(50))).isEmpty();
    FutureTask<OptionalLong> first = startTask(() -> barrier.await(LONG));
    awaitKeys("barrier#", 1);
    kv.put("barrier#dead", "waits", Expiry.after(Duration.ofMillis(500)));
    awaitKeys("barrier#", 1);
    FutureTask<OptionalLong> second = startTask(() -> barrier.await(LONG));
    awaitKeys("barrier#", 2);
    assertThat(first.isDone()).isFalse();
    long round = barrier.await(LONG).orElseThrow();
    assertThat(get(first)).hasValue(round);
    assertThat(get(second)).hasValue(round);

    FutureTask<OptionalLong> next = startTask(() -> barrier.await(LONG));
    FutureTask<OptionalLong> last = startTask(() -> barrier.await(LONG));
    assertThat(barrier.await(LONG).orElseThrow()).isGreaterThan(round);
    assertThat(get(next)).isEqualTo(get(last));
    awaitKeys("barrier#", 0);
  }

  @Test
  void aBarrierPartyPausedBeyondItsTtlStillLearnsThatItsRoundPassed() throws Exception {
    kv.put("pause#paused", "waits", Expiry.after(LONG));
    new KvBarrier(kv, "pause", 2, LONG).await(LONG).orElseThrow();
    awaitKeys("pause#", 1);
    assertThat(kv.get("pause#paused").expiresAfter().orElseThrow()).isGreaterThan(LONG);
  }

  @Test
  void aGroupListsItsMembersWithTheirDataAndDropsCrashedMembers() throws Exception {
    kv.put("group#dead", "x", Expiry.after(Duration.ofSeconds(1)));
    CountDownLatch changes = new CountDownLatch(1);
    KvGroup first = KvGroup.join(kv, "group", "first", "10.0.0.1", TTL);
    first.onChange(changes::countDown);
    try (KvGroup second = KvGroup.join(kv, "group", "second", "10.0.0.2", TTL)) {
      await()
          .until(() -> first.members().equals(Map.of("first", "10.0.0.1", "second", "10.0.0.2")));
      first.setData("moved");
      await().until(() -> "moved".equals(second.members().get("first")));
      first.close();
      await().until(() -> second.members().equals(Map.of("second", "10.0.0.2")));
      assertThat(changes.await(30, TimeUnit.SECONDS)).isTrue();
    }
  }

  @Test
  void aGroupMemberRejoinsAutomaticallyAfterALongOutage() throws Exception {
    try (KvClient other = cluster.client().timeout(LONG).build();
        KvGroup group = KvGroup.join(other, "cut", "member", "x", SHORT_TTL)) {
      await().until(() -> group.members().containsKey("member"));
      long joined = kv.get("cut#member").version();
      Lease longer = other.lease(SHORT_TTL.plusSeconds(1));
      cluster.kill("n1");
      cluster.kill("n2");
      longer.lost().get(30, TimeUnit.SECONDS);
      cluster.restart("n1");
      cluster.restart("n2");
      await().atMost(LONG).until(() -> kv.get("cut#member").version() > joined);
    }
  }

  @Test
  void invalidNamesCountsAndTtlsAreRejectedWithTheValueInTheMessage() {
    assertThatThrownBy(() -> new KvSemaphore(kv, "a#b", 1, TTL)).hasMessageContaining("\"a#b\"");
    assertThatThrownBy(() -> new KvSemaphore(kv, "a", 0, TTL))
        .hasMessageContaining("at least 1, got 0");
    assertThatThrownBy(() -> new KvBarrier(kv, "a", 301, TTL))
        .hasMessageContaining("between 1 and 300, got 301");
    assertThatThrownBy(() -> new KvReadWriteLock(kv, "a", Duration.ZERO))
        .hasMessageContaining("at least 1 second, got 0 ms");
    assertThatThrownBy(() -> new KvLatch(kv, "a", TTL).trySetCount(0))
        .hasMessageContaining("at least 1, got 0");
  }

  private static void awaitKeys(String prefix, int count) {
    await().atMost(LONG).until(() -> kv.count(KeyRange.prefix(prefix)) == count);
  }

  private static <T> FutureTask<T> startTask(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    new Thread(future).start();
    return future;
  }

  private static <T> T get(FutureTask<T> task) throws Exception {
    return task.get(30, TimeUnit.SECONDS);
  }
}
