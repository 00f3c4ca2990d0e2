package io.ratiskv.statemachine.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.LogListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import io.ratiskv.testing.Slow;
import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link DiskSnapshots} without Ratis. It is in this module because it needs a database. */
class DiskSnapshotsTest {
  private static final int SEAL_BYTES = 1_000;

  private final ReentrantLock applying = new ReentrantLock();
  private final LogRetention retention = new LogRetention();
  private final List<Fatal.Reason> halts = new CopyOnWriteArrayList<>();

  @TempDir Path group;
  private DiskSnapshots snapshots;
  private KvState state;
  private OneClient client;
  private long slowestCommitIndex = Long.MAX_VALUE;

  @BeforeEach
  void startEmpty() throws IOException {
    Files.createDirectory(group.resolve("current"));
    init();
    assertThat(snapshots.load()).isNull();
    state = snapshots.createEmpty();
    client = new OneClient(state);
  }

  private void init() throws IOException {
    snapshots =
        new DiskSnapshots(
            1 << 20,
            new SnapshotPolicy(SEAL_BYTES, SnapshotPolicy.NEVER),
            applying,
            () -> slowestCommitIndex,
            LongSteps.logged(),
            (reason, message, cause) -> halts.add(reason));
    snapshots.init(storage());
  }

  private RaftStorage storage() {
    RaftStorageDirectory directory =
        new RaftStorageDirectory() {
          @Override
          public File getRoot() {
            return group.toFile();
          }

          @Override
          public boolean isHealthy() {
            return true;
          }
        };
    return (RaftStorage)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {RaftStorage.class},
            (proxy, getStorageDir, arguments) -> directory);
  }

  private SnapshotReader.Loaded restart() throws IOException {
    snapshots.close();
    init();
    return snapshots.load();
  }

  @AfterEach
  void close() {
    snapshots.close();
  }

  @Test
  void aStateMachineOnADatabaseLooksForEntriesToReadAhead() throws IOException {
    snapshots.close();
    AtomicBoolean hasLooked = new AtomicBoolean();
    LogListener log =
        new LogListener() {
          @Override
          public SortedMap<Long, ByteString> unapplied(int maxBytes) {
            hasLooked.set(true);
            return new TreeMap<>();
          }
        };
    StorageConfig disk = new StorageConfig(StorageConfig.Engine.ROCKSDB, 1 << 20);
    KvStateMachine machine =
        new KvStateMachine(
            SnapshotPolicy.DEFAULT,
            disk,
            LongSteps.logged(),
            (reason, message, cause) -> halts.add(reason),
            log,
            entry -> {},
            () -> {});
    snapshots = (DiskSnapshots) machine.getStateMachineStorage();
    snapshots.init(storage());
    LogEntryProto entry =
        LogEntryProto.newBuilder()
            .setTerm(1)
            .setIndex(1)
            .setStateMachineLogEntry(StateMachineLogEntryProto.getDefaultInstance())
            .build();

    machine.applyTransaction(machine.startTransaction(entry, RaftPeerRole.FOLLOWER)).join();

    assertThat(hasLooked).isTrue();
    assertThat(halts).isEmpty();
  }

  /** Seals the applied entries, which count as {@link #SEAL_BYTES} of log. Returns their index. */
  private long seal() {
    CompletableFuture<Long> request = new CompletableFuture<>();
    applying.lock();
    try {
      snapshots.begin(state, TermIndex.valueOf(1, client.index()), SEAL_BYTES, request);
    } finally {
      applying.unlock();
    }
    snapshots.prepareClose();
    return request.join();
  }

  private void sealEach(int entries) {
    for (int i = 0; i < entries; i++) {
      client.put("a", 1);
      seal();
    }
  }

  /** An embedded member restarts in the same process, which must not hold the database's lock. */
  @Test
  void aStateMachineClosesItsDatabaseEvenAfterAFailedInstall() throws IOException {
    sealEach(1);
    snapshots.close();
    KvStateMachine machine =
        new KvStateMachine(
            new SnapshotPolicy(SEAL_BYTES, SnapshotPolicy.NEVER),
            new StorageConfig(StorageConfig.Engine.ROCKSDB, 64 << 20),
            LongSteps.logged(),
            (reason, message, cause) -> halts.add(reason),
            new LogListener() {},
            entry -> {},
            () -> {});
    RaftServer server =
        (RaftServer)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {RaftServer.class},
                (proxy, getId, arguments) -> RaftPeerId.valueOf("n1"));
    machine.initialize(server, RaftGroupId.randomId(), storage());
    machine.pause();
    assertThatThrownBy(machine::reinitialize).hasMessageContaining("has no snapshot");
    machine.close();

    assertThat(halts).containsExactly(Fatal.Reason.SNAPSHOT_INSTALL_FAILED);
    assertThat(restart().state().keys()).isEqualTo(1);
  }

  /** Leaves the snapshot of another server in {@code sm/}, with a key "b" of this length. */
  private void receive(long index, int length) throws IOException {
    KvState other = KvState.empty(0, FeatureLevel.NEWEST);
    new OneClient(other).put("b", length);
    Path file = group.resolve("sm").resolve(SnapshotFile.name(1, index));
    try (OutputStream out = Files.newOutputStream(file)) {
      SnapshotWriter.write(other.view(1, index), out);
    }
  }

  @Test
  void aRestartFindsExactlyTheSealedEntries() throws IOException {
    client.put("a", 1);
    long sealed = seal();
    client.put("a", 2);
    assertThat(snapshots.getLatestSnapshot().getIndex()).isEqualTo(sealed);
    assertThat(snapshots.isDueAtClose(sealed)).isFalse();
    assertThat(snapshots.isDueAtClose(client.index())).isTrue();

    SnapshotReader.Loaded loaded = restart();

    assertThat(loaded.index()).isEqualTo(sealed);
    assertThat(loaded.state().get(Bytes.utf8("a")).length()).isOne();
  }

  @Test
  void aSnapshotFileReplacesTheDatabaseAtAStartOnlyIfItIsNewer() throws IOException {
    sealEach(3);
    receive(2, 1);
    assertThat(restart().state().get(Bytes.utf8("b"))).isNull();

    receive(100, 1);
    SnapshotReader.Loaded loaded = restart();

    assertThat(loaded.index()).isEqualTo(100);
    assertThat(loaded.state().get(Bytes.utf8("a"))).isNull();
    assertThat(group.resolve("sm")).isEmptyDirectory();
  }

  @Test
  void anInstalledSnapshotReplacesAllData() throws IOException {
    sealEach(1);
    receive(100, 7);

    KvState installed = snapshots.install().state();

    assertThat(installed.get(Bytes.utf8("a"))).isNull();
    assertThat(installed.get(Bytes.utf8("b")).length()).isEqualTo(7);
    assertThat(snapshots.getLatestSnapshot().getIndex()).isEqualTo(100);
    assertThat(halts).isEmpty();
  }

  @Test
  void aDatabaseThatTheLogDoesNotContinueIsRejected() throws IOException {
    long sealed = seal();
    Files.createFile(group.resolve("current").resolve("log_inprogress_" + (sealed + 2)));

    assertThatThrownBy(this::restart).isInstanceOf(DamagedSnapshotsException.class);
  }

  @Test
  void aFailedSealStopsTheServerAndIsNeverReportedOrRepeated() throws IOException {
    long sealed = seal();
    client.put("a", 1);
    Files.move(group.resolve("db"), group.resolve("elsewhere"));

    assertThatThrownBy(this::seal).hasMessageContaining("RocksDB");

    assertThat(halts).containsExactly(Fatal.Reason.LOG_FAILED);
    assertThat(snapshots.getLatestSnapshot().getIndex()).isEqualTo(sealed);
    assertThat(snapshots.purgeable(retention)).isLessThanOrEqualTo(sealed);
    assertThat(snapshots.isBeingWritten()).isTrue();
    assertThat(snapshots.isDueAtClose(client.index())).isFalse();
  }

  @Test
  void aCorruptionStopsTheServerAndEveryLaterStart() throws IOException {
    client.put("a", 100_000);
    seal();
    try (Stream<Path> files = Files.list(group.resolve("db"))) {
      Path table =
          files
              .filter(file -> file.toString().endsWith(".sst") && file.toFile().length() > 100_000)
              .findFirst()
              .orElseThrow();
      byte[] bytes = Files.readAllBytes(table);
      bytes[50_000] ^= 1;
      Files.write(table, bytes);
    }

    assertThatThrownBy(() -> state.get(Bytes.utf8("a")).toByteArray())
        .hasMessageContaining("checksum");

    assertThat(halts).containsExactly(Fatal.Reason.APPLY_FAILED);
    assertThatThrownBy(this::restart).isInstanceOf(DamagedSnapshotsException.class);
  }

  @Test
  void theLogIsPurgedUpToTheSlowestMemberButNeverBeyondTheLastSeal() {
    sealEach(2);
    slowestCommitIndex = client.index();
    assertThat(snapshots.purgeable(retention)).isEqualTo(client.index() - 1);

    slowestCommitIndex = Long.MAX_VALUE;
    long sealed = seal();
    client.put("a", 1);

    assertThat(snapshots.purgeable(retention)).isEqualTo(sealed);
  }

  @Test
  void theLogAfterASentSnapshotIsKeptOnlyWhileTheFollowerResponds() {
    long sent = seal();
    retention.hold("n2", () -> sent, () -> true);
    retention.hold("n3", () -> 0, () -> false);
    sealEach(5);
    assertThat(snapshots.purgeable(retention)).isEqualTo(sent - 1);

    retention.hold("n2", () -> sent, () -> false);
    sealEach(1);

    assertThat(snapshots.purgeable(retention)).isEqualTo(client.index() - 2);
  }

  @Test
  @Slow
  void anIdleServerAsksForASealAfterDeletionsAndThenFreesTheirSpace() {
    for (int i = 0; i < 10; i++) {
      client.put("k" + i, 1 << 20);
    }
    seal();
    for (int i = 0; i < 10; i++) {
      client.delete("k" + i);
    }

    await().atMost(Duration.ofMinutes(1)).until(snapshots::isSnapshotWanted);
    seal();

    await().atMost(Duration.ofMinutes(1)).until(() -> snapshots.status().diskBytes() < 1 << 20);
  }
}
