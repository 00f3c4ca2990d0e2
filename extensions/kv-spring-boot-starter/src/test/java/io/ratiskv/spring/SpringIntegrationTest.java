package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.integration.leader.event.AbstractLeaderEvent;
import org.springframework.integration.leader.event.OnGrantedEvent;
import org.springframework.integration.leader.event.OnRevokedEvent;
import org.springframework.integration.support.locks.LockRegistry;

@Slow
@ExtendWith(KvClusterExtension.class)
class SpringIntegrationTest {
  private static KvClient kv;
  private static TestCluster cluster;

  @BeforeAll
  static void start(TestCluster started, KvClient client) {
    cluster = started;
    kv = client;
  }

  @Test
  void aLockExcludesOtherThreadsAndOtherInstancesAndIsReentrant() throws Exception {
    LockRegistry<?> here = new KvLockRegistry(kv, "locks/");
    Lock lock = here.obtain("order #1");
    lock.lock();
    try {
      assertThat(here.obtain("order #1").tryLock()).isTrue();
      here.obtain("order #1").unlock();
      assertThat(canLockOnAnotherThread(here, "order #1")).isFalse();
      assertThat(canLockOnAnotherThread(new KvLockRegistry(kv, "locks/"), "order #1")).isFalse();
      assertThat(canLockOnAnotherThread(here, "order %231")).isTrue();
    } finally {
      lock.unlock();
    }
    assertThat(canLockOnAnotherThread(here, "order #1")).isTrue();
    assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
  }

  /** Spring's leader initiator does not unlock a lock that it has lost. */
  @Test
  void aLostLockOfAnExitedThreadDoesNotBlockOtherThreads() throws InterruptedException {
    LockRegistry<?> registry = new KvLockRegistry(kv, "abandoned/");
    Thread initiator = new Thread(registry.obtain("leader")::lock);
    initiator.start();
    initiator.join();
    assertThat(canLockOnAnotherThread(registry, "leader")).isFalse();
    kv.deleteRange(KeyRange.prefix("abandoned/"));
    assertThat(canLockOnAnotherThread(registry, "leader")).isTrue();
  }

  /** Returns whether another thread can take the lock. That thread releases it immediately. */
  private static boolean canLockOnAnotherThread(LockRegistry<?> registry, String key) {
    return CompletableFuture.supplyAsync(
            () -> {
              Lock lock = registry.obtain(key);
              boolean locked = lock.tryLock();
              if (locked) {
                lock.unlock();
              }
              return locked;
            })
        .join();
  }

  @Test
  void metadataIsReplacedOnlyIfTheExpectedValueMatches() {
    KvMetadataStore store = new KvMetadataStore(kv, "metadata/");
    assertThat(store.get("file")).isNull();
    assertThat(store.putIfAbsent("file", "seen")).isNull();
    assertThat(store.putIfAbsent("file", "again")).isEqualTo("seen");
    assertThat(store.replace("file", "again", "done")).isFalse();
    assertThat(store.replace("file", "seen", "done")).isTrue();
    assertThat(store.remove("file")).isEqualTo("done");
    assertThat(store.remove("file")).isNull();
    store.put("file", "new");
    assertThat(store.get("file")).isEqualTo("new");

    String large = "x".repeat(100_000);
    store.put(large, large);
    assertThat(store.putIfAbsent(large, "again")).hasSameSizeAs(large);
    assertThat(store.remove(large)).hasSameSizeAs(large);
  }

  @Test
  void anInstanceIsNotifiedWhenItGainsAndLosesLeadership() throws Exception {
    BlockingQueue<Object> events = new LinkedBlockingQueue<>();
    KvLeaderEvents one = new KvLeaderEvents(kv, "leaders/", List.of("reports"), events::add);
    one.start();
    AbstractLeaderEvent granted = (AbstractLeaderEvent) events.poll(20, TimeUnit.SECONDS);
    assertThat(granted).isInstanceOf(OnGrantedEvent.class);
    assertThat(granted.getRole()).isEqualTo("reports");
    assertThat(granted.getContext().isLeader()).isTrue();

    try (KvClient other = cluster.client().build()) {
      BlockingQueue<Object> others = new LinkedBlockingQueue<>();
      KvLeaderEvents two = new KvLeaderEvents(other, "leaders/", List.of("reports"), others::add);
      two.start();
      assertThat(granted.getContext().getRole()).isEqualTo("reports");
      granted.getContext().yield();
      assertThat(events.poll(20, TimeUnit.SECONDS)).isInstanceOf(OnRevokedEvent.class);
      one.stop();
      assertThat(granted.getContext().isLeader()).isFalse();
      assertThat(others.poll(20, TimeUnit.SECONDS)).isInstanceOf(OnGrantedEvent.class);
      two.stop();
    }
  }
}
