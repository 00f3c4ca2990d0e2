package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvClient;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.recipes.KvLock;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.Backup;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Restores and forks of a backup that has a plain key and a held lock. */
@Slow
@ExtendWith(KvClusterExtension.class)
class RestoreTest {
  @TempDir static Path directory;
  private static String backup;

  @BeforeAll
  static void takeBackup(TestCluster cluster, KvClient kv) throws InterruptedException {
    backup = directory.resolve("backup").toString();
    kv.put("plain", "1");
    try (var held = new KvLock(kv, "lock", Duration.ofMinutes(1)).acquire()) {
      Run run = Run.kv("backup", backup, "--endpoints", String.join(",", cluster.endpoints()));
      assertThat(run.exitCode()).as(run.err()).isZero();
      assertThat(held.isHeld()).isTrue();
    }
  }

  private static Run create(String into, String... command) {
    List<String> words = new ArrayList<>(List.of(command));
    words.addAll(List.of("--into", directory.resolve(into).toString(), "--servers", "a=h:1/h:2"));
    Run run = Run.kv(words.toArray(new String[0]));
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run;
  }

  private static String data(String into) {
    return directory.resolve(into).resolve("a").toString();
  }

  private static SnapshotSummary state(String into) throws IOException {
    try (OfflineData data = OfflineData.open(Path.of(data(into)), LongSteps.logged())) {
      return data.state().summary();
    }
  }

  @Test
  void aRestoreFromAnOrdinaryDirectoryIsNotApplied() {
    Path into = directory.resolve("nothing");
    Run run = Run.kv("restore", directory.toString(), "--into=" + into, "--servers=a=h:1/h:2");

    assertThat(run.exitCode()).isEqualTo(3);
    assertThat(run.err()).contains(directory + " is a directory");
    assertThat(into).doesNotExist();
  }

  @Test
  void eachRestoreAndForkStartsAtAHigherVersionThanAllEarlierOnes() throws IOException {
    create("first", "restore", backup);
    create("second", "restore", backup);
    create("third", "offline", "fork-cluster", "--from", data("first"));
    create("fourth", "offline", "fork-cluster", "--from", data("first"));
    create("fifth", "restore", backup);
    List<Long> versions = new ArrayList<>();
    for (String into : List.of("first", "second", "third", "fourth", "fifth")) {
      versions.add(state(into).version());
    }
    assertThat(versions).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void dataFromAheadOfTheClockIsRestoredOrForkedOnlyWithTheOverride() throws IOException {
    long version = 1L << 53;
    Path ahead = directory.resolve("ahead");
    try (OutputStream out = Files.newOutputStream(ahead)) {
      new Backup(Path.of(backup), SnapshotReader.check(Path.of(backup)))
          .writeInEpoch(7, version, out);
    }
    create("overridden", "restore", ahead.toString(), "--ignore-clock");
    assertThat(state("overridden").version()).isGreaterThan(version);

    Path into = directory.resolve("refused");
    String servers = "--servers=a=h:1/h:2";
    for (Run run :
        List.of(
            Run.kv("restore", ahead.toString(), "--into=" + into, servers),
            Run.kv(
                "offline",
                "fork-cluster",
                "--from",
                data("overridden"),
                "--into=" + into,
                servers))) {
      assertThat(run.exitCode()).as(run.err()).isEqualTo(3);
      assertThat(run.err()).contains("fencing tokens", "--ignore-clock");
    }
    assertThat(into).doesNotExist();
  }

  @Test
  void leasesSurviveARestoreUnlessEndLeasesIsGiven() throws IOException {
    create("kept", "restore", backup);
    assertThat(state("kept").keys()).isEqualTo(2);
    assertThat(create("ended", "restore", backup, "--end-leases").out()).contains("deleted 1 key");
    assertThat(state("ended").keys()).isEqualTo(1);
    create("forked", "offline", "fork-cluster", "--from", data("kept"), "--end-leases");
    assertThat(state("forked").keys()).isEqualTo(1);
  }

  @Test
  void thePrintedStartCommandsIncludeTheSettingsFromTheFile() throws IOException {
    Path file = Files.writeString(directory.resolve("kv.properties"), "max-connections = 77\n");
    assertThat(create("set", "restore", backup, "--config", file.toString()).out())
        .contains("/set/a --max-connections 77");
    Run fork =
        create("reset", "offline", "fork-cluster", "--from", data("set"), "--config", file + "");
    assertThat(fork.out()).contains("/reset/a --max-connections 77");
  }

  @Test
  void aRestoreFillsAnExistingVolumeThroughALinkAndWritesNothingBesideIt() throws IOException {
    Path volume = directory.resolve("mounts/volume");
    Files.createDirectories(volume.resolve("lost+found"));
    Files.createDirectories(volume.resolve("restore.partial-17/a"));
    Files.createSymbolicLink(directory.resolve("mounts/link"), volume);
    Files.setLastModifiedTime(volume.getParent(), FileTime.fromMillis(0));

    create("mounts/link", "restore", backup);

    assertThat(volume.toFile().list()).containsExactlyInAnyOrder("a", "lost+found");
    assertThat(Files.getLastModifiedTime(volume.getParent()).toMillis()).isZero();
    assertThat(state("mounts/volume").keys()).isEqualTo(2);
    assertThat(Run.kv("restore", backup, "--into=" + volume, "--servers=b=h:1/h:2").err())
        .contains("one with files");
  }

  @Test
  void aGzippedBackupIsRestoredVerifiedAndExportedUnlessItIsTruncated() throws IOException {
    Path file = directory.resolve("backup.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
      Files.copy(Path.of(backup), out);
    }

    create("unzipped", "restore", file.toString(), "--end-leases");
    assertThat(state("unzipped").keys()).isEqualTo(1);
    assertThat(Run.kv("offline", "verify", file.toString()).out()).contains("whole");
    assertThat(Run.kv("export", "--backup", file.toString()).out()).contains("plain");

    byte[] whole = Files.readAllBytes(file);
    for (int length : new int[] {3, whole.length / 2, whole.length - 1}) {
      Files.write(file, Arrays.copyOf(whole, length));
      Run run = Run.kv("offline", "verify", file.toString());
      assertThat(run.exitCode()).isEqualTo(7);
      assertThat(run.err()).contains("gzip", "the end of the file");
    }
  }

  @Test
  void aClusterWithAnotherNameCanBeObservedButNotBackedUpOrChanged(TestCluster cluster) {
    Path file = directory.resolve("foreign");
    Map<String, String> settings =
        Map.of("KV_CLUSTER", "prod", "KV_ENDPOINTS", String.join(",", cluster.endpoints()));
    for (List<String> command :
        List.of(
            List.of("backup", file.toString()),
            List.of("backup", "--stale", file.toString()),
            List.of("member", "remove", cluster.leader()),
            List.of("member", "transfer", cluster.leader()))) {
      Run run = Run.kv(settings, new byte[0], command.toArray(String[]::new));
      assertThat(run.exitCode()).as("%s", command).isNotZero();
      assertThat(run.out() + run.err()).contains(TestCluster.NAME, "prod");
    }
    assertThat(file).doesNotExist();
    for (String command : List.of("status --wait 1m", "snapshot", "member list", "clients")) {
      Run run = Run.kv(settings, new byte[0], command.split(" "));
      assertThat(run.exitCode()).as("%s: %s", command, run.err()).isZero();
    }
  }
}
