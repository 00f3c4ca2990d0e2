package io.ratiskv.cli.continuous;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.cli.Run;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** A continuous backup with its threads, and three servers in this JVM. */
@Slow
@ExtendWith(KvClusterExtension.class)
class ContinuousBackupTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(40);

  @TempDir Path directory;

  @Test
  void aBackupStatesItsRetentionAndRejectsAClusterWithAnotherName(TestCluster cluster) {
    Run run =
        Run.kv(
            "backup",
            "--continuous",
            directory.toString(),
            "--keep=30d1m",
            "--cluster=prod",
            "--endpoints=" + cluster.endpoints().get(0));

    assertThat(run.err()).contains("the last 30 days 1 minute;", "not to prod");
    assertThat(run.exitCode()).isEqualTo(7);
    assertThat(directory.toFile().list()).containsExactly(BackupDirectory.LOCK);
  }

  @Test
  void aStartWithoutKeepStatesTheRememberedRetention(TestCluster cluster) throws IOException {
    Retention.store(directory, Duration.ofDays(30));

    Run run =
        Run.kv(
            "backup",
            "--continuous",
            directory.toString(),
            "--cluster=prod",
            "--endpoints=" + cluster.endpoints().get(0));

    assertThat(run.err()).contains("the last 30 days;");
  }

  @Test
  void aBackupShowsInTheStatusAndCopiesTheLastWriteBeforeItStops(TestCluster cluster, KvClient kv)
      throws Exception {
    List<String> notes = new CopyOnWriteArrayList<>();
    Duration day = Duration.ofDays(1);
    var options =
        new ContinuousBackup.Options(
            directory, cluster.endpoints(), null, day, day, TIMEOUT, TestCluster.NAME);
    ContinuousBackup backup = new ContinuousBackup(options, notes::add, (file, summary) -> {});
    FutureTask<Boolean> running =
        new FutureTask<>(() -> {
          backup.run();
          return true;
        });
    new Thread(running, "continuous-backup").start();
    try {
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(Run.kv("status", "--endpoints", cluster.endpoints().get(0)).out())
                  .containsPattern("continuous backup: .* behind\n"));
      kv.put("last", "write");
      backup.stop();

      assertThat(Run.kv("export", "--backup", directory.toString()).out()).contains("last");
      assertThat(notes).last().asString().contains("has caught up");
      assertThat(running.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } finally {
      running.cancel(true);
    }
  }
}
