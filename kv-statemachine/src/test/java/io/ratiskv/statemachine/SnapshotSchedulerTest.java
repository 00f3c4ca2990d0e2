package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import io.ratiskv.statemachine.snapshot.SnapshotStorage;
import java.lang.reflect.Proxy;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

/** Tests when a snapshot starts for reasons other than the {@link SnapshotPolicy}. */
class SnapshotSchedulerTest {
  private static final long MAX_REPLAY_NANOS = 100;

  private int snapshots;
  private boolean isWanted;

  private final SnapshotScheduler scheduler =
      new SnapshotScheduler(
          countingStorage(),
          SnapshotPolicy.DEFAULT,
          new LogLimit(Long.MAX_VALUE, () -> -1, index -> {}),
          new ReentrantLock(),
          KvState::empty,
          () -> TermIndex.valueOf(1, 1));

  @Test
  void fewSmallEntriesCauseASnapshotEachTimeTheyWouldBeSlowToReplay() {
    apply(MAX_REPLAY_NANOS - 1);
    assertThat(snapshots).isZero();

    apply(1);
    assertThat(snapshots).isOne();

    apply(MAX_REPLAY_NANOS - 1);
    assertThat(snapshots).isOne();

    apply(1);
    assertThat(snapshots).isEqualTo(2);
  }

  @Test
  void theEngineCanAskForASnapshotWithoutAnotherEntry() {
    assertThat(scheduler.isRequested()).isFalse();
    isWanted = true;

    assertThat(scheduler.isRequested()).isTrue();
    scheduler.afterEntries(new LogRetention());
    assertThat(snapshots).isOne();
  }

  @Test
  void aShortDiskCausesASnapshotBeforeThePolicyDoes() {
    scheduler.count(10 << 20, 0);
    scheduler.afterEntries(new LogRetention());
    assertThat(snapshots).isZero();

    scheduler.adaptTo(new SnapshotSpace(40 << 20, 10 << 20, 0, 0));
    scheduler.afterEntries(new LogRetention());
    assertThat(snapshots).isOne();
  }

  private void apply(long nanos) {
    scheduler.count(1, nanos);
    scheduler.afterEntries(new LogRetention());
  }

  private SnapshotStorage countingStorage() {
    return (SnapshotStorage)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SnapshotStorage.class},
            (proxy, method, arguments) ->
                switch (method.getName()) {
                  case "begin" -> snapshots++;
                  case "maxReplayNanos" -> MAX_REPLAY_NANOS;
                  case "isBeingWritten" -> false;
                  case "isSnapshotWanted" -> isWanted;
                  case "purgeable" -> -1L;
                  case "latestBytes" -> 0L;
                  default -> throw new UnsupportedOperationException(method.getName());
                });
  }
}
