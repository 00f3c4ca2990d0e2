package io.ratiskv.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.Tls;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the storage engine each time a test starts a server. A server on RocksDB seals every few
 * entries, so that most of its reads reach the database.
 */
public enum Engines {
  MEMORY,
  ROCKSDB,

  /**
   * Each server changes its engine at every second start, and neighbors are one start apart. Of
   * three servers, the first two begin on RocksDB.
   */
  MIXED;

  /** The size of the log between two seals. */
  public static final int SEAL_BYTES = 4 << 10;

  private static final int CACHE_BYTES = 1 << 20;

  /**
   * Returns a server's engine.
   *
   * @param server the server's position in its cluster, from 0
   * @param earlierStarts how often it was started before
   */
  public Engine of(int server, int earlierStarts) {
    boolean isOnDisk = this == MIXED ? (server + earlierStarts) % 4 < 2 : this == ROCKSDB;
    return isOnDisk ? Engine.ROCKSDB : Engine.MEMORY;
  }

  static StorageConfig storage(Engine engine) {
    return new StorageConfig(engine, CACHE_BYTES);
  }

  static SnapshotPolicy snapshots(Engine engine, SnapshotPolicy inMemory) {
    return engine == Engine.MEMORY
        ? inMemory
        : new SnapshotPolicy(SEAL_BYTES, SnapshotPolicy.NEVER);
  }

  /** Sets the engine. For RocksDB, this also replaces the snapshot policy. */
  public static ServerConfig.Builder configure(ServerConfig.Builder config, Engine engine) {
    return config.storage(storage(engine)).snapshots(snapshots(engine, config.build().snapshots()));
  }

  /** Waits until the servers of an idle cluster export the same bytes. */
  public static void awaitEqualBackups(List<String> endpoints) {
    awaitEqualBackups(endpoints, null);
  }

  /** Like {@link #awaitEqualBackups(List)}, with an operator's credentials; null for plaintext. */
  public static void awaitEqualBackups(List<String> endpoints, @Nullable Tls tls) {
    try (KvAdmin admin = KvAdmin.withTimeout(Eventually.TIMEOUT, tls)) {
      // Otherwise all could export the state before the last acknowledged write.
      long committed =
          endpoints.stream().mapToLong(at -> admin.status(at).raft().commitIndex()).max().orElse(0);
      Eventually.eventually(
          "all servers export the same bytes",
          () -> {
            Set<ByteBuffer> backups = new HashSet<>();
            for (String endpoint : endpoints) {
              assertThat(admin.status(endpoint).raft().appliedIndex())
                  .isGreaterThanOrEqualTo(committed);
              ByteArrayOutputStream out = new ByteArrayOutputStream();
              admin.staleBackup(endpoint, out);
              backups.add(ByteBuffer.wrap(out.toByteArray()));
            }
            assertThat(backups).hasSize(1);
          });
    }
  }
}
