package io.ratiskv.it.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.it.process.QuietRun;
import io.ratiskv.testing.OnRequest;
import io.ratiskv.testing.TestSeed;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs chaos tests for a given time: {@code mvn verify -Psoak -Dsoak.minutes=30 -Dseed=17}. Each
 * run lasts a minute on a new cluster, cycling through the cluster kinds. By the end, every counted
 * event must have occurred; {@code -Dsoak.only=NAME} selects one kind and skips that check. The
 * first failed run stops the soak.
 *
 * <p>Each run prints its seed. To repeat its schedule, pass that seed with {@code -Dsoak.minutes=1
 * -Dsoak.only=NAME}.
 *
 * <p>{@code -Dsoak.only=quiet} selects a {@link QuietRun} instead, whose length is {@code
 * -Dsoak.entries}.
 */
@OnRequest
class SoakIT {
  private static final Logger LOG = LoggerFactory.getLogger(SoakIT.class);
  private static final Duration RUN = Duration.ofSeconds(60);
  private static final String ONLY = System.getProperty("soak.only", "");
  private static final int MIN_LEADER_CHANGES = 10;

  @Test
  @EnabledIfSystemProperty(named = "soak.only", matches = "quiet")
  void smallServersLevelOffUnderAQuietLoad() throws Exception {
    QuietRun.run(Long.getLong("soak.entries", 2_000_000), 128);
  }

  @Test
  @DisabledIfSystemProperty(named = "soak.only", matches = "quiet")
  void theGuaranteesHoldUnderFaultsForTheWholeSoak() throws Exception {
    Duration time = Duration.ofMinutes(Long.getLong("soak.minutes", 30));
    long seed = TestSeed.next();
    SoakTable table = new SoakTable();
    try {
      soak(time, seed, table);
    } finally {
      LOG.warn("\n{}", table);
    }
    if (!ONLY.isEmpty()) {
      return;
    }
    table.requireAll();
    assertThat(table.coverage().of(Event.LEADER_CHANGE))
        .as("changes of leaders")
        .isGreaterThanOrEqualTo(table.runs() > 1 ? MIN_LEADER_CHANGES : 1);
  }

  private static void soak(Duration time, long seed, SoakTable table) throws Exception {
    List<ChaosTarget> targets = targets();
    long end = System.nanoTime() + time.toNanos();
    for (int run = 0; run == 0 || System.nanoTime() - end < 0; run++) {
      ChaosTarget target = targets.get(run % targets.size());
      // The first run uses the given seed unchanged, so any run can be repeated as a first run.
      long itsSeed = run == 0 ? seed : new Random(seed + run).nextInt(1_000_000_000);
      LOG.warn("run {}: {} -Dseed={}", run + 1, target.name(), itsSeed);
      ChaosReport report = new ChaosRun(target, itsSeed, RUN).withEveryFault().run();
      table.add(report);
      LOG.warn("run {}: {}", run + 1, report);
    }
  }

  private static List<ChaosTarget> targets() {
    List<ChaosTarget> all = SoakTargets.all();
    List<ChaosTarget> chosen =
        all.stream().filter(t -> ONLY.isEmpty() || t.name().equals(ONLY)).toList();
    assertThat(chosen).as("-Dsoak.only=%s, of %s", ONLY, names(all)).isNotEmpty();
    return chosen;
  }

  private static List<String> names(List<ChaosTarget> targets) {
    return targets.stream().map(ChaosTarget::name).toList();
  }
}
