package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.cli.connection.Endpoints;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.server.LocalServers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.database.DatabaseDirectory;
import io.ratiskv.statemachine.database.DatabaseProvider;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands and the HTTP port of a server on RocksDB. */
@Slow
@SuppressWarnings("try")
class EnginesTest {
  private static final String LONG_VALUE = "0123456789".repeat(500);

  private final List<Integer> ports = FreePorts.next(3);
  private final Member member = new Member("n1", at(0), at(1));
  private final Map<String, String> environment =
      Map.of(Endpoints.VARIABLE, at(0).toString(), "KV_TIMEOUT", "1m");

  @TempDir Path directory;

  private Member.Endpoint at(int port) {
    return new Member.Endpoint("127.0.0.1", ports.get(port));
  }

  /** Starts a server that seals after each entry. */
  private LocalServers start() {
    Shell shell =
        new Shell(
            InputStream.nullInputStream(), System.out, System.err, Map.of(), false, false, "kv");
    return LocalServers.start(shell, List.of(config()));
  }

  private ServerConfig config() {
    return ServerConfig.builder("kv", "n1", List.of(member), data())
        .http(at(2))
        .snapshots(new SnapshotPolicy(SnapshotPolicy.NEVER, 1))
        .storage(new StorageConfig(Engine.ROCKSDB, 1 << 20))
        .build();
  }

  private Run kv(byte[] input, String... arguments) {
    Run run = Run.kv(environment, input, arguments);
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run;
  }

  private Run kv(String... arguments) {
    return kv(new byte[0], arguments);
  }

  private void writeAndStop() {
    try (var _ = start()) {
      kv("put", "long", LONG_VALUE);
      kv("put", "expiring", "1", "--ttl", "1h");
    }
  }

  @Test
  void storedDataIsExportedImportedAndServedOverHttp() throws Exception {
    writeAndStop();
    try (var _ = start()) {
      kv("append", "long", "!");
      byte[] exported = kv("export").bytes();
      kv("delete", "long");
      kv("delete", "expiring");
      kv(exported, "import", "-");
    }

    try (var _ = start()) {
      assertThat(kv("scan", "--json", "expiring").out()).contains("expiresAfterMillis");
      try (InputStream body = URI.create("http://" + at(2) + "/kv/long").toURL().openStream()) {
        assertThat(body).hasContent(LONG_VALUE + "!");
      }
    }
  }

  @Test
  void theOfflineCommandsReadADatabaseAndReportItsCorruption() throws IOException {
    writeAndStop();

    assertThat(kv("offline", "verify", data().toString()).out()).contains(": whole, server n1");
    Path fork = directory.resolve("fork");
    String servers = "a=" + at(0) + "/" + at(1);
    kv(
        "offline",
        "fork-cluster",
        "--from",
        data().toString(),
        "--into",
        fork.toString(),
        "--servers",
        servers);
    assertThat(SnapshotReader.check(find(fork, "snapshot\\..*").get(0)).keys()).isEqualTo(2);

    for (Path table : find(data(), ".*\\.sst")) {
      byte[] content = Files.readAllBytes(table);
      content[0] ^= 1;
      Files.write(table, content);
    }
    assertThat(Run.kv("offline", "verify", data().toString()).exitCode()).isEqualTo(7);
  }

  @Test
  void theMemoryEngineRejectsADatabaseThatExceedsHalfTheHeapAndChangesNothing() throws IOException {
    writeAndStop();
    Path group = find(data(), "db").get(0).getParent();
    List<String> before = files(group);
    DatabaseDirectory database = new DatabaseDirectory(group, LongSteps.logged());
    long dataBytes;
    try (DatabaseDirectory.Opened opened = database.openReadOnly()) {
      dataBytes = opened.state().loaded().state().dataBytes();
    }

    assertThatThrownBy(() -> database.convertToFile(group.resolve("sm"), 2 * dataBytes - 1))
        .hasMessageContaining("the database has " + dataBytes + " bytes of data");

    assertThat(files(group)).isEqualTo(before);
  }

  @Test
  void aServerRejectsTheDatabaseOfAnotherEpoch() throws IOException {
    try (var _ = start();
        KvAdmin admin = KvAdmin.withTimeout(Duration.ofMinutes(1))) {
      kv("put", "k", "v");
      ServerStatus.Storage storage = admin.status(at(0).toString()).storage();
      assertThat(storage.engine()).isEqualTo("rocksdb");
      assertThat(storage.diskBytes()).isPositive();
    }
    Path foreign = directory.resolve("foreign");
    DurableFiles.write(
        foreign,
        out -> SnapshotWriter.write(KvState.empty(7, FeatureLevel.NEWEST).view(1, 1_000), out));
    Path files = find(data(), "db").get(0);
    DurableFiles.deleteTree(files);
    try (Database database =
            DatabaseProvider.find().open(files, DatabaseProvider.Mode.CREATE, 1 << 20, e -> {});
        InputStream in = Files.newInputStream(foreign)) {
      assertThat(DiskState.importSnapshot("foreign", in, database).epoch()).isEqualTo(7);
    }

    assertThatThrownBy(() -> KvServer.start(config(), (reason, message, cause) -> {}))
        .hasMessageContaining("one of epoch 7");
  }

  private Path data() {
    return directory.resolve("n1");
  }

  private static List<Path> find(Path top, String namePattern) throws IOException {
    try (Stream<Path> files = Files.walk(top)) {
      return files.filter(file -> file.getFileName().toString().matches(namePattern)).toList();
    }
  }

  private static List<String> files(Path top) throws IOException {
    try (Stream<Path> files = Files.walk(top)) {
      return files
          .map(Path::toFile)
          .map(file -> file + " " + file.length() + " " + file.lastModified())
          .sorted()
          .toList();
    }
  }
}
