package io.ratiskv.it.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.Eventually;
import io.ratiskv.it.KvCluster;
import io.ratiskv.testing.Slow;
import java.lang.reflect.Method;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Shows that the check of the election timer can fire. No mutation depends on that check. */
@Slow
class RaftStateIT {
  @RegisterExtension final KvCluster cluster = KvCluster.of(3).withStableLeader();

  @Test
  void aFollowerWhoseElectionTimerIsSuspendedOrStoppedCannotReplaceTheLeader() throws Exception {
    RaftServer.Division follower = cluster.division(cluster.idsBut(cluster.leader()).get(0));
    Eventually.until("the timer runs", () -> RaftState.canReplaceLeader(follower));
    Object state = Probes.field(Probes.field(follower, "role"), "followerState");
    Thread timer = (Thread) ((AtomicReference<?>) state).get();

    report(timer, "INSTALL_SNAPSHOT_START");
    assertThat(RaftState.canReplaceLeader(follower)).as("during an install").isFalse();
    report(timer, "INSTALL_SNAPSHOT_COMPLETE");
    Eventually.until("the timer runs again", () -> RaftState.canReplaceLeader(follower));

    timer.interrupt();
    Eventually.until("the timer's thread has exited", () -> !timer.isAlive());
    assertThat(RaftState.canReplaceLeader(follower)).as("without its thread").isFalse();
  }

  /** Reports an event to the timer, as Ratis does when it handles a request. */
  private static void report(Thread timer, String event) throws ReflectiveOperationException {
    Class<?> type = Class.forName(timer.getClass().getName() + "$UpdateType");
    Method valueOf = type.getMethod("valueOf", String.class);
    Method update = timer.getClass().getDeclaredMethod("updateLastRpcTime", type);
    valueOf.setAccessible(true);
    update.setAccessible(true);
    update.invoke(timer, valueOf.invoke(null, event));
  }
}
