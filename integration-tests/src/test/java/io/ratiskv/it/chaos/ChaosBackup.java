package io.ratiskv.it.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.continuous.BackupDirectory;
import io.ratiskv.cli.continuous.ContinuousBackup;
import io.ratiskv.cli.continuous.Inventory;
import io.ratiskv.cli.continuous.Rehearsal;
import io.ratiskv.cli.continuous.ReplayState;
import io.ratiskv.it.Eventually;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A continuous backup beside a chaos run, with a full backup every few seconds. */
final class ChaosBackup implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ChaosBackup.class);
  private static final Duration PERIOD = Duration.ofSeconds(3);

  private final Path directory = Files.createTempDirectory("chaos-backup-");
  private final AtomicLong backupIndex = new AtomicLong(-1);
  private final FutureTask<Boolean> task;
  private final Thread thread;

  /** Starts the backup, and waits for its first full backup. */
  ChaosBackup(ChaosCluster cluster) throws IOException {
    var endpoints = cluster.ids().stream().map(cluster::endpoint).toList();
    var backup =
        new ContinuousBackup(
            new ContinuousBackup.Options(
                directory,
                endpoints,
                cluster.tls(),
                Duration.ofDays(1),
                PERIOD,
                Eventually.TIMEOUT,
                ""),
            LOG::info,
            (file, summary) -> backupIndex.set(summary.index()));
    task =
        new FutureTask<>(() -> {
          backup.run();
          return true;
        });
    thread = new Thread(task, "continuous-backup");
    thread.start();
    Eventually.until("the first full backup", () -> backupIndex.get() >= 0 || task.isDone());
  }

  /**
   * Stops the backup after one more full backup. The first full backup and the log must reproduce
   * all later ones. Call this once the faults are healed.
   *
   * @param allowsGaps whether the servers' disks are too small to hold the log
   */
  void verify(boolean allowsGaps) throws IOException, InterruptedException {
    long earlier = backupIndex.get();
    Eventually.until("another full backup", () -> backupIndex.get() > earlier || task.isDone());
    Eventually.until("the log reaches the newest backup", () -> task.isDone() || isNewestReached());
    stop();
    try {
      task.get();
    } catch (ExecutionException e) {
      assertThat(e.getCause()).as("the end of the backup").isInstanceOf(InterruptedException.class);
    }
    Inventory inventory = inventory();
    assertThat(inventory.faults()).isEmpty();
    ReplayState.Storage memory = new ReplayState.Storage(Long.MAX_VALUE, directory);
    int reproduced = 0;
    for (Inventory.Range range : inventory.ranges()) {
      reproduced +=
          Rehearsal.run(BackupDirectory.list(directory), range, memory, LongSteps.logged());
    }
    // A full backup that finished at the last moment can be ahead of the log.
    List<Inventory.Range> withLog =
        inventory.ranges().stream().filter(range -> !range.first().equals(range.last())).toList();
    assertThat(allowsGaps || withLog.size() == 1).as("%s", withLog).isTrue();
    assertThat(reproduced).isPositive();
    LOG.info("the continuous backup reproduced {} full backups", reproduced);
  }

  private boolean isNewestReached() throws IOException {
    List<Inventory.Range> ranges = inventory().ranges();
    long newest = backupIndex.get();
    return ranges.getLast().first().index() < newest && ranges.getLast().last().index() >= newest;
  }

  private Inventory inventory() throws IOException {
    return Inventory.of(BackupDirectory.list(directory), LongSteps.logged());
  }

  private void stop() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }

  @Override
  public void close() throws IOException {
    try {
      stop();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    DurableFiles.deleteTree(directory);
  }
}
