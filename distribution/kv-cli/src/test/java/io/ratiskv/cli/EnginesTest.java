package io.ratiskv.cli;

import static io.ratiskv.statemachine.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.client.Entry;
import io.ratiskv.client.Expiry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.service.KvServer;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.statemachine.DamagedSnapshotsException;
import io.ratiskv.statemachine.DatabaseDirectory;
import io.ratiskv.statemachine.DatabaseProvider;
import io.ratiskv.statemachine.DurableFiles;
import io.ratiskv.statemachine.SnapshotFile;
import io.ratiskv.statemachine.SnapshotPolicy;
import io.ratiskv.statemachine.StorageConfig;
import io.ratiskv.statemachine.StorageConfig.Engine;
import io.ratiskv.statemachine.core.Database;
import io.ratiskv.statemachine.core.DiskState;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.SnapshotReader;
import io.ratiskv.testing.Slow;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs clusters with the rocksdb engine, which seals after every 16 KiB of log here. */
@Slow
class EnginesTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final List<Member> members =
      Stream.of("n0", "n1", "n2")
          .map(
              id -> Member.of(id, "127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next()))
          .toList();
  private final Map<Integer, KvServer> running = new ConcurrentHashMap<>();
  private final List<String> halts = new CopyOnWriteArrayList<>();
  private final Map<String, String> written = new TreeMap<>();
  private final Random random = new Random(1);
  private final KvAdmin admin = KvAdmin.withTimeout(TIMEOUT);
  private final KvClient client =
      KvClient.builder().endpoints(endpoint(0), endpoint(1), endpoint(2)).timeout(TIMEOUT).build();

  @TempDir Path directory;

  @AfterEach
  void stopAll() throws IOException {
    client.close();
    admin.close();
    for (KvServer server : running.values()) {
      server.kill();
    }
  }

  @Test
  void aClusterChangesItsEngineInBothDirectionsByRollingRestarts() throws Exception {
    startCluster(MEMORY, MEMORY, MEMORY);
    client.put("ttl", "1", Expiry.after(Duration.ofHours(1)));
    written.put("ttl", "1");

    for (Engine engine : List.of(ROCKSDB, MEMORY)) {
      for (int server = 0; server < 3; server++) {
        write(10);
        stop(server);
        start(server, engine);
        assertServersAgree();
        assertThat(data(server).resolve("identity.properties"))
            .content()
            .startsWith(engine == ROCKSDB ? "format=2\n" : "format=1\n");
        assertThat(new DatabaseDirectory(group(server)).exists()).isEqualTo(engine == ROCKSDB);
      }
      assertClientReadsAllWrites();
      assertThat(admin.status(endpoint(0)).data().expiringKeys()).isEqualTo(1);
    }
  }

  @Test
  void aDiskLeaderSendsSnapshotsToBothEnginesAndAllBackupsAreEqual() throws Exception {
    startCluster(ROCKSDB, ROCKSDB, MEMORY);
    lead(0);
    for (int server : List.of(1, 2)) {
      long behind = admin.status(endpoint(server)).raft().lastIndex();
      stop(server);
      do {
        write(50);
      } while (logStart(0) <= behind + 20);
      start(server, server == 1 ? ROCKSDB : MEMORY);
      assertServersAgree();
    }
    assertClientReadsAllWrites();

    client.close();
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> assertThat(List.of(backup(0), backup(1))).containsOnly(backup(2)));

    stop(1);
    Run verified = Run.kv("offline", "verify", data(1).toString());
    assertThat(verified.out()).as(verified.err()).contains(": whole, server n1");
    Path fork = directory.resolve("fork");
    Run forked =
        Run.kv(
            "offline",
            "fork-cluster",
            "--from",
            data(1).toString(),
            "--into",
            fork.toString(),
            "--servers",
            "a=127.0.0.1:1/127.0.0.1:2");
    assertThat(forked.exitCode()).as(forked.err()).isZero();
    try (Stream<Path> files = Files.walk(fork)) {
      Path snapshot =
          files
              .filter(file -> file.getFileName().toString().startsWith("snapshot."))
              .findAny()
              .orElseThrow();
      assertThat(SnapshotReader.check(snapshot).keys()).isEqualTo(written.size());
    }
  }

  @Test
  void aMemoryLeaderSendsItsSnapshotToADiskFollower() throws Exception {
    startCluster(MEMORY, ROCKSDB, MEMORY);
    lead(0);
    long behind = admin.status(endpoint(1)).raft().lastIndex();
    stop(1);
    do {
      write(50);
    } while (logStart(0) <= behind + 20);

    start(1, ROCKSDB);

    lead(1);
    assertClientReadsAllWrites();
    assertThat(group(1).resolve("sm")).isEmptyDirectory();
  }

  @Test
  void theMemoryEngineRejectsADatabaseThatExceedsHalfTheHeapAndChangesNothing() throws Exception {
    startCluster(ROCKSDB, ROCKSDB, ROCKSDB);
    write(20);
    assertServersAgree();
    long dataBytes = admin.status(endpoint(0)).data().size();
    stop(0);
    List<String> before = files(group(0));

    DatabaseDirectory database = new DatabaseDirectory(group(0));
    assertThatThrownBy(() -> database.convertToFile(group(0).resolve("sm"), 2 * dataBytes - 1))
        .hasMessageContaining("the database has " + dataBytes + " bytes of data");

    assertThat(files(group(0))).isEqualTo(before);
    start(0, ROCKSDB);
    assertServersAgree();
  }

  @Test
  void aServerThatReadsACorruptFileHaltsAndDoesNotStartAgain() throws Exception {
    startCluster(ROCKSDB, ROCKSDB, ROCKSDB);
    lead(0);
    write(100);
    assertServersAgree();
    stop(1);
    // An import leaves the long values in a file that only reads of those values use.
    start(1, MEMORY);
    stop(1);
    start(1, ROCKSDB);
    assertServersAgree();
    Path table;
    try (Stream<Path> files = Files.list(group(1).resolve("db"))) {
      table =
          files
              .filter(file -> file.toString().endsWith(".sst"))
              .max(Comparator.comparing(file -> file.toFile().length()))
              .orElseThrow();
    }
    byte[] content = Files.readAllBytes(table);
    content[content.length / 2] ^= 1;
    Files.write(table, content);

    assertThatThrownBy(() -> backup(1)).isInstanceOf(RuntimeException.class);

    assertThat(halts).singleElement().asString().contains("the database is corrupt");
    running.remove(1).kill();
    assertThatThrownBy(() -> start(1, ROCKSDB)).isInstanceOf(DamagedSnapshotsException.class);
    assertThat(Run.kv("offline", "verify", data(1).toString()).exitCode()).isEqualTo(7);
    assertClientReadsAllWrites();
  }

  @Test
  void aServerRejectsTheDatabaseOfAnotherEpoch() throws Exception {
    startCluster(ROCKSDB, ROCKSDB, ROCKSDB);
    write(1);
    ServerStatus.Storage storage = admin.status(endpoint(0)).storage();
    assertThat(storage.engine()).isEqualTo("rocksdb");
    assertThat(storage.diskBytes()).isPositive();
    stop(0);
    Path foreign = group(0).resolve("sm").resolve(SnapshotFile.name(1, 1_000));
    DurableFiles.write(foreign, KvState.empty(7, FeatureLevel.NEWEST).view(1, 1_000)::writeTo);
    DurableFiles.deleteTree(group(0).resolve("db"));
    try (Database database =
            DatabaseProvider.find()
                .open(group(0).resolve("db"), DatabaseProvider.Mode.CREATE, 1 << 20, e -> {});
        InputStream in = Files.newInputStream(foreign)) {
      assertThat(DiskState.importSnapshot("foreign", in, database).epoch()).isEqualTo(7);
    }
    Files.delete(foreign);

    assertThatThrownBy(() -> start(0, ROCKSDB)).hasMessageContaining("one of epoch 7");
  }

  private void startCluster(Engine... engines) throws Exception {
    List<FutureTask<KvServer>> starts = new ArrayList<>();
    for (int i = 0; i < engines.length; i++) {
      int server = i;
      starts.add(new FutureTask<>(() -> start(server, engines[server])));
      new Thread(starts.get(i)).start();
    }
    for (FutureTask<KvServer> start : starts) {
      start.get();
    }
  }

  private KvServer start(int server, Engine engine) throws IOException {
    ServerConfig config =
        ServerConfig.builder("kv", "n" + server, members, data(server))
            .snapshots(new SnapshotPolicy(16 << 10, SnapshotPolicy.NEVER))
            .storage(new StorageConfig(engine, 1 << 20))
            .build();
    running.put(server, KvServer.start(config, (reason, message, cause) -> halts.add(message)));
    return running.get(server);
  }

  private void stop(int server) throws IOException {
    running.get(server).transferLeadership();
    running.remove(server).close();
  }

  private void lead(int server) {
    write(1);
    assertServersAgree();
    admin.transferLeadership(admin.status(endpoint(server)).raft().leaderEndpoint(), "n" + server);
  }

  /** Puts, appends to and deletes random keys, with short and long values. */
  private void write(int count) {
    for (int i = 0; i < count; i++) {
      String key = "k" + random.nextInt(50);
      StringBuilder value = new StringBuilder();
      random.ints(random.nextInt(3_000), 'a', 'z').forEach(value::appendCodePoint);
      if (i % 10 == 9) {
        client.delete(key);
        written.remove(key);
      } else if (random.nextBoolean()) {
        client.put(key, value.toString());
        written.put(key, value.toString());
      } else {
        client.append(key, value.toString());
        written.merge(key, value.toString(), String::concat);
      }
    }
  }

  private void assertClientReadsAllWrites() {
    written.forEach((key, value) -> assertThat(client.get(key).valueAsString()).isEqualTo(value));
    try (Stream<Entry> all = client.scan(KeyRange.all())) {
      assertThat(all.map(entry -> Map.entry(entry.keyAsString(), entry.valueAsString())))
          .containsExactlyElementsOf(written.entrySet());
    }
  }

  private void assertServersAgree() {
    await()
        .atMost(TIMEOUT)
        .until(
            () -> {
              List<ServerStatus> all =
                  IntStream.range(0, 3).mapToObj(i -> admin.status(endpoint(i))).toList();
              return all.stream().allMatch(ServerStatus::ready)
                  && all.stream().map(each -> each.data().digest()).distinct().count() == 1;
            });
    assertThat(halts).isEmpty();
  }

  private byte[] backup(int server) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    admin.staleBackup(endpoint(server), out);
    return out.toByteArray();
  }

  private String endpoint(int server) {
    return members.get(server).client().toString();
  }

  private Path data(int server) {
    return directory.resolve("n" + server);
  }

  private Path group(int server) throws IOException {
    try (Stream<Path> groups = Files.list(data(server).resolve("raft"))) {
      return groups.findAny().orElseThrow();
    }
  }

  private long logStart(int server) {
    try (Stream<Path> files = Files.list(group(server).resolve("current"))) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.startsWith("log_"))
          .mapToLong(name -> Long.parseLong(name.replaceAll("\\D*(\\d+).*", "$1")))
          .min()
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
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
