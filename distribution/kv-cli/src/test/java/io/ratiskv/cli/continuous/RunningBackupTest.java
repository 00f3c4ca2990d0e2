package io.ratiskv.cli.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.Run;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup that has run for two simulated days, and has log files after its newest full backup. */
class RunningBackupTest {
  @TempDir Path folder;
  private SimulatedBackup backup;
  private SimulatedCluster cluster;

  @BeforeEach
  void start() throws Exception {
    backup = new SimulatedBackup(folder.resolve("backup"));
    cluster = backup.cluster;
    backup.runDays(2);
    for (int i = 0; i < 3; i++) {
      cluster.advance(Duration.ofHours(2));
      cluster.write(6);
      backup.run(2);
    }
  }

  @AfterEach
  void stop() throws IOException {
    backup.close();
  }

  private Path log(int fromEnd) throws IOException {
    List<LogFile> logs = backup.files().logs();
    return logs.get(logs.size() - fromEnd).path();
  }

  private Run verify(String... options) {
    return Run.kv(
        Stream.concat(
                Stream.of("offline", "verify", backup.directory.toString()), Stream.of(options))
            .toArray(String[]::new));
  }

  private List<String> listing() throws IOException {
    try (Stream<Path> files = Files.list(backup.directory)) {
      return files
          .map(file -> file.getFileName() + " " + file.toFile().length())
          .filter(name -> !name.startsWith(BackupDirectory.PARTIAL))
          .sorted()
          .toList();
    }
  }

  private void assertStopsAndChangesNothing() throws IOException {
    List<String> before = listing();
    assertThatThrownBy(() -> backup.run(30))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("reset to an older copy");
    assertThat(listing()).isEqualTo(before);
  }

  @Test
  void everyWriteIsRestorableWithinTwoSeconds() throws Exception {
    for (int i = 0; i < 10; i++) {
      cluster.write(1);
      backup.run(2);
      backup.assertIsCurrent();
    }
    assertThat(backup.notes).isEmpty();
  }

  @Test
  @Slow
  void anAppendIsForcedToDisk() throws Exception {
    Path file = log(1);
    Path events = folder.resolve("events.jfr");
    try (var recording = new jdk.jfr.Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold();
      recording.start();
      cluster.write(1);
      backup.run(2);
      recording.dump(events);
    }
    assertThat(RecordingFile.readAllEvents(events))
        .extracting(event -> event.getString("path"))
        .contains(file.toString());
  }

  @Test
  void oldFilesArePrunedAndThatIsLogged() throws Exception {
    backup.runDays(6);

    assertThat(backup.files().backups()).hasSizeBetween(4, 5);
    assertThat(backup.notes)
        .isNotEmpty()
        .allMatch(note -> note.startsWith("pruned 1 full backup and"));
    assertThat(verify().out()).contains("whole");
  }

  @ParameterizedTest
  @CsvSource({
    "0, false",
    "8, false",
    "9, false",
    "50, false",
    "0, true",
    "8, true",
    "9, true",
    "50, true"
  })
  void aRolledBackClusterStopsTheBackupHoweverFarItHasWrittenSince(int writes, boolean restarts)
      throws Exception {
    cluster.rollBack(cluster.index() - 10);
    cluster.elect();
    cluster.advance(Duration.ofDays(30));
    cluster.write(writes);
    if (restarts) {
      backup.restart();
    }

    assertStopsAndChangesNothing();
  }

  @Test
  void aRollbackIsFoundEvenIfBothHistoriesEndWithTheSameElection() throws Exception {
    backup.restart();
    cluster.elect();
    backup.run(2);
    cluster.rollBack(cluster.index() - 3);
    cluster.write(2);
    cluster.elect();
    backup.restart();

    assertStopsAndChangesNothing();
  }

  @Test
  void aRolledBackClusterWithoutItsLogIsRecognizedByItsLowerVersion() throws Exception {
    cluster.rollBack(cluster.index() - 2);
    for (int i = 0; i < 5; i++) {
      cluster.elect();
    }
    cluster.purgedIndex = cluster.index();

    assertStopsAndChangesNothing();
  }

  @Test
  void aRolledBackServerIsAskedToHoldTheEntryThatWillExposeItAfterARestart() throws Exception {
    cluster.rollBack(cluster.index() - 10);
    backup.restart();
    assertStopsAndChangesNothing();

    cluster.write(50);
    cluster.purgedIndex = backup.request.getFirstIndex() - 1;
    backup.restart();
    assertStopsAndChangesNothing();
  }

  @Test
  void aRollbackJustBeforeAFullBackupDoesNotGetIntoTheDirectory() throws Exception {
    backup.download =
        file -> {
          cluster.rollBack(cluster.index() - 5);
          cluster.write(20);
          return cluster.backUp(file);
        };
    cluster.advance(Duration.ofHours(20));

    assertStopsAndChangesNothing();
  }

  @Test
  void aMemberThatLagsDoesNotStopTheBackupEvenWhileNoOtherResponds() throws Exception {
    cluster.lagging.put("n1", cluster.index() - 10);
    backup.restart();
    backup.run(60);
    assertThat(backup.notes).isEmpty();

    backup.down.add("n2");
    backup.run(60);
    cluster.lagging.clear();
    cluster.write(1);
    backup.run(2);
    backup.assertIsCurrent();
  }

  @Test
  void aGapIsReportedEvenWithAServerDownAndEndsWithAFullBackup() throws Exception {
    backup.down.add("n2");
    cluster.write(3);
    cluster.purgedIndex = cluster.index();
    backup.run(10);
    assertThat(backup.request.getGapAgeMillis()).isZero();

    backup.run(10);
    backup.assertIsCurrent();
    assertThat(backup.request.getGapAgeMillis()).isPositive();
    Run verified = verify();
    assertThat(verified.exitCode()).isEqualTo(7);
    assertThat(verified.err())
        .contains("error: the log has a gap after version 54")
        .doesNotContain("intact");
    assertThat(verified.out())
        .contains("with 1 gap", "after version 54", "before version 57")
        .doesNotContain("whole");
    assertThat(verify("--json").out()).contains("\"gaps\":[{\"after\":");

    backup.runDays(5);
    assertThat(verify().exitCode()).isZero();
  }

  @Test
  void nothingIsClaimedAfterAGapWhileFullBackupsFail() throws Exception {
    backup.download =
        file -> {
          throw new IOException("no space");
        };
    cluster.write(3);
    cluster.purgedIndex = cluster.index();
    backup.run(5);
    cluster.write(1);
    backup.run(60);

    assertThat(backup.request.getRestorable()).isFalse();
    assertThat(verify().out()).contains("no full backup follows").doesNotContain("whole");
  }

  @Test
  void damageIsAlsoNoticedWhileTheBackupWaitsForAFullBackup() throws Exception {
    backup.download =
        file -> {
          throw new IOException("no space");
        };
    cluster.write(3);
    cluster.purgedIndex = cluster.index();
    backup.run(5);
    Path file = log(1);
    FileDamage.EXTENDED.apply(file);
    backup.run(15);
    assertThat(backup.notes).anyMatch(note -> note.contains(file + " is corrupt"));

    backup.download = cluster::backUp;
    backup.run(60);
    backup.assertIsCurrent();
  }

  @ParameterizedTest
  @EnumSource
  void theNewestLogFileAndFullBackupAreRecoveredWithoutAGap(FileDamage damage) throws Exception {
    for (int round = 0; round < 3; round++) {
      cluster.write(1);
      backup.run(15);
      Path file = round < 2 ? log(1) : backup.files().newestBackup().path();
      backup.notes.clear();
      damage.apply(file);
      cluster.write(round);
      backup.run(15);

      backup.assertIsCurrent();
      assertThat(backup.notes).anyMatch(note -> note.contains(file.toString()));
    }
    assertThat(backup.request.getGapAgeMillis()).isZero();
    assertThat(verify().out()).contains("whole");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 6})
  void theLossOfAnEarlierLogFileIsAGap(int fromEnd) throws Exception {
    backup.restart();
    FileDamage.HALVED.apply(log(fromEnd));
    backup.run(15);

    backup.assertIsCurrent();
    assertThat(backup.request.getGapAgeMillis()).isPositive();
  }

  @Test
  void aFullBackupThatIsReplacedByAnotherIsSetAsideAndPrunedInItsTime() throws Exception {
    Path newest = backup.files().newestBackup().path();
    Files.copy(backup.files().backups().get(0).path(), newest, StandardCopyOption.REPLACE_EXISTING);
    backup.run(15);
    backup.assertIsCurrent();
    assertThat(Path.of(newest + ".corrupt")).exists();

    backup.runDays(5);
    assertThat(Path.of(newest + ".corrupt")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({"true, 0", "true, 1", "false, 1"})
  void aBackupWhoseDirectoryIsUnmountedOrMovedStopsAndWritesNothingInItsPlace(
      boolean hasMountPoint, int writes) throws Exception {
    Path moved = Files.move(backup.directory, folder.resolve("moved"));
    if (hasMountPoint) {
      Files.createDirectory(backup.directory);
    }
    cluster.write(writes);

    assertThatThrownBy(() -> backup.run(15))
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("unmounted");
    assertThat(backup.directory.toFile().list()).isNullOrEmpty();

    Files.move(moved, backup.directory, StandardCopyOption.REPLACE_EXISTING);
    backup.restart();
    backup.run(2);
    backup.assertIsCurrent();
  }

  private Duration rememberedRetention() throws IOException {
    return Retention.of(backup.directory, cluster.now());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 30})
  void theDirectoryRemembersANewRetentionOnceAServerHasConfirmedTheCluster(int days)
      throws Exception {
    backup.keep = Duration.ofDays(days);
    backup.down.addAll(SimulatedBackup.SERVERS);
    backup.restart();
    backup.run(2);
    assertThat(rememberedRetention()).isEqualTo(SimulatedBackup.KEEP);

    backup.down.clear();
    backup.run(2);
    assertThat(rememberedRetention()).hasDays(days);
  }

  @Test
  void theLongerRetentionCountsAfterAnInterruptedChange() throws Exception {
    Files.createFile(backup.directory.resolve("keep-1000ms"));

    assertThat(rememberedRetention()).isEqualTo(SimulatedBackup.KEEP);
  }

  @Test
  void aDirectoryWithoutARetentionGetsTheDefaultOnlyIfThatDeletesNothing() throws Exception {
    Files.delete(backup.directory.resolve("keep-" + SimulatedBackup.KEEP.toMillis() + "ms"));
    assertThat(rememberedRetention()).hasDays(7);

    cluster.advance(Duration.ofDays(7));
    assertThatThrownBy(this::rememberedRetention)
        .isInstanceOf(CommandException.class)
        .hasMessageContaining("--keep 10d");

    backup.run(2);
    assertThat(rememberedRetention()).isEqualTo(SimulatedBackup.KEEP);
  }

  @Test
  void nothingIsClaimedWhileTheDirectoryIsUnreadable() throws Exception {
    Path moved = Files.move(backup.directory, folder.resolve("moved"));
    // A link to itself fails with an I/O error, even for root.
    Files.createSymbolicLink(backup.directory, backup.directory);
    cluster.write(20);
    backup.run(15);
    assertThat(backup.request.getRestorable()).isFalse();

    Files.move(moved, backup.directory, StandardCopyOption.REPLACE_EXISTING);
    backup.run(15);
    backup.assertIsCurrent();
  }

  @Test
  void anotherClustersDirectoryInItsPlaceIsLeftAlone() throws Exception {
    Files.move(backup.directory, folder.resolve("moved"));
    Files.createDirectory(backup.directory);
    Path foreign =
        BackupDirectory.newBackup(backup.directory, SimulatedCluster.BASE + 2, cluster.now())
            .path();
    new SimulatedCluster(7).backUp(foreign);
    Files.createFile(backup.directory.resolve(BackupDirectory.LOCK));
    cluster.write(1);

    assertThatThrownBy(() -> backup.run(15)).hasMessageContaining("was replaced");
    assertThat(foreign).exists();
    assertThat(backup.files().logs()).isEmpty();
  }

  @Test
  void aRestoreThatNeedsNoLogPrintsItsTime() throws Exception {
    cluster.advance(Duration.ofDays(1));
    backup.run(2);

    assertThat(Run.kv("export", "--backup", backup.directory.toString()).err())
        .contains("version 54 (" + Point.format(cluster.last().entry().wallMillis()));
  }
}
