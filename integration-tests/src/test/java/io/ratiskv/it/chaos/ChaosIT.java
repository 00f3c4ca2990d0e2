package io.ratiskv.it.chaos;

import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.testing.Slow;
import io.ratiskv.testing.TestSeed;
import java.time.Duration;
import java.util.EnumSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Short runs of random faults; see {@code SoakIT} for long ones. */
@Slow
@Timeout(value = ChaosRun.TIMEOUT_MINUTES, unit = TimeUnit.MINUTES)
class ChaosIT {
  private static final Logger LOG = LoggerFactory.getLogger(ChaosIT.class);

  /** The events that must occur in every run that includes all faults. */
  private static final EnumSet<Event> SURE =
      EnumSet.of(
          Event.LEADER_CHANGE,
          Event.RESTART,
          Event.SNAPSHOT_INSTALL,
          Event.DUPLICATE,
          Event.ANSWER_FROM_SNAPSHOT,
          Event.SESSION_EXPIRED,
          Event.INDETERMINATE,
          Event.CONFLICT,
          Event.SNAPSHOT_READ,
          Event.LEASE_HELD,
          Event.KEY_EXPIRED,
          Event.READ_AT_NEW_LEADER);

  @Test
  void threeServersStayLinearizableUnderEveryFault() throws Exception {
    run(3, Duration.ofSeconds(15), true);
  }

  @Test
  void fiveServersStayLinearizableUnderRandomFaults() throws Exception {
    run(5, Duration.ofSeconds(12), false);
  }

  @Test
  void distantServersAndRelayedClientsStayLinearizable() throws Exception {
    long seed = TestSeed.next();
    LOG.warn("distant servers: -Dseed={}", seed);
    ChaosReport report =
        new ChaosRun(ProxiedCluster.target(), seed, Duration.ofSeconds(10))
            .withEveryFault()
            .requiring(EnumSet.of(Event.LEADER_CHANGE, Event.RESTART))
            .run();
    LOG.warn("distant servers: {} {}", report, report.faults());
  }

  private static void run(int servers, Duration duration, boolean everyFault) throws Exception {
    long seed = TestSeed.next();
    LOG.warn("{} servers: -Dseed={}", servers, seed);
    ChaosRun run = new ChaosRun(JvmCluster.target(servers), seed, duration);
    if (everyFault) {
      run.withEveryFault().requiring(SURE);
    }
    ChaosReport report = run.run();
    LOG.warn("{} servers: {} {}", servers, report, report.faults());
  }
}
