package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.Entry;
import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.engine.ReplayedDisk.Image;
import io.ratiskv.it.process.SmallDisks;
import io.ratiskv.it.process.Tool;
import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.server.config.Member;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests one server on RocksDB with corrupt files, a full disk, and a shutdown during reads. */
@Slow
class DatabaseFaultsIT {
  private final Ledger ledger = new Ledger();

  @TempDir Path directory;

  private void startAndWrite(Servers servers, Engine engine, int count) throws IOException {
    servers.start(0, engine);
    try (KvClient kv = servers.client().build()) {
      ledger.write(kv, count);
      ledger.verify(kv);
    }
  }

  @Test
  void aDamagedFileIsReportedAsLostDataOrDoesNoHarm() throws Exception {
    List<Member> members = Servers.members(1);
    List<Recovery> recoveries = new ArrayList<>();
    try (Servers servers = new Servers(directory, members)) {
      // A truncated MANIFEST then describes valid, older states, which the log does not continue.
      startAndWrite(servers, ROCKSDB, 30);
      Eventually.until("the log is purged", () -> servers.logStart(0) > 1);
      servers.stop(0);
      Image good = Image.read(servers.data(0));
      for (Path file : good.files().keySet()) {
        if (file.toString().contains("/db/")) {
          recoveries.addAll(damages(good, file));
        }
      }
    }

    Map<Recovery, Throwable> failures = Recovery.runAll(recoveries, directory, members, 0);

    assertThat(failures.entrySet().stream().filter(failure -> !isLostData(failure.getValue())))
        .isEmpty();
    assertThat(failures.keySet())
        .anyMatch(failed -> failed.what().matches("MANIFEST.* cut .*"))
        .anyMatch(failed -> failed.what().matches(".*sst flipped .*"));
  }

  private static boolean isLostData(Throwable failure) {
    return failure instanceof DamagedSnapshotsException
        || (failure instanceof StorageException read && read.isCorruption());
  }

  /** Returns the recoveries from a deleted file, and from truncations and flipped bits in it. */
  private List<Recovery> damages(Image good, Path file) {
    byte[] content = good.files().get(file).orElseThrow().array();
    List<Recovery> all = new ArrayList<>(List.of(damage(good, file, "deleted", null)));
    int parts = file.getFileName().toString().startsWith("MANIFEST") ? 10 : 2;
    for (int part = 0; part < parts && content.length > 0; part++) {
      int offset = content.length * part / parts;
      all.add(damage(good, file, "cut at " + offset, Arrays.copyOf(content, offset)));
      byte[] flipped = content.clone();
      flipped[offset] ^= 1;
      all.add(damage(good, file, "flipped at " + offset, flipped));
    }
    return all;
  }

  private Recovery damage(Image good, Path file, String how, byte @Nullable [] content) {
    Image image = new Image(new TreeMap<>(good.files()));
    image.files().remove(file);
    if (content != null) {
      image.files().put(file, Optional.of(ByteBuffer.wrap(content)));
    }
    return new Recovery(file.getFileName() + " " + how, image, ROCKSDB, ledger.written());
  }

  @Test
  void aFullDiskFailsASealOrAMigrationAndLosesNothing() throws IOException {
    Tool.TMPFS.require();
    try (SmallDisks disks = new SmallDisks();
        Servers servers = new Servers(disks.mount("disk", 16), Servers.members(1))) {
      startAndWrite(servers, ROCKSDB, 20);

      // A purge or a compaction may free some space just in time.
      Eventually.until(
          "a seal fails",
          () -> {
            disks.free("disk");
            try (KvClient kv = servers.client().build()) {
              kv.delete("an entry to seal");
            }
            disks.fill("disk");
            try {
              servers.admin.snapshot(servers.endpoint(0));
              return false;
            } catch (KvException e) {
              return true;
            }
          });
      Eventually.until("the server halts", () -> !servers.halts.isEmpty());
      assertThat(servers.halts).allMatch(halt -> halt.startsWith("LOG_FAILED"));
      assertThat(servers.halts).anyMatch(halt -> halt.contains("No space left on device"));
      servers.kill(0);

      for (Engine engine : List.of(ROCKSDB, MEMORY, ROCKSDB)) {
        assertThat(failedStarts(servers, disks, engine)).as("on %s", engine).isPositive();
        disks.free("disk");
        startAndWrite(servers, engine, 5);
        servers.stop(0);
      }
    }
  }

  /** Starts the server with more and more free space, and returns how often that failed. */
  private static int failedStarts(Servers servers, SmallDisks disks, Engine engine)
      throws IOException {
    for (int failures = 0; true; failures++) {
      assertThat(failures).as("failed starts").isLessThan(40);
      disks.free("disk");
      disks.fill("disk");
      disks.free("disk", 4096L * failures * failures);
      try {
        servers.start(servers.config(0, engine).electionTimeout(Duration.ofSeconds(30)));
      } catch (IOException e) {
        assertThat(Rejoin.isDataLost(e)).as("%s means lost data", e).isFalse();
        assertThat(e).hasStackTraceContaining("space");
        continue;
      }
      servers.kill(0);
      return failures;
    }
  }

  @Test
  void readsThatAreOpenDuringAShutdownFailOrAreCorrect() throws IOException {
    byte[] large = new byte[500_000];
    int count = 40;
    try (Servers servers = new Servers(directory, Servers.members(1));
        KvClient kv = servers.client().build()) {
      startAndWrite(servers, ROCKSDB, 20);
      for (int i = 0; i < count; i++) {
        kv.put("large/" + i, large);
      }
      try (Repeated scans = Repeated.despiteFailedCalls(() -> ledger.verify(kv));
          Repeated gets =
              Repeated.despiteFailedCalls(
                  () -> assertThat(Arrays.equals(kv.get("large/0").value(), large)).isTrue());
          Stream<Entry> unfinished = kv.scan(KeyRange.prefix("large/"))) {
        Iterator<Entry> entries = unfinished.iterator();
        assertThat(entries.next().value()).isEqualTo(large);
        for (int round = 0; round < 3; round++) {
          scans.awaitMore(2);
          gets.awaitMore(2);
          servers.kill(0);
          servers.start(0, ROCKSDB);
        }
        // It has more data than fits in the buffers, and must not appear to be complete.
        assertThatThrownBy(() -> entries.forEachRemaining(entry -> {}))
            .isInstanceOf(KvException.class);
        scans.awaitMore(1);
      }
      assertThat(servers.halts).isEmpty();
    }
  }
}
