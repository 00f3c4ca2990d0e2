package io.ratiskv.it.process;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Mirror;
import io.ratiskv.client.Transaction;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.JvmServers;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.protocol.Limits;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the upgrade to large transactions with the data and backups of the last release without.
 */
@Slow
class LargeTransactionsIT {
  private static final Release RELEASE = Release.V0_9_0;
  private static final KeyRange ROWS = KeyRange.prefix("rows/");
  private static final int PARTS = Limits.MAX_TRANSACTION_PARTS;

  private final String member =
      "n1=127.0.0.1:" + FreePorts.next() + "/127.0.0.1:" + FreePorts.next();
  private final String endpoint = Member.parse(member).client().toString();

  private final JvmServers servers = new JvmServers();

  @TempDir Path directory;

  @AfterEach
  void stop() throws IOException {
    servers.killAll();
  }

  @Test
  void aContinuousBackupOfTheReleaseContinuesAndRestoresAcrossLevelEight() throws Exception {
    String backups = directory.resolve("continuous").toString();
    RELEASE.unpack("continuous.zip", Path.of(backups));
    RELEASE.copyData("", directory.resolve("data"));
    String[] command = {"backup", "--continuous", backups, "--endpoints", endpoint};
    servers.start(config("data").build());
    Process backup = KvProgram.start(directory.resolve("output"), command);
    try (KvClient kv = client()) {
      assertThat(kv.commit(largest("b")).applied()).isTrue();
      awaitRows(backups, "b");
    } finally {
      backup.destroyForcibly().waitFor();
    }
    servers.killAll();

    assertThat(run("history", backups, "rows/", "--json"))
        .filteredOn(line -> line.startsWith("{"))
        .hasSize(PARTS);
    run(
        "restore",
        backups,
        "--cluster=" + Release.CLUSTER,
        "--into=" + directory.resolve("restored"),
        "--servers=" + member);
    servers.start(config("restored/n1").build());
    try (KvClient kv = client()) {
      assertThat(kv.scan(ROWS)).hasSize(PARTS).allMatch(row -> row.valueAsString().equals("b"));
      assertThat(kv.count(KeyRange.prefix("snapshot/"))).isPositive();
    }
    assertThat(servers.halts).isEmpty();
  }

  @Test
  void theLargestTransactionOnDiskReachesAMirrorAndABackup() throws Exception {
    servers.start(Engines.configure(config("data"), ROCKSDB).build());
    try (KvClient kv = client();
        Mirror mirror = kv.mirror(ROWS)) {
      assertThat(mirror.entries()).isEmpty();
      assertThat(kv.commit(largest("a")).applied()).isTrue();
      Eventually.until("the mirror has changed", () -> !mirror.entries().isEmpty());
      assertThat(mirror.entries()).hasSize(PARTS);
    }

    String file = directory.resolve("backup").toString();
    run("backup", file, "--endpoints", endpoint);
    awaitRows(file, "a");
  }

  private ServerConfig.Builder config(String data) {
    return ServerConfig.builder(
        Release.CLUSTER, "n1", List.of(Member.parse(member)), directory.resolve(data));
  }

  private KvClient client() {
    return KvClient.builder().endpoints(endpoint).timeout(Eventually.TIMEOUT).build();
  }

  private static Transaction largest(String suffix) {
    Transaction all = new Transaction();
    for (int i = 0; i < PARTS; i++) {
      all.append("rows/" + i, suffix);
    }
    return all;
  }

  private static void awaitRows(String backup, String value) {
    Eventually.eventually(
        "the backup has the rows",
        () ->
            assertThat(run("export", "--backup", backup))
                .filteredOn(line -> line.contains("\"rows/") && line.contains("\"" + value + "\""))
                .hasSize(PARTS));
  }

  private static List<String> run(String... arguments) throws IOException {
    KvProgram.Result result = KvProgram.runInProcess(Map.of(), arguments);
    assertThat(result.exitCode()).as(result.output()).isZero();
    return result.output().lines().toList();
  }
}
