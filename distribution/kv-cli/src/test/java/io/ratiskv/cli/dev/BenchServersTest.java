package io.ratiskv.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests process control and memory measurement, which need Linux's /proc. */
@Slow
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BenchServersTest {
  private static final Path PROCESSES = Path.of("/proc/self/stat");

  @BeforeEach
  void needsProcesses() {
    assumeThat(PROCESSES).exists();
  }

  @Test
  void aSlowedServerIsPausedAndResumedUntilTheSlowdownEnds() throws Exception {
    Process process = new ProcessBuilder("sleep", "60").start();
    try {
      Process slowing = BenchServers.slowDown(process.pid(), ProcessHandle.current().pid());
      Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> isStopped(process));
      Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> !isStopped(process));
      Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> isStopped(process));
      slowing.destroy();
      slowing.waitFor();
      assertThat(isStopped(process)).isFalse();
      assertThat(process.isAlive()).isTrue();
    } finally {
      process.destroyForcibly();
    }
  }

  @Test
  void aSlowServerRecoversWhenTheProcessThatSlowedItIsKilled() throws Exception {
    Process process = new ProcessBuilder("sleep", "60").start();
    Process during = new ProcessBuilder("sleep", "60").start();
    try {
      Process slowing = BenchServers.slowDown(process.pid(), during.pid());
      Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> isStopped(process));
      during.destroyForcibly().waitFor();
      Awaitility.await().atMost(Duration.ofSeconds(20)).until(() -> !slowing.isAlive());
      assertThat(isStopped(process)).isFalse();
      assertThat(process.isAlive()).isTrue();
    } finally {
      during.destroyForcibly();
      process.destroyForcibly();
    }
  }

  private static boolean isStopped(Process process) throws IOException {
    String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
    return stat.substring(stat.lastIndexOf(')') + 2).startsWith("T");
  }

  @Test
  void residentMemoryOfThisProcessIsKnown() {
    OptionalLong one = BenchServers.mebibytes(List.of(ProcessHandle.current()));
    assertThat(one.orElseThrow()).isBetween(10L, 1L << 16);
    assertThat(
            BenchServers.mebibytes(List.of(ProcessHandle.current(), ProcessHandle.current()))
                .orElseThrow())
        .isGreaterThan(one.getAsLong());
    assertThat(BenchServers.mebibytes(List.of())).isEmpty();
  }
}
