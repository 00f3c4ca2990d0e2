package io.ratiskv.cli.continuous;

import static io.ratiskv.cli.continuous.Recording.BILLING;
import static io.ratiskv.cli.continuous.Recording.SHOP;
import static io.ratiskv.cli.continuous.Recording.put;
import static io.ratiskv.cli.continuous.Recording.transaction;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which state a point stands for. Entry {@code n} is written at second {@code n - 1}. */
class PointsTest {
  private Recording cluster;

  @TempDir Path directory;
  @TempDir Path scratch;

  @BeforeEach
  void start() throws IOException {
    cluster = new Recording(directory);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  private static String second(int second) {
    return Point.format(Recording.START + 1000L * second);
  }

  @Test
  void aVersionIsExactBetweenBatchesAndSplitsNeitherABatchNorATransaction() throws IOException {
    cluster.entry(
        cluster.batch(SHOP, transaction(put("a", "1"), put("b", "1"))),
        cluster.batch(BILLING, put("c", "2"), put("d", "3")),
        cluster.batch(SHOP, put("a", "4")));

    assertThat(cluster.export("--before", "1")).isEmpty();
    assertThat(cluster.export("--before", "2")).isEqualTo("a=1 b=1");
    assertThat(cluster.export("--before", "3")).isEqualTo("a=1 b=1");
    assertThat(cluster.kv("export --backup", "--before", "3").err())
        .contains("stopped at version 1 (2026-05-04T12:00:01.000Z)");
    assertThat(cluster.export("--before", "4")).isEqualTo("a=1 b=1 c=2 d=3");
    assertThat(cluster.export("--before", "5")).isEqualTo("a=4 b=1 c=2 d=3");
    assertThat(cluster.export()).isEqualTo("a=4 b=1 c=2 d=3");
    assertThat(cluster.export("c")).isEqualTo("c=2");
  }

  @Test
  void aStateHasItsTtlsAndAnExpiryIsAVersionOfItsOwn() throws IOException {
    cluster.write(put("brief", "1", 2000), put("a", "2"), put("a", "4"));

    assertThat(cluster.kv("export --backup", "brief", "--before", "3").out())
        .isEqualTo("{\"key\":\"brief\",\"value\":\"1\",\"expiresAfterMillis\":1000}\n");
    assertThat(cluster.export("--before", "4")).isEqualTo("a=2");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-05-04T12:00:02Z",
        "2026-05-04T14:00:02+02:00",
        "2026-05-04 14:00:01,500000000+02:00",
        "2026-05-04 12:00:02 UTC",
        "2026-05-04T12:00:02utc",
        "2026-05-04 12:00:02 +0000 UTC",
        "20260504T120002Z",
        "@1777896002",
        "@1777896001.500000000",
        "2026-05-04t07:00:02-0500",
        "2026-05-04 13:00:02 +01"
      })
  void aTimeExcludesTheEntriesFromThatTimeOn(String time) throws IOException {
    cluster.write(put("a", "1"), put("a", "2"), put("a", "3"));

    assertThat(cluster.export("--before", time)).isEqualTo("a=1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "2026-05-04T14:03",
        "2026-05-04",
        "14:03",
        "2026-02-30T14:03Z",
        "-1",
        "@1777896002000",
        "10M",
        "20260504T120002",
        "2026-05-04 14:03+02:00 UTC"
      })
  void aTimeWithoutAnOffsetGetsAnErrorThatShowsTheForm(String time) {
    Run run = cluster.kv("export --backup", "--before=" + time);

    assertThat(run.exitCode()).isEqualTo(2);
    assertThat(run.err()).contains(time, "such as 2026-05-04T14:03+02:00");
  }

  @Test
  void aDurationCountsBackFromThePresentAndItsInstantIsPrinted() throws IOException {
    cluster.wallMillis = System.currentTimeMillis() - 3_600_000;
    cluster.write(put("a", "1"));
    cluster.wallMillis = System.currentTimeMillis();
    cluster.write(put("a", "2"));

    assertThat(cluster.export("--before", "10m")).isEqualTo("a=1");
    assertThat(cluster.kv("export --backup", "--before", "10m").err())
        .containsPattern("'10m' means 20.*Z");
  }

  @Test
  void aTimeThatALeadersClockShowedTwiceIsRejectedAndAVersionSelectsEither() throws IOException {
    cluster.write(put("a", "1"), put("a", "2"), put("a", "3"));
    cluster.wallMillis = Recording.START;
    cluster.fullBackup();
    cluster.write(put("a", "4"), put("a", "5"));
    cluster.fullBackup();
    cluster.write(put("a", "6"), put("a", "7"), put("a", "8"));

    assertThat(cluster.exportError("--before", second(3))).contains("more than once", "--since 1'");
    assertThat(cluster.kv("history", "--since", second(3)).exitCode()).isEqualTo(7);
    assertThat(cluster.kv("history", "--until", second(2).replace(".000", ".500")).exitCode())
        .isEqualTo(7);
    assertThat(cluster.export("--before", "3")).isEqualTo("a=2");
    assertThat(cluster.export("--before", second(4))).isEqualTo("a=7");
  }

  @Test
  void aRepeatedTimeIsFoundInTheMiddleOfALaterFile() throws IOException {
    cluster.write(put("a", "1"), put("a", "2"), put("a", "3"));
    cluster.newFile();
    cluster.wallMillis = Recording.START;
    cluster.write(put("a", "4"), put("a", "5"), put("a", "6"), put("a", "7"), put("a", "8"));
    cluster.newFile();
    cluster.write(put("a", "9"));

    assertThat(cluster.exportError("--before", second(3))).contains("more than once");
  }

  @Test
  void aClockThatWasAheadAndReturnedMakesOnlyTheRepeatedTimesAmbiguous() throws IOException {
    cluster.write(put("a", "1"), put("a", "2"));
    cluster.wallMillis += 3_600_000;
    cluster.write(put("a", "3"));
    cluster.wallMillis -= 3_600_000;
    cluster.write(put("a", "4"), put("a", "5"), put("a", "6"));

    assertThat(cluster.exportError("--before", second(6))).contains("clock went backwards");
    assertThat(cluster.export("--before", second(2))).isEqualTo("a=1");
  }

  @Test
  void onlyVersionsAddressTheEntriesOfAnOlderLeader() throws IOException {
    cluster.wallMillis = 0;
    cluster.write(put("a", "1"), put("a", "2"));
    cluster.wallMillis = Recording.START + 10_000;
    cluster.write(put("a", "3"), put("a", "4"));

    assertThat(cluster.exportError("--before", second(5))).contains("have no time", "a version");
    assertThat(cluster.export("--before", "2")).isEqualTo("a=1");
    assertThat(cluster.export("--before", second(11))).isEqualTo("a=3");
  }

  /** Copies versions 1 and 2, misses 3 and 4, and copies 5 and 6 with a full backup of 5. */
  private void recordGap() throws IOException {
    cluster.write(put("a", "1"), put("a", "2"));
    cluster.copies = false;
    cluster.write(put("a", "3"), put("a", "4"));
    cluster.copies = true;
    cluster.write(put("a", "5"));
    cluster.fullBackup();
    cluster.write(put("a", "6"));
  }

  @Test
  void aPointInAGapOrOutsideTheLogFailsAndNamesTheNearestRestorablePoints() throws IOException {
    recordGap();

    for (String point : new String[] {"4", "5", second(3), second(5)}) {
      assertThat(cluster.exportError("--before", point))
          .contains("points are version 3 (just after " + second(2) + ") and version 6 (");
    }
    assertThat(cluster.exportError("--before", "8")).contains("point is version 7 (");
    assertThat(cluster.exportError("--before", second(7))).contains("point is version 7 (");
    assertThat(cluster.exportError("--before", second(-1))).contains("point is version 1 (");
    assertThat(cluster.exportError("--before", "0")).contains("point is version 1 (");
    assertThat(cluster.export("--before", "3")).isEqualTo("a=2");
    assertThat(cluster.export("--before", "6")).isEqualTo("a=5");
    assertThat(cluster.export("--before", "7")).isEqualTo("a=6");
  }

  @Test
  void inspectListsTheRangesAroundAGapAndVerifyRehearsesThem() throws IOException {
    recordGap();
    cluster.fullBackup();

    assertThat(cluster.kv("offline inspect").out())
        .containsPattern("restorable +version 0 .* to version 2 \\(" + second(2))
        .containsPattern("restorable +version 5 .* to version 6 \\(" + second(6));
    Run verified = cluster.kv("offline verify");
    assertThat(verified.exitCode()).as(verified.err()).isEqualTo(7);
    assertThat(verified.out()).contains("gap", "reproduced 1 full backup").doesNotContain("whole");
    assertThat(cluster.kv("offline inspect", "--json").out())
        .contains("\"last\":{\"index\":3,\"version\":2,\"time\":\"" + second(2));
  }

  @Test
  void verifyFindsAFullBackupThatTheLogDoesNotLeadTo() throws IOException {
    cluster.write(put("a", "1"));
    Path backup = cluster.fullBackup();
    try (Recording other = new Recording(scratch)) {
      other.write(put("a", "2"));
      Files.write(backup, Files.readAllBytes(other.fullBackup()));
    }

    Run run = cluster.kv("offline verify");
    assertThat(run.exitCode()).isEqualTo(7);
    assertThat(run.err()).contains(backup + " differs");
  }

  @Test
  void theEndIsNotRestoredSilentlyIfTheLogGoesOnAfterAGap() throws IOException {
    recordGap();
    Files.delete(BackupDirectory.list(directory).backups().get(1).path());

    assertThat(cluster.exportError())
        .contains("gap after entry 3", "point is version 3 (", "add --before 3");
  }

  @Test
  void aMissingOrTruncatedFileFailsOnlyThePointsThatNeedIt() throws IOException {
    cluster.write(put("a", "1"));
    cluster.newFile();
    cluster.write(put("a", "2"), put("a", "3"));
    cluster.newFile();
    cluster.write(put("a", "4"));
    Path file = cluster.logFile(3);
    byte[] whole = Files.readAllBytes(file);

    Files.write(file, Arrays.copyOf(whole, whole.length - 1));
    assertThat(cluster.exportError()).contains(file + " is truncated", "point is version 3 (");
    assertThat(cluster.kv("offline verify").exitCode()).isEqualTo(7);
    Files.delete(file);
    assertThat(cluster.exportError()).contains("entries 3 to 4 are missing", "version 2 (");
    assertThat(cluster.exportError("--before", second(3))).contains("3 to 4 are missing");
    assertThat(cluster.export("--before", "2")).isEqualTo("a=1");

    cluster.fullBackup();
    assertThat(cluster.export()).isEqualTo("a=4");
  }

  @Test
  @Slow
  void everyAlteredByteOfTheLogIsFoundAndOnlyAnIncompleteLastRecordIsIgnored() throws IOException {
    cluster.write(put("a", "1"));
    Path file = cluster.logFile(2);
    long firstRecordEnd = Files.size(file);
    cluster.write(put("a", "2"));
    byte[] whole = Files.readAllBytes(file);

    for (int i = 0; i < whole.length; i++) {
      byte[] altered = whole.clone();
      altered[i] ^= 0x10;
      Files.write(file, altered);
      assertThat(cluster.exportError()).as("byte %d", i).contains(file + " is corrupt", "nearest");
      Files.write(file, Arrays.copyOf(whole, i));
      if (i >= firstRecordEnd) {
        assertThat(cluster.export()).isEqualTo("a=1");
      } else {
        assertThat(cluster.exportError()).contains(file + " is corrupt");
      }
    }
  }

  @Test
  void aLastRecordWithoutSomeOfItsSectorsIsTornUnlessAnotherRecordFollows() throws IOException {
    cluster.write(put("a", "1"));
    Path file = cluster.logFile(2);
    int start = (int) Files.size(file);
    cluster.write(put("b", new BigInteger(12_000, new Random(1)).toString()));
    int end = (int) Files.size(file);
    cluster.write(put("c", "3"));
    byte[] whole = Files.readAllBytes(file);

    for (int subset = 1; subset < (1 << ((end + 511) / 512)); subset++) {
      byte[] stored = whole.clone();
      for (int at = start; at < end; at++) {
        stored[at] = ((subset >> (at / 512)) & 1) == 0 ? stored[at] : 0;
      }
      Files.write(file, stored);
      assertThat(cluster.exportError())
          .as("subset %d", subset)
          .contains(file + " is corrupt")
          .doesNotContain("is torn");
      Files.write(file, Arrays.copyOf(stored, end));
      assertThat(cluster.exportError()).as("subset %d", subset).contains("is torn", "--before 2");
    }
  }

  @Test
  void aLastRecordThatEndsInZerosIsTornAndTheBackupContinuesFromThere() throws IOException {
    cluster.write(put("a", "1"));
    Path file = cluster.logFile(2);
    int start = (int) Files.size(file);
    cluster.write(put("a", "2"));
    byte[] whole = Files.readAllBytes(file);
    for (int length = whole.length - 4; length >= start; length--) {
      Files.write(file, Arrays.copyOf(Arrays.copyOf(whole, length), 4096));
      assertThat(cluster.exportError()).as("%d bytes", length).contains("is torn", "--before 2");
    }

    List<String> warnings = new ArrayList<>();
    LogWriter resumed =
        LogWriter.resume(
            BackupDirectory.list(directory), Recording.EPOCH, BackupClock.SYSTEM, warnings::add);
    assertThat(resumed.last().index()).isEqualTo(2);
    assertThat(resumed.endsInDamage()).isTrue();
    resumed.append(Recording.EPOCH, cluster.log.subList(2, 3), cluster.state.version());

    assertThat(warnings).singleElement().asString().contains("is torn");
    assertThat(cluster.export()).isEqualTo("a=2");
    assertThat(cluster.kv("offline verify").out()).contains("whole");
  }

  @Test
  void theErrorForATornRecordInAnOlderFileNamesThatRecord() throws IOException {
    cluster.write(put("a", "1"));
    Path file = cluster.logFile(2);
    int start = (int) Files.size(file);
    cluster.write(put("a", "2"));
    cluster.newFile();
    cluster.write(put("a", "3"));

    Files.write(file, Arrays.copyOf(Arrays.copyOf(Files.readAllBytes(file), start), 4096));

    assertThat(cluster.exportError()).contains(file + " is corrupt", "byte " + start + " is torn");
  }

  @Test
  void aCorruptFullBackupFailsUntilItIsMovedAway() throws IOException {
    cluster.write(put("a", "1"));
    Path backup = cluster.fullBackup();
    cluster.write(put("b", "2"));
    byte[] bytes = Files.readAllBytes(backup);
    Files.write(backup, Arrays.copyOf(bytes, bytes.length - 1));

    assertThat(cluster.exportError()).contains(backup.toString(), "move it", "nearest");
    Files.move(backup, scratch.resolve("aside"));
    assertThat(cluster.export()).isEqualTo("a=1 b=2");
  }

  @Test
  void aPlainBackupIsExportedWithItsTtlsButHasNoPoints() throws IOException {
    cluster.write(put("a/1", "1", 60_000), put("a/2", "2"), put("b", "3"));
    String backup = cluster.fullBackup().toString();

    assertThat(Run.kv("export", "a/", "--backup", backup).out().lines())
        .containsExactly(
            "{\"key\":\"a/1\",\"value\":\"1\",\"expiresAfterMillis\":58000}",
            "{\"key\":\"a/2\",\"value\":\"2\"}");
    assertThat(Run.kv("export", "--backup", backup, "--before", "2").exitCode()).isEqualTo(2);
    assertThat(Run.kv("export", "--before", "2").err()).contains("needs the directory");
    assertThat(Run.kv("export", "--backup", scratch.toString()).err()).contains("is not a dir");
  }

  @ParameterizedTest
  @ValueSource(strings = {"memory", "rocksdb"})
  @Slow
  void aRestoreInsideAnEntryCreatesADataDirectoryAndLeavesNothingElse(String engine)
      throws IOException {
    cluster.entry(cluster.batch(SHOP, put("a", "1")), cluster.batch(BILLING, put("b", "2")));
    Path into = scratch.resolve("new");

    Run run =
        cluster.kv(
            "restore", "--before=2", "--engine=" + engine, "--into=" + into, "--servers=a=h:1/h:2");

    assertThat(run.out()).as(run.err()).contains("stopped at version 1 (", "begins its epoch");
    try (OfflineData data = OfflineData.open(into.resolve("a"), LongSteps.logged())) {
      assertThat(data.state().summary().keys()).isEqualTo(1);
    }
    assertThat(scratch.toFile().list()).containsExactly("new");
  }
}
