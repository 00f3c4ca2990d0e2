package io.ratiskv.cli.continuous;

import static io.ratiskv.cli.continuous.Recording.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.cli.Run;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The last record of a backup, which has the second of two puts, is torn or cut short. */
class TornBackupTest {
  @TempDir Path directory;
  @TempDir Path restored;
  private Recording cluster;
  private Path file;

  /** The file up to the first byte of its last record. */
  private byte[] cutShort;

  @BeforeEach
  void write() throws IOException {
    cluster = new Recording(directory);
    cluster.write(put("a", "1"));
    file = cluster.logFile(2);
    int start = (int) Files.size(file);
    cluster.write(put("a", "2"));
    cutShort = Arrays.copyOf(Files.readAllBytes(file), start + 1);
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
  }

  @Test
  void missingSectorsFailEveryToolButInspect() throws IOException {
    Files.write(file, Arrays.copyOf(cutShort, 4096));

    for (Run run : runAllTools()) {
      assertThat(run.exitCode()).as(run.err()).isEqualTo(7);
      assertThat(run.err())
          .containsOnlyOnce("is torn")
          .contains(file.toString(), "2026-05-04T12:00:01");
      assertThat(run.out() + run.err()).doesNotContain("whole", "intact");
    }
    assertThat(restored).isEmptyDirectory();
    Run inspected = cluster.kv("offline inspect");
    assertThat(inspected.exitCode()).isZero();
    assertThat(inspected.err()).contains("warning: " + file, "the log ends at version 1 (");
  }

  @Test
  void aRecordThatIsOnlyCutShortNeedsNoWarning() throws IOException {
    Files.write(file, cutShort);

    for (Run run : runAllTools()) {
      assertThat(run.exitCode()).as(run.err()).isZero();
      assertThat(run.out() + run.err()).doesNotContain("torn");
    }
    assertThat(cluster.kv("offline verify").err()).contains("is intact");
  }

  @Test
  void theErrorNamesThePointThatAcceptsTheLoss() throws IOException {
    Files.write(file, Arrays.copyOf(cutShort, 4096));
    assertThat(cluster.exportError()).contains("add --before 2");

    Run run = cluster.kv("export --backup", "--before", "2");

    assertThat(run.exitCode()).as(run.err()).isZero();
    assertThat(run.err()).doesNotContain("torn");
  }

  @Test
  void theErrorForALaterPointNamesTheTornRecord() throws IOException {
    Files.write(file, Arrays.copyOf(cutShort, 4096));

    assertThat(cluster.exportError("--before", "3")).contains("is torn");
    assertThat(cluster.exportError("--before", "2026-05-04T12:00:02Z")).contains("is torn");
  }

  private List<Run> runAllTools() {
    return List.of(
        cluster.kv("offline verify"),
        cluster.kv("offline verify", "--json"),
        cluster.kv("export --backup"),
        cluster.kv("history"),
        cluster.kv("restore", "--into=" + restored.resolve("new"), "--servers=n1=127.0.0.1:7001"));
  }
}
