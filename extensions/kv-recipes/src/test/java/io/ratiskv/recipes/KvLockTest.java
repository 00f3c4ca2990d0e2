package io.ratiskv.recipes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.ClientClosedException;
import io.ratiskv.client.Entry;
import io.ratiskv.client.If;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Lease;
import io.ratiskv.client.Transaction;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(KvClusterExtension.class)
class KvLockTest {
  /** Longer than all waits of a test, so that no pause of the machine ends a lease. */
  private static final Duration TTL = Duration.ofMinutes(5);

  private static final KeyRange ALL_PLACES = KeyRange.prefix("lock#");

  private static TestCluster cluster;
  private static KvClient kv;

  private final KvLock lock = new KvLock(kv, "lock", TTL);

  @BeforeAll
  static void start(TestCluster shared) {
    cluster = shared;
    kv = shared.client().timeout(Duration.ofSeconds(30)).build();
  }

  @AfterAll
  static void stop() {
    kv.close();
  }

  @BeforeEach
  void assertLockIsFree() {
    assertThat(kv.count(ALL_PLACES)).isZero();
  }

  @Test
  void theLockIsGrantedInArrivalOrderWithIncreasingFencingTokens() throws Exception {
    KvLock.Held first = lock.acquire();
    FutureTask<KvLock.Held> second = acquiring();
    awaitPlaces(2);
    FutureTask<KvLock.Held> third = acquiring();
    awaitPlaces(3);
    assertThat(second.isDone()).isFalse();

    first.close();
    assertThat(first.isHeld()).isFalse();
    KvLock.Held next = get(second);
    assertThat(next.token()).isGreaterThan(first.token());
    assertThat(third.isDone()).isFalse();

    next.close();
    try (KvLock.Held last = get(third)) {
      assertThat(last.token()).isGreaterThan(next.token());
      assertThat(last.isHeld()).isTrue();
    }
  }

  @Test
  void aFailedLockAttemptLeavesNoKeyBehind() throws Exception {
    try (KvLock.Held held = lock.acquire()) {
      assertThat(lock.tryAcquire(Duration.ZERO)).isEmpty();
      assertThat(lock.tryAcquire(Duration.ofMillis(100))).isEmpty();
      assertThat(places()).extracting(Entry::version).containsExactly(held.token());
    }
    lock.tryAcquire(Duration.ZERO).orElseThrow().close();
  }

  @Test
  void anInterruptedWaiterLeavesTheQueue() throws Exception {
    try (KvLock.Held held = lock.acquire()) {
      FutureTask<KvLock.Held> waiting = new FutureTask<>(lock::acquire);
      Thread waiter = new Thread(waiting);
      waiter.start();
      awaitPlaces(2);
      waiter.interrupt();
      assertThatThrownBy(() -> get(waiting)).hasCauseInstanceOf(InterruptedException.class);
      assertThat(places()).extracting(Entry::version).containsExactly(held.token());
    }
  }

  @Test
  void aWaiterFailsWhenItsClientIsClosed() throws Exception {
    KvClient other = cluster.client().closeTimeout(Duration.ofSeconds(30)).build();
    try (KvLock.Held held = lock.acquire()) {
      FutureTask<KvLock.Held> waiting = start(new KvLock(other, "lock", TTL)::acquire);
      awaitPlaces(2);
      other.close();
      assertThatThrownBy(() -> get(waiting)).hasCauseInstanceOf(ClientClosedException.class);
      assertThat(places()).extracting(Entry::version).containsExactly(held.token());
    }
  }

  @Test
  void anInterruptedHolderReleasesTheLock() throws Exception {
    KvLock.Held held = lock.acquire();
    Thread.currentThread().interrupt();
    held.close();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(places()).isEmpty();
  }

  @Test
  void aWaiterGetsTheLockWhenTheHoldersLeaseEndsWithoutAHandoverSignal() throws Exception {
    Lease dead = silentPlace();
    FutureTask<KvLock.Held> waiting = acquiring();
    awaitPlaces(2);
    dead.close();
    get(waiting).close();
  }

  @Test
  void theHolderKeepsExclusiveAccessWhenAWaiterCrashes() throws Exception {
    AtomicBoolean released = new AtomicBoolean();
    KvLock.Held held = lock.acquire();
    Lease dead = silentPlace();
    FutureTask<Boolean> behind =
        start(() -> {
          try (KvLock.Held next = lock.acquire()) {
            return released.get() && next.isHeld();
          }
        });
    awaitPlaces(3);
    dead.close();
    assertThat(lock.tryAcquire(Duration.ofMillis(700))).isEmpty();
    released.set(true);
    held.close();
    assertThat(get(behind)).isTrue();
  }

  @Test
  void aWaiterThatLostItsPlaceJoinsTheQueueAgain() throws Exception {
    KvLock.Held held = lock.acquire();
    FutureTask<KvLock.Held> waiting = acquiring();
    awaitPlaces(2);
    long lost = 0;
    for (Entry place : places()) {
      if (place.version() != held.token()) {
        lost = place.version();
        kv.delete(place.key());
      }
    }
    held.close();
    try (KvLock.Held next = get(waiting)) {
      assertThat(next.token()).isGreaterThan(lost);
    }
  }

  @Test
  void locksWhoseNamesShareAPrefixAreIndependent() throws Exception {
    try (KvLock.Held held = lock.acquire()) {
      new KvLock(kv, "lock/2", TTL).tryAcquire(Duration.ZERO).orElseThrow().close();
      new KvLock(kv, "lock2", TTL).tryAcquire(Duration.ZERO).orElseThrow().close();
      new KvLock(kv, "loc", TTL).tryAcquire(Duration.ZERO).orElseThrow().close();
      assertThat(held.isHeld()).isTrue();
    }
  }

  @Test
  void aTransactionFencedByTheLockKeyFailsAfterTheRelease() throws Exception {
    KvLock.Held held = lock.acquire();
    Transaction write = new Transaction().when(held.key(), If.exists()).put("report", "new");
    assertThat(kv.commit(write).applied()).isTrue();
    held.close();
    assertThat(kv.commit(write).applied()).isFalse();
  }

  @Slow
  @Test
  void aHolderThatCannotReachTheClusterLosesTheLock() throws Exception {
    try (KvClient other = cluster.client().timeout(Duration.ofSeconds(30)).build()) {
      KvLock.Held held = new KvLock(other, "lock", Duration.ofSeconds(2)).acquire();
      cluster.kill("n1");
      cluster.kill("n2");
      held.lost().get(30, TimeUnit.SECONDS);
      assertThat(held.isHeld()).isFalse();
      cluster.restart("n1");
      cluster.restart("n2");
      assertThat(cluster.leader()).isNotEmpty();
      try (KvLock.Held next = lock.acquire()) {
        assertThat(next.token()).isGreaterThan(held.token());
      }
      held.close();
    }
  }

  @Test
  void invalidNamesAndTtlsAreRejectedWithTheValueInTheMessage() {
    assertThatThrownBy(() -> new KvLock(kv, "a#b", TTL))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("\"a#b\"");
    assertThatThrownBy(() -> new KvLock(kv, "", TTL)).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> new KvLock(kv, "a", Duration.ofMillis(999)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("999 ms");
  }

  /**
   * Joins the lock queue as release 0.2.0 does. Like a crashed process, it signals no successor.
   */
  private static Lease silentPlace() {
    Lease lease = kv.lease(TTL);
    kv.put("lock#" + UUID.randomUUID(), "", lease);
    return lease;
  }

  private FutureTask<KvLock.Held> acquiring() {
    return start(lock::acquire);
  }

  private static <T> FutureTask<T> start(Callable<T> task) {
    FutureTask<T> future = new FutureTask<>(task);
    new Thread(future).start();
    return future;
  }

  private static <T> T get(FutureTask<T> task) throws Exception {
    return task.get(30, TimeUnit.SECONDS);
  }

  private static void awaitPlaces(int count) {
    await().atMost(Duration.ofSeconds(30)).until(() -> kv.count(ALL_PLACES) == count);
  }

  private static List<Entry> places() {
    try (Stream<Entry> places = kv.scan(ALL_PLACES)) {
      return places.toList();
    }
  }
}
