package io.ratiskv.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Slow
@ExtendWith(KvClusterExtension.class)
class ShedLockTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  private static KvClient kv;
  private static KvLockProvider locks;

  @BeforeAll
  static void start(KvClient client) {
    kv = client;
    locks = new KvLockProvider(client, "shedlock/");
  }

  private static Optional<SimpleLock> lock(String job, Duration atMost, Duration atLeast) {
    return locks.lock(new LockConfiguration(ClockProvider.now(), job, atMost, atLeast));
  }

  @Test
  void aJobRunsOnOneMachineAtATime() {
    SimpleLock lock = lock("report", MINUTE, Duration.ZERO).orElseThrow();
    assertThat(lock("report", MINUTE, Duration.ZERO)).isEmpty();
    assertThat(lock("mail", MINUTE, Duration.ZERO)).isPresent();
    lock.unlock();
    assertThat(lock("report", MINUTE, Duration.ZERO)).isPresent();
  }

  @Test
  void aShortJobStaysLockedForItsMinimumDuration() {
    lock("quick", MINUTE, Duration.ofSeconds(30)).orElseThrow().unlock();
    assertThat(lock("quick", MINUTE, Duration.ZERO)).isEmpty();
    assertThat(kv.get("shedlock/quick").expiresAfter().orElseThrow())
        .isBetween(Duration.ofSeconds(20), Duration.ofSeconds(30));
  }

  @Test
  void aJobThatTakesLongerExtendsItsLock() {
    SimpleLock extended =
        lock("long", Duration.ofSeconds(20), Duration.ZERO)
            .flatMap(lock -> lock.extend(MINUTE, Duration.ZERO))
            .orElseThrow();
    assertThat(kv.get("shedlock/long").expiresAfter().orElseThrow())
        .isGreaterThan(Duration.ofSeconds(20));
    extended.unlock();
    assertThat(kv.get("shedlock/long").found()).isFalse();
  }

  @Test
  void aFormerHolderCannotExtendOrReleaseItsSuccessorsLock() {
    SimpleLock late = lock("lost", MINUTE, Duration.ZERO).orElseThrow();
    SimpleLock later = lock("lost, too", MINUTE, Duration.ZERO).orElseThrow();
    for (String job : new String[] {"lost", "lost, too"}) {
      kv.delete("shedlock/" + job); // simulates expiry
      assertThat(lock(job, MINUTE, Duration.ZERO)).isPresent();
    }
    assertThat(late.extend(MINUTE, Duration.ZERO)).isEmpty();
    later.unlock();
    assertThat(lock("lost", MINUTE, Duration.ZERO)).isEmpty();
    assertThat(lock("lost, too", MINUTE, Duration.ZERO)).isEmpty();
  }

  @Test
  void concurrentThreadsRunAJobOneAtATime() {
    AtomicInteger running = new AtomicInteger();
    AtomicInteger runs = new AtomicInteger();
    DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(locks);
    IntStream.range(0, 50)
        .parallel()
        .forEach(i ->
            executor.executeWithLock(
                (Runnable)
                    () -> {
                      assertThat(running.incrementAndGet()).isEqualTo(1);
                      runs.incrementAndGet();
                      running.decrementAndGet();
                    },
                new LockConfiguration(ClockProvider.now(), "busy", MINUTE, Duration.ZERO)));
    assertThat(runs).hasPositiveValue();
  }
}
