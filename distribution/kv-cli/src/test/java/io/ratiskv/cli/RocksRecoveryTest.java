package io.ratiskv.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Expiry;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.Transaction;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.storage.OfflineData;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.Backup;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.database.DatabaseDirectory;
import io.ratiskv.statemachine.database.DatabaseProvider;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Recovers from the files that a crash of a RocksDB server leaves: a database with the first
 * writes, and a log with the later ones.
 */
@SuppressWarnings("try")
class RocksRecoveryTest {
  private static final String LONG_VALUE = "0123456789".repeat(500);
  private static final List<Integer> PORTS = FreePorts.next(2);
  private static final String ENDPOINT = "127.0.0.1:" + PORTS.get(0);
  private static final String SERVERS = "a=127.0.0.1:1/127.0.0.1:2";

  /** So many expiring keys that loading the state reads only the start of their index. */
  private static final int SESSIONS = 2000;

  @TempDir static Path shared;
  @TempDir Path directory;

  private static KvServer start(Path data) throws IOException {
    Member member = Member.of("n1", ENDPOINT, "127.0.0.1:" + PORTS.get(1));
    return KvServer.start(
        ServerConfig.builder("kv", "n1", List.of(member), data)
            .snapshots(new SnapshotPolicy(SnapshotPolicy.NEVER, SnapshotPolicy.NEVER))
            .storage(new StorageConfig(StorageConfig.Engine.ROCKSDB, 1 << 20))
            .build(),
        (reason, message, cause) -> {
          throw new AssertionError(message, cause);
        });
  }

  private static KvClient client() {
    return KvClient.builder().endpoints(ENDPOINT).timeout(Duration.ofMinutes(1)).build();
  }

  @BeforeAll
  static void crash() throws IOException {
    try (var _ = start(shared.resolve("live"));
        KvClient kv = client();
        KvAdmin admin = KvAdmin.withTimeout(Duration.ofMinutes(1))) {
      kv.put("long", LONG_VALUE);
      kv.put("expiring", "1", Expiry.after(Duration.ofDays(1)));
      Random random = new Random(1);
      for (int written = 0; written < SESSIONS; written += 500) {
        Transaction sessions = new Transaction();
        for (int i = 0; i < 500; i++) {
          byte[] key = new byte[40];
          random.nextBytes(key);
          sessions.put(key, new byte[0]).expire(key, Expiry.after(Duration.ofDays(2)));
        }
        assertThat(kv.commit(sessions).applied()).isTrue();
      }
      kv.put("deleted", "1");
      kv.increment("counter", 1);
      admin.snapshot(ENDPOINT);
      kv.append("long", "!");
      kv.increment("counter", 1);
      kv.delete("deleted");
      kv.put("late", "1");
      kv.put("later", "1");
      copy(shared.resolve("live"), shared.resolve("crashed"));
    }
  }

  @BeforeEach
  void copyTheCrashedDirectory() throws IOException {
    copy(shared.resolve("crashed"), data());
  }

  @Test
  void aServerAppliesTheLogAfterItsDatabaseExactlyOnce() throws IOException {
    assertThat(SnapshotReader.check(export()).keys())
        .as("the keys in the database")
        .isEqualTo(SESSIONS + 4);

    try (var _ = start(data());
        KvClient kv = client()) {
      assertThat(kv.get("long").valueAsString()).isEqualTo(LONG_VALUE + "!");
      assertThat(kv.get("counter").valueAsString()).isEqualTo("2");
      assertThat(kv.get("expiring").expiresAfter()).isPresent();
      assertThat(kv.get("deleted").found()).isFalse();
      assertThat(kv.get("later").found()).isTrue();
    }
  }

  @Test
  void aServerWithoutOneOfItsTableFilesIsToldToRejoin() throws IOException {
    Files.delete(find(data(), ".*\\.sst").get(0));

    assertThatThrownBy(() -> start(data()).close())
        .isInstanceOf(DamagedSnapshotsException.class)
        .hasMessageContaining("rejoin");
  }

  @Test
  void theOfflineCommandsWriteNothingToTheirInputAndExplainTheirOutput() throws IOException {
    List<String> before = files(data());

    Run verify = Run.kv("offline", "verify", data().toString());
    Run fork = fork(data());

    assertThat(verify.out()).contains(": whole, ", (SESSIONS + 5) + " keys");
    assertThat(verify.err()).contains("is intact");
    assertThat(fork.err()).contains("no server was started");
    assertThat(files(data())).isEqualTo(before);
  }

  /** An import writes the expiry index to a file of its own, which no export reads. */
  @Test
  void aVerificationFindsACorruptionInTheKeysAndInTheExpiryIndex() throws IOException {
    Path snapshot = export();
    Path files = database().path();
    DurableFiles.deleteTree(files);
    try (Database database =
            DatabaseProvider.find().open(files, DatabaseProvider.Mode.CREATE, 1 << 20, e -> {});
        InputStream in = Files.newInputStream(snapshot)) {
      assertThat(DiskState.importSnapshot("export", in, database).keys()).isEqualTo(SESSIONS + 4);
    }
    assertThat(Run.kv("offline", "verify", data().toString()).exitCode()).isZero();

    List<Path> tables =
        find(files, ".*\\.sst").stream().filter(file -> file.toFile().length() > 50_000).toList();
    assertThat(tables).as("the keys, and the expiry index").hasSize(2);
    for (Path table : tables) {
      byte[] content = Files.readAllBytes(table);
      content[content.length / 2] ^= 1;
      Files.write(table, content);
      assertThat(Run.kv("offline", "verify", data().toString()).exitCode())
          .as("%s", table)
          .isEqualTo(7);
      assertThat(fork(data()).exitCode()).as("a fork with %s", table).isIn(0, 7);
      DurableFiles.deleteTree(directory.resolve("fork"));
      content[content.length / 2] ^= 1;
      Files.write(table, content);
    }
  }

  @Test
  void aRestoredDirectoryIsStreamedInsteadOfLoaded() throws IOException {
    assertThat(fork(data()).exitCode()).isZero();

    try (OfflineData restored = OfflineData.open(directory.resolve("fork/a"), LongSteps.logged())) {
      assertThat(restored.source(directory)).isInstanceOf(Backup.class);
      assertThat(restored.source(directory).summary()).isEqualTo(restored.state().summary());
    }
  }

  @Test
  void theLogAfterAnUnfinishedImportIsAppliedToATemporaryDatabase() throws IOException {
    SnapshotSummary expected;
    try (OfflineData intact = OfflineData.open(data(), LongSteps.logged())) {
      expected = intact.state().summary();
    }
    Path snapshot = export();
    SnapshotSummary at = SnapshotReader.check(snapshot);
    Path group = database().group();
    Files.move(snapshot, group.resolve("sm").resolve(SnapshotFile.name(at.term(), at.index())));
    Files.move(group.resolve("db"), group.resolve("db.new"));
    List<String> before = files(data());
    Path scratch = directory.resolve("scratch");

    try (OfflineData importing = OfflineData.open(data(), LongSteps.logged())) {
      assertThat(importing.source(scratch).summary()).isEqualTo(expected);
      assertThat(find(scratch, ".*\\.sst")).isNotEmpty();
    }

    assertThat(scratch).isEmptyDirectory();
    assertThat(fork(data()).exitCode()).isZero();
    Path forked = find(directory.resolve("fork"), "snapshot\\..*").get(0);
    assertThat(SnapshotReader.check(forked).keys()).isEqualTo(SESSIONS + 5);
    assertThat(files(data())).isEqualTo(before);
  }

  private Path data() {
    return directory.resolve("n1");
  }

  private DatabaseDirectory database() throws IOException {
    return new DatabaseDirectory(
        find(data(), "db").get(0).resolve("..").normalize(), LongSteps.logged());
  }

  /** Writes the database as a snapshot file. */
  private Path export() throws IOException {
    Path file = directory.resolve("export");
    try (DatabaseDirectory.Opened opened = database().openReadOnly();
        InputStream export = opened.state().export()) {
      Files.copy(export, file);
    }
    return file;
  }

  private Run fork(Path from) {
    String into = directory.resolve("fork").toString();
    return Run.kv(
        "offline", "fork-cluster", "--from", from.toString(), "--into", into, "--servers", SERVERS);
  }

  /** Omits RocksDB's record of its options, which a running server replaces and never reads. */
  private static void copy(Path from, Path to) throws IOException {
    Files.copy(from, to);
    if (Files.isDirectory(from)) {
      for (String child : from.toFile().list((parent, name) -> !name.startsWith("OPTIONS-"))) {
        copy(from.resolve(child), to.resolve(child));
      }
    }
  }

  private static List<Path> find(Path top, String namePattern) throws IOException {
    try (Stream<Path> files = Files.walk(top)) {
      return files.filter(file -> file.getFileName().toString().matches(namePattern)).toList();
    }
  }

  private static List<String> files(Path top) throws IOException {
    return find(top, ".*").stream()
        .map(Path::toFile)
        .map(file -> file + " " + file.length() + " " + file.lastModified())
        .sorted()
        .toList();
  }
}
