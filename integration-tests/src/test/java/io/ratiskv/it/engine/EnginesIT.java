package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.Mirror;
import io.ratiskv.it.AppendLoad;
import io.ratiskv.it.Eventually;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests clusters whose servers differ in their engine, or change it. */
@Slow
class EnginesIT {
  private final Ledger ledger = new Ledger();
  private Servers servers;
  private KvClient kv;

  @BeforeEach
  void prepare(@TempDir Path directory) {
    servers = new Servers(directory, Servers.members(3));
    kv = servers.client().build();
  }

  @AfterEach
  void stop() throws IOException {
    kv.close();
    servers.close();
  }

  @Test
  void noCallFailsWhileAClusterChangesItsEngineInBothDirections() throws Exception {
    servers.bootstrap(MEMORY, MEMORY, MEMORY);
    ledger.write(kv, 1);
    try (Mirror mirror = kv.mirror(Ledger.RANGE);
        AppendLoad load = AppendLoad.start(2, () -> servers.client().buildAsync())) {
      // A scan ends with its server, on either engine.
      try (Repeated writes = Repeated.withoutFailures(() -> writeAndRead());
          Repeated scans = Repeated.despiteFailedCalls(() -> ledger.verify(kv))) {
        for (Engine engine : List.of(ROCKSDB, MEMORY)) {
          for (int server = 0; server < 3; server++) {
            restart(server, engine);
            writes.awaitMore(5);
            scans.awaitMore(1);
            load.awaitMore(20);
          }
        }
      }
      load.stop();
      assertThat(load.failures()).isEmpty();
      load.verify(kv);
      ledger.verify(kv);
      assertMirrors(mirror);
    }
    servers.awaitAgreement();
    assertThat(servers.status(0).data().expiringKeys()).isEqualTo(3);
  }

  private void writeAndRead() {
    ledger.write(kv, 1);
    assertThat(kv.get(Ledger.COUNT).valueAsString()).isEqualTo(String.valueOf(ledger.written()));
  }

  private void restart(int server, Engine engine) throws IOException {
    servers.stop(server);
    servers.start(server, engine);
    servers.awaitCurrent(server);
    assertThat(servers.data(server).resolve("identity.properties"))
        .content()
        .startsWith(engine == ROCKSDB ? "format=2\n" : "format=1\n");
    assertThat(Files.exists(servers.group(server).resolve("db"))).isEqualTo(engine == ROCKSDB);
  }

  private void assertMirrors(Mirror mirror) {
    try (Stream<Entry> entries = kv.scan(Ledger.RANGE)) {
      for (Entry entry : entries.toList()) {
        Eventually.until(
            "the mirror has " + entry.keyAsString(),
            () -> entry.valueAsString().equals(mirror.get(entry.keyAsString()).valueAsString()));
      }
    }
  }

  @Test
  void eachEngineInstallsTheSnapshotsOfBothEngines() throws Exception {
    servers.bootstrap(ROCKSDB, ROCKSDB, MEMORY);
    servers.elect(0);

    // A running server replaces its database while backups read it.
    try (Repeated backups = Repeated.despiteFailedCalls(() -> backUp(1))) {
      backups.awaitMore(1);
      servers.isolated.add("n1");
      // The second round also purges entries sent during the first, which may still arrive.
      servers.outrun(1, ledger, kv);
      servers.outrun(1, ledger, kv);
      servers.isolated.clear();
      servers.awaitCurrent(1);
      backups.awaitMore(1);
    }
    servers.awaitAgreement();

    install(0, 2, MEMORY);
    install(2, 0, ROCKSDB);
    assertThat(servers.group(0).resolve("sm")).isEmptyDirectory();
    servers.elect(0);
    ledger.verify(kv);
  }

  private void install(int leader, int follower, Engine engine) throws IOException {
    servers.elect(leader);
    servers.stop(follower);
    servers.outrun(follower, ledger, kv);
    servers.start(follower, engine);
    servers.awaitAgreement();
  }

  private void backUp(int server) throws IOException {
    servers.admin.staleBackup(servers.endpoint(server), OutputStream.nullOutputStream());
  }

  @Test
  void aServerThatReadsAFlippedBitHaltsAndRecoversOnlyByARejoin() throws Exception {
    servers.bootstrap(ROCKSDB, MEMORY, ROCKSDB);
    ledger.write(kv, 20);
    servers.awaitCurrent(1);
    servers.admin.snapshot(servers.endpoint(1));
    // An import leaves the long values in the largest file, which only reads of those values use.
    restart(1, ROCKSDB);
    Path table =
        Servers.list(servers.group(1).resolve("db")).stream()
            .filter(file -> file.toString().endsWith(".sst"))
            .max(Comparator.comparingLong(file -> file.toFile().length()))
            .orElseThrow();
    byte[] content = Files.readAllBytes(table);
    content[content.length / 2] ^= 1;
    Files.write(table, content);

    assertThatThrownBy(() -> backUp(1)).isInstanceOf(KvException.class);

    assertThat(servers.halts).first().asString().contains("the database is corrupt", "rejoin");
    servers.kill(1);
    servers.halts.clear();
    for (Engine engine : Engine.values()) {
      assertThatThrownBy(() -> servers.start(1, engine))
          .isInstanceOf(DamagedSnapshotsException.class);
    }

    servers.start(servers.config(1, ROCKSDB).autoRejoin(true));

    assertThat(servers.data(1).resolve("damaged-n1")).isDirectory();
    servers.awaitAgreement();
    ledger.verify(kv);
  }
}
