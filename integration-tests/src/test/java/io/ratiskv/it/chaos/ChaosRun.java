package io.ratiskv.it.chaos;

import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.LabNetwork;
import io.ratiskv.client.Outcome;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.chaos.Coverage.Event;
import io.ratiskv.it.check.History;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts a cluster under load and injects random faults, one at a time. Then it heals all faults,
 * writes through each server, reads all keys, checks the history and compares the digests and the
 * backups. A continuous backup runs throughout, and must reproduce its full backups.
 *
 * <p>The seed determines the faults, their order and duration, and the clients' calls, but not
 * thread interleaving.
 */
final class ChaosRun {
  /** Twice the default timeout of a test, because a run may be repeated. */
  static final int TIMEOUT_MINUTES = 12;

  private static final Logger LOG = LoggerFactory.getLogger(ChaosRun.class);

  /** The lowest throughput, in calls per second, that yields enough operations to check. */
  private static final int MIN_CALM_RATE = 100;

  private static final Duration CALM = Duration.ofSeconds(2);

  /** A run that lacks a required event continues until this many rounds are complete. */
  private static final int MAX_ROUNDS = 4;

  /** The events that are counted or awaited only after all faults are healed. */
  private static final Set<Event> COUNTED_LATER =
      EnumSet.of(Event.RESTART, Event.SNAPSHOT_INSTALL, Event.SESSION_EXPIRED);

  private final ChaosTarget target;
  private final long seed;
  private final Duration duration;
  private final Coverage coverage = new Coverage();
  private final History history =
      new History(e -> e instanceof KvException k && k.outcome() == Outcome.NOT_APPLIED);
  private Set<Event> required = EnumSet.noneOf(Event.class);
  private boolean everyFault;
  private long calmRate;
  private long answered;

  /**
   * Creates a run.
   *
   * @param duration how long faults are injected; setup and checking add about ten seconds
   */
  ChaosRun(ChaosTarget target, long seed, Duration duration) {
    this.target = target;
    this.seed = seed;
    this.duration = duration;
  }

  /** Requires these events to occur. The run is extended by a few rounds of faults if needed. */
  ChaosRun requiring(Set<Event> events) {
    required = events;
    return this;
  }

  /** Extends the run until each fault has been injected once, however long that takes. */
  ChaosRun withEveryFault() {
    everyFault = true;
    return this;
  }

  /**
   * Executes the run on a new cluster. A run that finds no fault but covers too little is repeated
   * once. It then fails, because it would otherwise keep passing after a change disabled the
   * faults.
   *
   * @throws AssertionError with the seed, schedule and files, if a guarantee was violated or the
   *     run covered too little
   */
  ChaosReport run() throws Exception {
    return attempt(/* mayRepeat= */ true);
  }

  private ChaosReport attempt(boolean mayRepeat) throws Exception {
    Judgement judgement;
    try (LogWatch log = LogWatch.begin(Failure.file(target, seed, "log"));
        ChaosCluster cluster = target.start();
        LabNetwork network = new LabNetwork(seed, cluster.tls())) {
      judgement = new Judgement(cluster, history);
      Schedule schedule = schedule(cluster, network);
      @Nullable Throwable cause = null;
      try {
        run(cluster, network, schedule, judgement, log);
      } catch (Exception | AssertionError e) {
        judgement.add(e.toString());
        cause = e;
      }
      log.found().forEach(line -> judgement.add("in the log: " + line));
      if (judgement.problems().isEmpty()) {
        return new ChaosReport(answered, calmRate, coverage, schedule.struck());
      }
      if (!mayRepeat || !judgement.isInconclusive()) {
        cluster.keepData();
        throw new Failure(target, seed, schedule, history, cluster).because(judgement, cause);
      }
    }
    // Only now, because closing the cluster can still reveal a fault. The gate prints this line.
    LOG.warn("REPEATED: {} with -Dseed={}, {}", target.name(), seed, judgement.problems());
    Files.move(
        Failure.file(target, seed, "log"),
        Failure.file(target, seed, "first.log"),
        StandardCopyOption.REPLACE_EXISTING);
    ChaosRun again = new ChaosRun(target, seed, duration).requiring(required);
    again.everyFault = everyFault;
    return again.attempt(/* mayRepeat= */ false);
  }

  private Schedule schedule(ChaosCluster cluster, LabNetwork network) {
    List<Fault> faults = new ArrayList<>(cluster.faults(network));
    faults.add(new BadNetwork(network));
    return new Schedule(faults, seed);
  }

  private void run(
      ChaosCluster cluster,
      LabNetwork network,
      Schedule schedule,
      Judgement judgement,
      LogWatch log)
      throws Exception {
    network.setBad(false);
    network.observe(new AnswerWatch(cluster, coverage));
    AbandonedSession.shortenTtl(cluster);
    warmUp(cluster);
    try (StatusWatch watch = new StatusWatch(cluster, coverage);
        ChaosLoad load = new ChaosLoad(cluster, network, history, coverage, watch, seed);
        ChaosBackup backup = new ChaosBackup(cluster);
        Transfers transfers = new Transfers(cluster, network, coverage);
        LogClients logs = new LogClients(cluster, network, !ProcessTargets.isUpgrade(target));
        Leaseholders leaseholders = new Leaseholders(cluster, network, coverage)) {
      watch.start();
      load.start(new Random(seed).nextLong());
      transfers.start(seed);
      leaseholders.start(seed);
      logs.start(seed);
      calmRate = calmRate(load);
      if (calmRate < MIN_CALM_RATE) {
        judgement.addGap("void: " + calmRate + " calls a second before any fault");
      }
      strike(cluster, schedule, load, log);
      judgement.requireProgress();
      load.stop(Eventually.TIMEOUT);
      answered = load.answered();
      LOG.warn(
          "{}: the longest outage lasted {} ms", target.name(), load.longestOutage().toMillis());
      judge(transfers, judgement);
      leaseholders.judge().forEach(judgement::add);
      logs.judge().forEach(judgement::add);
      judgement.readAll(load.keys().used());
      judgement.judgeHistory(load.failedResolves());
      backup.verify(/* allowsGaps= */ target.name().equals(ProcessTargets.disks().name()));
      cluster.awaitWhole();
      awaitExpiry(cluster);
      Engines.awaitEqualBackups(
          cluster.ids().stream().map(cluster::endpoint).toList(), cluster.tls());
      cluster.report(coverage);
      required.stream()
          .filter(event -> coverage.of(event) == 0)
          .forEach(event -> judgement.addGap("never happened: " + event));
    }
  }

  /** Warms up the servers, which right after startup cannot meet the load's short timeout. */
  private static void warmUp(ChaosCluster cluster) {
    for (String id : cluster.ids()) {
      try (KvClient kv =
          ChaosLoad.builder(cluster, List.of(id)).timeout(Eventually.TIMEOUT).build()) {
        for (int i = 0; i < 30; i++) {
          kv.put("warm-up", id);
          kv.get("warm-up");
        }
      }
    }
  }

  private void judge(Transfers transfers, Judgement judgement) throws Exception {
    List<String> wrong = transfers.judge();
    if (!wrong.isEmpty()) {
      Path file = Failure.file(target, seed, "transfers");
      Files.write(file, transfers.lines());
      judgement.add(wrong.size() + " problems of the transfers in " + file);
      wrong.forEach(judgement::add);
    }
  }

  /** Waits until the throughput is high enough or the timeout expires, and returns it. */
  private static long calmRate(ChaosLoad load) {
    long end = System.nanoTime() + Eventually.TIMEOUT.toNanos();
    long rate;
    do {
      long before = load.answered();
      long begin = System.nanoTime();
      Pause.millis(CALM.toMillis());
      rate = (load.answered() - before) * 1_000_000_000 / (System.nanoTime() - begin);
      // A busy machine can complete no call in one sample, but only a stall lasts.
      Eventually.until("a call succeeds before any fault", () -> load.answered() > before);
    } while (rate < MIN_CALM_RATE && System.nanoTime() - end < 0);
    return rate;
  }

  private void strike(ChaosCluster cluster, Schedule schedule, ChaosLoad load, LogWatch log)
      throws Exception {
    boolean left = AbandonedSession.leave(cluster);
    long end = System.nanoTime() + duration.toNanos();
    while (System.nanoTime() - end < 0
        || (everyFault && !schedule.hasInjectedAll())
        || (isRequiredEventMissing() && schedule.rounds() < MAX_ROUNDS)) {
      schedule.step();
      if (!log.found().isEmpty()) {
        throw new AssertionError("given up for what stands in the log");
      }
      long enough = load.answered() + cluster.callsAfterEachFault();
      Eventually.until("the clients are served again", () -> load.answered() >= enough);
      left = left || AbandonedSession.leave(cluster);
    }
  }

  /** Returns whether a required event that is counted during the faults has not occurred yet. */
  private boolean isRequiredEventMissing() {
    return required.stream()
        .anyMatch(event -> !COUNTED_LATER.contains(event) && coverage.of(event) == 0);
  }

  /**
   * Abandons another session and awaits its expiry if none was seen. The first one may have expired
   * while its leader was not being polled.
   */
  private void awaitExpiry(ChaosCluster cluster) {
    if (required.contains(Event.SESSION_EXPIRED) && coverage.of(Event.SESSION_EXPIRED) == 0) {
      Eventually.until("a session that is left", () -> AbandonedSession.leave(cluster));
      Eventually.until("a session expires", () -> coverage.of(Event.SESSION_EXPIRED) > 0);
    }
  }
}
