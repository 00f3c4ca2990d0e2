package io.ratiskv.cli.continuous;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.testing.TestSeed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Random writes, restarts, outages, purges and damaged files, over simulated weeks. */
class BackupPropertyTest {
  private static final Duration LENGTH = Duration.ofDays(21);

  private Random random;
  private SimulatedBackup backup;
  private SimulatedCluster cluster;

  /** From this time on, no fault excuses a point that cannot be restored. */
  private Instant soundSince;

  @Test
  void everyPointThatABackupClaimsRestoresWhatTheClusterHad(@TempDir Path folder) throws Exception {
    long first = TestSeed.next();
    for (long seed = first;
        seed < first + TestSeed.trials(Integer.getInteger("backup.trials", 4));
        seed++) {
      try (SimulatedBackup started = new SimulatedBackup(folder.resolve("backup-" + seed))) {
        random = new Random(new SplittableRandom(seed).nextLong());
        backup = started;
        cluster = started.cluster;
        runWeeks();
      } catch (AssertionError | IOException | RuntimeException e) {
        throw new AssertionError(
            "seed " + seed + ": " + e + (backup == null ? "" : ", after " + backup.notes), e);
      }
    }
  }

  private void runWeeks() throws IOException, InterruptedException {
    soundSince = cluster.now();
    while (!cluster.hasPassed(LENGTH, 0)) {
      backup.notes.clear();
      cluster.advance(Duration.ofMinutes(random.nextInt(1000)));
      boolean losesPoints = false;
      for (int events = random.nextInt(5); events > 0; events--) {
        cluster.write(random.nextInt(3));
        losesPoints |= disturb();
        backup.run(random.nextInt(2));
      }
      backup.run(DirectoryWatch.INTERVAL.toSeconds());
      checkClaim();
      backup.down.clear();
      cluster.lagging.clear();
      backup.run(60);
      checkClaim();
      assertThat(backup.claimedIndex()).as("%s", backup.notes).isEqualTo(cluster.index());
      soundSince = losesPoints ? cluster.now() : soundSince;
      checkRanges();
    }
    backup.runDays(6);
    assertThat(backup.files().backups()).hasSizeLessThanOrEqualTo(5);
    assertThat(checkRanges().faults()).isEmpty();
  }

  /** Injects a fault, and returns whether it may cost points. */
  private boolean disturb() throws IOException {
    String server = SimulatedBackup.SERVERS.get(random.nextInt(2));
    int kind = random.nextInt(40);
    if (kind < 8) {
      backup.restart();
    } else if (kind < 16) {
      backup.down.add(server);
    } else if (kind < 21) {
      cluster.lagging.putIfAbsent(server, cluster.index());
    } else if (kind < 27) {
      cluster.elect();
    } else if (kind < 31) {
      cluster.purgedIndex = cluster.index();
    } else if (Files.exists(backup.directory)) {
      damage(kind == 39);
    }
    return kind >= 27;
  }

  private void damage(boolean deletesAll) throws IOException {
    List<Path> files =
        random.nextInt(3) == 0
            ? backup.files().backups().stream().map(FullBackup::path).toList()
            : backup.files().logs().stream().map(LogFile::path).toList();
    if (deletesAll) {
      DurableFiles.deleteTree(backup.directory);
      backup.restart();
    } else if (!files.isEmpty()) {
      Path file = files.get(random.nextBoolean() ? files.size() - 1 : random.nextInt(files.size()));
      List<FileDamage> kinds = List.of(FileDamage.values());
      kinds.get(random.nextInt(kinds.size())).apply(file);
    }
  }

  private void checkClaim() throws IOException {
    long claimed = backup.claimedIndex();
    if (claimed >= 0) {
      assertThat(backup.restore(null)).isEqualTo(cluster.at(claimed).keys());
    }
  }

  /** Restores every version that is listed, and every time that the retention promises. */
  private Inventory checkRanges() throws IOException {
    Inventory inventory = Inventory.of(backup.files(), new LongSteps(line -> {}));
    for (Inventory.Range range : inventory.ranges()) {
      for (long index = range.first().index(); index <= range.last().index(); index++) {
        SimulatedCluster.Moment moment = cluster.at(index);
        try {
          assertThat(backup.restore(new Point(moment.version() + 1, false)))
              .isEqualTo(moment.keys());
        } catch (PointException e) {
          // An older full backup that was damaged just before a restart is left to the operator.
          assertThat(e).hasMessageContaining("move it out of the directory");
          assertThat(inventory.faults()).anyMatch(fault -> e.getMessage().contains(fault));
        }
      }
    }
    Instant oldest =
        Collections.max(List.of(soundSince, cluster.now().minus(SimulatedBackup.KEEP)));
    for (long index = SimulatedCluster.BASE + 2; index <= cluster.index(); index++) {
      SimulatedCluster.Moment previous = cluster.at(index - 1);
      long millis = cluster.at(index).entry().wallMillis();
      if (millis > oldest.toEpochMilli()
          && previous.entry().wallMillis() > soundSince.toEpochMilli()) {
        assertThat(backup.restore(new Point(millis, true))).isEqualTo(previous.keys());
      }
    }
    return inventory;
  }
}
