package io.ratiskv.it.engine;

import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.MEMORY;
import static io.ratiskv.statemachine.snapshot.StorageConfig.Engine.ROCKSDB;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.client.KeyRange;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.LimitExceededException;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.SmallDisks;
import io.ratiskv.it.process.Tool;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits that follow from the disks of the servers. */
@Slow
class DiskLimitsIT {
  private static final int MIB = 1 << 20;
  private static final ServiceLimits SMALL_HEAP =
      ServiceLimits.DEFAULT.toBuilder().defaultDataBytes(MIB).build();

  private static final String RECEIVED = "RaftServerImpl.appendEntries";

  @TempDir Path directory;

  @AfterEach
  void removeHook() {
    CodeInjectionForTesting.remove(RECEIVED);
  }

  @Test
  void theDefaultDataLimitFollowsTheDisksOnceAllMembersUseRocksdbAndStaysWhileOneIsDown()
      throws Exception {
    try (Servers servers = new Servers(directory, Servers.members(3))) {
      servers.bootstrap(ROCKSDB, ROCKSDB, MEMORY);
      restart(servers, 0, ROCKSDB);
      restart(servers, 1, ROCKSDB);
      servers.elect(0);
      try (KvClient kv = servers.client().build()) {
        assertThatThrownBy(() -> kv.put("a", new byte[MIB]))
            .isInstanceOf(LimitExceededException.class);

        restart(servers, 2, ROCKSDB);
        Eventually.until(
            "all servers have derived the limit",
            () -> limit(servers, 0) > MIB && limit(servers, 1) > MIB && limit(servers, 2) > MIB);
        long derived = limit(servers, 0);
        servers.stop(2);
        restart(servers, 0, ROCKSDB);
        restart(servers, 1, ROCKSDB);

        kv.put("a", new byte[MIB]);
        assertThat(limit(servers, 0)).isEqualTo(limit(servers, 1)).isEqualTo(derived);
      }
    }
  }

  private static void restart(Servers servers, int server, Engine engine) throws IOException {
    servers.kill(server);
    servers.start(servers.config(server, engine).limits(SMALL_HEAP));
  }

  private static long limit(Servers servers, int server) {
    return servers.status(server).data().sizeLimit();
  }

  @Test
  void aNearlyFullDiskIsReportedAsSuchAndDeletingKeysEndsIt() throws IOException {
    Tool.TMPFS.require();
    try (SmallDisks disks = new SmallDisks();
        Servers servers = new Servers(disks.mount("disk", 256), Servers.members(1))) {
      servers.start(0, ROCKSDB);
      try (KvClient kv = servers.client().build()) {
        byte[] value = new byte[MIB];
        new Random(1).nextBytes(value);
        for (int i = 0; i < 30; i++) {
          kv.put("k" + i, value);
        }
        servers.admin.snapshot(servers.endpoint(0));
        servers.stop(0);
        disks.fill("disk");
        disks.free("disk", 20 * MIB);
        servers.start(0, ROCKSDB);
        servers.awaitCurrent(0);
        assertThatThrownBy(() -> kv.put("new", value))
            .isInstanceOf(LimitExceededException.class)
            .hasMessageContaining("the leader's disk is nearly full");

        assertThat(kv.put("k0", "an overwrite").applied()).isTrue();

        kv.deleteRange(KeyRange.of("k0", "k9"));

        Eventually.until(
            "the space is free again",
            () ->
                servers.status(0).storage().diskBytes() < 3 * MIB
                    && !servers.status(0).storage().diskLow());
        Eventually.until("a put succeeds", () -> tryPut(kv, value));
        assertThat(servers.halts).isEmpty();
      }
    }
  }

  @Test
  void theMemoryEngineRejectsGrowthBeforeItsFilesFillAFollowersDiskUntilKeysAreDeleted()
      throws IOException {
    Tool.TMPFS.require();
    try (SmallDisks disks = new SmallDisks();
        Servers servers = new Servers(directory, Servers.members(2))) {
      Files.createSymbolicLink(
          servers.data(1), Files.createDirectory(disks.mount("disk", 32).resolve("data")));
      servers.bootstrap(MEMORY, MEMORY);
      servers.elect(0);
      try (KvClient kv = servers.client().build()) {
        byte[] value = new byte[MIB / 16];
        assertThatThrownBy(
                () -> {
                  for (int i = 0; i < 512; i++) {
                    kv.put("k" + i, value);
                    // The leader first asks for the disk half a second after its election.
                    LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
                  }
                })
            .hasMessageContaining("the disk of n1, which the quorum needs, is nearly full");
        // Rejected writes reach the log too.
        for (int i = 0; i < 128; i++) {
          tryPut(kv, value);
        }
        assertThat(kv.get("k0").found()).isTrue();

        kv.deleteRange(KeyRange.all());

        Eventually.until("a put succeeds", () -> tryPut(kv, value));
        assertThat(servers.halts).isEmpty();
      }
    }
  }

  @Test
  void aFollowersDiskRejectsGrowthOnlyWhileTheQuorumNeedsIt() throws IOException {
    Tool.TMPFS.require();
    try (SmallDisks disks = new SmallDisks();
        Servers servers = new Servers(directory, Servers.members(3))) {
      Files.createSymbolicLink(
          servers.data(1), Files.createDirectory(disks.mount("disk", 400).resolve("data")));
      disks.fill("disk");
      disks.free("disk", 19 * MIB);
      servers.bootstrap(ROCKSDB, ROCKSDB, MEMORY);
      servers.elect(0);
      try (KvClient kv = servers.client().build()) {
        assertThat(servers.status(1).storage().diskLow()).isTrue();
        kv.put("old", "value");

        servers.stop(2);
        AtomicInteger size = new AtomicInteger();
        Eventually.until("growth is rejected", () -> !tryPut(kv, new byte[size.incrementAndGet()]));
        assertThatThrownBy(() -> kv.put("more", "value"))
            .hasMessageContaining("the disk of n1, which the quorum needs, is nearly full");
        assertThat(kv.get("old").found()).isTrue();
        kv.delete("old");

        servers.start(2, MEMORY);
        Eventually.until("growth is accepted", () -> tryPut(kv, new byte[100_000]));

        // A follower that responds without catching up cannot replace the full one.
        kv.delete("new");
        rejectEntriesAt("n2");
        Eventually.until(
            "growth is rejected again", () -> !tryPut(kv, new byte[size.incrementAndGet()]));
        assertThat(servers.halts).isEmpty();
      }
    }
  }

  private static void rejectEntriesAt(String id) {
    CodeInjectionForTesting.put(
        RECEIVED,
        (server, peer, arguments) -> {
          if (server.toString().equals(id)
              && arguments[arguments.length - 1] instanceof AppendEntriesRequestProto append
              && append.getEntriesCount() > 0) {
            throw new IllegalStateException("expected by the test");
          }
          return true;
        });
  }

  private static boolean tryPut(KvClient kv, byte[] value) {
    try {
      kv.put("new", value);
      return true;
    } catch (LimitExceededException e) {
      return false;
    }
  }
}
