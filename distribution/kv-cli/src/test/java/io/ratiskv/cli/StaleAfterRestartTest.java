package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests stale reads after both servers of a cluster crash and only one restarts. */
@Slow
class StaleAfterRestartTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final List<Member> members =
      Stream.of("n1", "n2")
          .map(
              id -> Member.of(id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next()))
          .toList();
  private final String survivor = members.get(0).client().toString();
  private final List<KvServer> running = new ArrayList<>();

  @TempDir Path directory;

  @BeforeEach
  void startAndWrite() throws Exception {
    FutureTask<KvServer> second = new FutureTask<>(() -> start("n2"));
    new Thread(second).start();
    running.add(start("n1"));
    running.add(second.get());
    put("first");
  }

  private KvServer start(String id) throws IOException {
    ServerConfig config = ServerConfig.builder("kv", id, members, directory.resolve(id)).build();
    return KvServer.start(config, (reason, message, cause) -> {});
  }

  @AfterEach
  void killAll() throws IOException {
    for (KvServer server : running) {
      server.kill();
    }
    running.clear();
  }

  private Run kv(String... words) {
    return Run.kv(
        Stream.concat(Stream.of(words), Stream.of("--endpoints", survivor)).toArray(String[]::new));
  }

  private void put(String key) {
    assertThat(kv("put", key, "paid", "--timeout", "1m").exitCode()).isZero();
    await().atMost(TIMEOUT).until(() -> kv("get", "--stale", key).exitCode() == 0);
  }

  private void restartTheSurvivor() throws IOException {
    killAll();
    running.add(start("n1"));
  }

  @Test
  void aServerThatHasItsDataOnlyInTheLogRejectsStaleReadsAndBackups() throws IOException {
    restartTheSurvivor();
    Path file = directory.resolve("backup");

    // The timeout exceeds the time that a server waits for a leader before serving its snapshot.
    Run read = kv("get", "--stale", "first", "--timeout", "5s");
    Run backup = kv("backup", "--stale", file.toString());

    assertThat(List.of(read, backup))
        .allSatisfy(run -> assertThat(run.exitCode()).isGreaterThan(1))
        .allSatisfy(run -> assertThat(run.err()).contains("kv offline fork-cluster"));
    assertThat(file).doesNotExist();
  }

  @Test
  void aStaleBackupPassesOverAServerThatIsDownAndNamesTheOneThatItUsed() throws IOException {
    running.remove(1).kill();
    String endpoints = members.get(1).client() + "," + survivor;

    Run backup = Run.kv("backup", "--stale", directory + "/backup", "--endpoints", endpoints);

    assertThat(backup.exitCode()).as(backup.err()).isZero();
    assertThat(backup.out()).contains(" 1 key");
    assertThat(backup.err())
        .contains(members.get(1).client().toString(), "the local state of n1 at " + survivor);
  }

  @Test
  void aStaleBackupOfAnOlderSnapshotWarnsThatTheLogHasLaterEntries() throws IOException {
    try (KvAdmin admin = KvAdmin.withTimeout(TIMEOUT)) {
      admin.snapshot(survivor);
    }
    put("second");
    restartTheSurvivor();

    assertThat(kv("get", "--stale", "first", "--timeout", "1m").out()).startsWith("paid");
    Run backup = kv("backup", "--stale", directory.resolve("backup").toString());

    assertThat(backup.exitCode()).isZero();
    assertThat(backup.err()).contains("the server's log continues", "kv offline fork-cluster");
  }
}
