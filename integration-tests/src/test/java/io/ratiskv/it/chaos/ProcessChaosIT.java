package io.ratiskv.it.chaos;

import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.it.process.Release;
import io.ratiskv.it.process.Tool;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.time.Duration;
import java.util.EnumSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Short runs on server processes, with each fault once. {@code SoakIT} has long runs, which add
 * full disks and clock jumps.
 *
 * <p>These runs fill two slow cores. Beside another class, they would be too slow to be conclusive.
 */
@Slow
@Isolated
@Timeout(value = ChaosRun.TIMEOUT_MINUTES, unit = TimeUnit.MINUTES)
class ProcessChaosIT {
  private static final Logger LOG = LoggerFactory.getLogger(ProcessChaosIT.class);

  @Test
  void serversThatAreKilledAndPausedStayLinearizable() throws Exception {
    run(ProcessTargets.plain(), EnumSet.of(Event.LEADER_CHANGE, Event.RESTART));
  }

  @Test
  void serversOnALossyNetworkStayLinearizable() throws Exception {
    Tool.NETWORK.require();
    run(ProcessTargets.links(), EnumSet.of(Event.LEADER_CHANGE));
  }

  @Test
  void serversWhoseDisksHangOrAreLostStayLinearizable() throws Exception {
    Tool.STRACE.require();
    run(ProcessTargets.dyingDisks(), EnumSet.of(Event.LEADER_CHANGE, Event.RESTART));
  }

  @Test
  void twoReleasesWithTlsStayLinearizableOnSlowDisksAndDuringAMembershipChange() throws Exception {
    Tool.STRACE.require();
    run(
        ProcessTargets.upgrade(Release.previous()),
        EnumSet.of(Event.READ_AT_NEW_LEADER, Event.RESTART));
  }

  private static void run(ChaosTarget target, EnumSet<Event> required) throws Exception {
    long seed = TestSeed.next();
    LOG.warn("{}: -Dseed={}", target.name(), seed);
    ChaosReport report =
        new ChaosRun(target, seed, Duration.ofSeconds(5))
            .withEveryFault()
            .requiring(required)
            .run();
    LOG.warn("{}: {} {}", target.name(), report, report.faults());
  }
}
