package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.testing.Slow;
import io.ratiskv.testkit.KvClusterExtension;
import io.ratiskv.testkit.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests when {@code kv lock} terminates its command and the command's descendants. */
@Slow
@ExtendWith(KvClusterExtension.class)
class LockCommandTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Starts three descendants: a pipeline, an orphan, and a daemon in a separate session. */
  private static final String CHILDREN =
      """
      work() { while sleep 0.1; do echo; done; }
      work | cat > /dev/null & echo $! >> pids
      (work > /dev/null & echo $! >> pids)
      setsid sh -c 'echo $$ >> pids; while sleep 0.1; do :; done' &
      until [ $(wc -l < pids) = 3 ]; do sleep 0.1; done
      """;

  private static final String STUBBORN = "(trap '' TERM; work > /dev/null) & echo $! >> pids\n";

  /** Runs until SIGTERM, and then creates the file "ended". */
  private static final String FOREVER =
      """
      trap 'touch ended; exit 5' TERM
      touch started
      while :; do sleep 0.1; done
      """;

  @TempDir private Path directory;

  private String[] lock(String ttl, String script) {
    return new String[] {
      "lock", "a", "--ttl=" + ttl, "--", "sh", "-c", "cd " + directory + "\n" + script
    };
  }

  private static Process start(TestCluster cluster, String... arguments) throws IOException {
    return kv(cluster, arguments).start();
  }

  private static ProcessBuilder kv(TestCluster cluster, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    // The launcher starts client commands with these flags too.
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Kv.class.getName()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).inheritIO();
    builder.environment().putAll(environment(cluster));
    // On a busy machine, a new JVM can spend most of the default timeout loading classes.
    builder.environment().put("KV_TIMEOUT", "1m");
    return builder;
  }

  private static Map<String, String> environment(TestCluster cluster) {
    return Map.of(Endpoints.VARIABLE, String.join(",", cluster.endpoints()));
  }

  private void awaitFile(String name) {
    await().atMost(TIMEOUT).until(() -> Files.exists(directory.resolve(name)));
  }

  /** Returns the pids of the script's live children. Zombies are excluded: they have no command. */
  private List<String> children() throws IOException {
    return Files.readAllLines(directory.resolve("pids")).stream()
        .filter(pid ->
            ProcessHandle.of(Long.parseLong(pid))
                .flatMap(process -> process.info().command())
                .isPresent())
        .toList();
  }

  private void awaitRelease(KvClient client) {
    await().atMost(TIMEOUT).until(() -> client.count(KeyRange.prefix("a#")) == 0);
  }

  @Test
  void aSignalTerminatesAllProcessesAndThenReleasesTheLock(TestCluster cluster, KvClient client)
      throws Exception {
    Process kv = start(cluster, lock("10m", CHILDREN + FOREVER));
    try {
      awaitFile("started");
      assertThat(client.count(KeyRange.prefix("a#"))).isEqualTo(1);
      assertThat(children()).hasSize(3);
      kv.destroy();
      awaitRelease(client);
      assertThat(directory.resolve("ended")).exists();
      assertThat(children()).isEmpty();
      assertThat(kv.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
    } finally {
      kv.destroyForcibly();
    }
  }

  @Test
  void killingTheLockHolderTerminatesItsProcessesBeforeTheLockExpires(
      TestCluster cluster, KvClient client) throws Exception {
    assumeThat(Path.of("/proc/self/environ")).exists();
    Process kv = start(cluster, lock("5s", CHILDREN + STUBBORN + FOREVER));
    awaitFile("started");
    kv.destroyForcibly();
    awaitRelease(client);
    assertThat(directory.resolve("ended")).exists();
    assertThat(children()).isEmpty();
  }

  @Test
  void allProcessesAreTerminatedWhenTheLockCannotBeRenewed(TestCluster cluster) throws Exception {
    CompletableFuture<Run> running =
        CompletableFuture.supplyAsync(
            () ->
                Run.kv(
                    environment(cluster), new byte[0], lock("8s", CHILDREN + STUBBORN + FOREVER)),
            Thread.ofPlatform()::start);
    awaitFile("started");
    cluster.kill("n1");
    cluster.kill("n2");
    Run run = running.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(run.exitCode()).isEqualTo(5);
    assertThat(run.err()).contains("the lock cannot be renewed; terminating sh");
    assertThat(children()).isEmpty();
  }

  @Test
  void aReleaseThatIsGivenUpPrintsAWarning(TestCluster cluster) throws Exception {
    List<String> arguments =
        new ArrayList<>(
            List.of(lock("10m", "touch started; until [ -e stop ]; do sleep 0.1; done")));
    arguments.add(1, "--timeout=5s");
    CompletableFuture<Run> running =
        CompletableFuture.supplyAsync(
            () -> Run.kv(environment(cluster), new byte[0], arguments.toArray(String[]::new)),
            Thread.ofPlatform()::start);
    awaitFile("started");
    cluster.kill("n1");
    cluster.kill("n2");
    Files.createFile(directory.resolve("stop"));
    Run run = running.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).contains("the release of the lock a is unconfirmed");
  }

  @Test
  void aCommandGetsArgumentsThatAreNotUtf8(TestCluster cluster) {
    Run run = Run.kv(environment(cluster), new byte[0], "lock", "a", "--", "test", "caf\uFFFD");
    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).isEmpty();
  }

  @Test
  void aCommandInAShellDoesNotReadTheLinesThatFollow(TestCluster cluster, KvClient client)
      throws Exception {
    // Longer than the input buffer of "kv shell", so that cat could still consume the last line.
    String lines = "lock a -- cat\n" + "# comment\n".repeat(10_000) + "put k v\n";
    Path input = Files.writeString(directory.resolve("commands"), lines);
    Process shell = kv(cluster, "shell").redirectInput(input.toFile()).start();
    try {
      assertThat(shell.waitFor(2, TimeUnit.MINUTES)).isTrue();
      assertThat(client.get("k").valueAsString()).isEqualTo("v");
    } finally {
      shell.destroyForcibly();
    }
  }

  @Test
  void theLockIsHeldUntilBackgroundWorkIsDoneButNotForADaemon(TestCluster cluster, KvClient client)
      throws Exception {
    String script =
        """
        (until [ -e finish ]; do sleep 0.1; done; touch ended) &
        setsid sh -c 'echo $$ > pids; until [ -e stop ]; do sleep 0.1; done' &
        until [ -s pids ]; do sleep 0.1; done
        """;
    Path errors = directory.resolve("errors");
    String note = "sh has exited; the lock is held until these processes exit: [";
    Process kv = kv(cluster, lock("10m", script)).redirectError(errors.toFile()).start();
    try {
      await().atMost(TIMEOUT).until(() -> Files.readString(errors).contains(note));
      assertThat(client.count(KeyRange.prefix("a#"))).isEqualTo(1);

      Files.createFile(directory.resolve("finish"));

      assertThat(kv.waitFor()).isZero();
      assertThat(directory.resolve("ended")).exists();
      assertThat(children()).hasSize(1);
    } finally {
      kv.destroy();
      Files.createFile(directory.resolve("stop"));
    }
    await().atMost(TIMEOUT).until(() -> children().isEmpty());
  }

  @ParameterizedTest
  @CsvSource({"'', unset", "LC_ALL=, ''", "LC_ALL=POSIX, POSIX"})
  void theCommandGetsTheCallersLocaleInsteadOfTheLaunchers(
      String property, String expected, TestCluster cluster) throws Exception {
    ProcessBuilder kv = kv(cluster, lock("10s", "printf %s \"${LC_ALL-unset}\" > locale"));
    kv.command().add(1, "-Dkv.locale=" + property);
    kv.environment().put("LC_ALL", "C.UTF-8");

    assertThat(kv.start().waitFor()).isZero();

    assertThat(Files.readString(directory.resolve("locale"))).isEqualTo(expected);
  }
}
