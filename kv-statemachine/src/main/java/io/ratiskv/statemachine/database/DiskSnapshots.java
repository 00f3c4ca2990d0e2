package io.ratiskv.statemachine.database;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.database.DatabaseDirectory.Opened;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.runtime.TaskThread;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.LogMemory;
import io.ratiskv.statemachine.snapshot.LogRetention;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import io.ratiskv.statemachine.snapshot.SnapshotCounts;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotFiles;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.SnapshotStorage;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.File;
import java.io.IOException;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots of the disk engine. Its {@link CurrentDatabase} is the only snapshot, and a {@link
 * SealWriter} advances it. A snapshot file in {@code sm/} exists only until it has been imported:
 * it comes from a bootstrap, a restore, the leader, or the memory engine.
 */
public final class DiskSnapshots implements SnapshotStorage {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSnapshots.class);

  /** Entries that read from disk are slow to replay, so their size is no bound for a restart. */
  private static final long MAX_REPLAY_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** Handles {@code sm/}; it never writes a snapshot. */
  private final SnapshotFiles files = new SnapshotFiles();

  private final TaskThread reclaiming = new TaskThread("kv-reclaim");
  private final ExecutorService compacting =
      Executors.newSingleThreadExecutor(DaemonThreads.named("kv-reclaim"));

  private final RetainedLog log;
  private final CurrentDatabase database;
  private final SealWriter seals;

  /**
   * Creates the storage.
   *
   * @param applying the lock that excludes all use of the state
   * @param slowestCommitIndex returns the lowest commit index of all members
   */
  public DiskSnapshots(
      long cacheBytes,
      SnapshotPolicy policy,
      Lock applying,
      LongSupplier slowestCommitIndex,
      LongSteps steps,
      Fatal fatal) {
    this.log = new RetainedLog(policy, applying, slowestCommitIndex);
    this.database =
        new CurrentDatabase(
            files, cacheBytes, log, opened -> newReclaimer(opened, applying), steps, fatal);
    this.seals = new SealWriter(database, log, applying);
  }

  private SpaceReclaimer newReclaimer(Opened opened, Lock applying) {
    return new SpaceReclaimer(
        opened, applying, this::measureSpace, compacting, SealWriter.MAX_TREE_BYTES);
  }

  @Override
  public void init(RaftStorage storage) throws IOException {
    files.init(storage);
    database.directory().deleteLeftovers();
    var _ = reclaiming.scheduleWithFixedDelay(this::checkSpace, 1, 1, TimeUnit.SECONDS);
  }

  private void checkSpace() {
    SpaceReclaimer now = database.reclaimer();
    try {
      if (now != null && !database.faults().hasFailed()) {
        now.check();
        log.recheck();
      }
    } catch (StorageException | RejectedExecutionException e) {
      LOG.debug("the database was closed meanwhile", e);
    }
  }

  private DiskSpace measureSpace() {
    File group = files.groupDirectory().toFile();
    return new DiskSpace(
        group.getUsableSpace(),
        group.getTotalSpace(),
        database.directory().bytes(),
        temporaryBytes());
  }

  private long temporaryBytes() {
    Opened now = database.opened();
    try {
      return now == null ? 0 : now.database().temporaryBytes();
    } catch (StorageException e) {
      LOG.debug("the database was closed meanwhile", e);
      return 0;
    }
  }

  @Override
  public SnapshotReader.@Nullable Loaded load() throws IOException {
    return database.load();
  }

  @Override
  public SnapshotReader.Loaded install() throws IOException {
    // Ratis has already dropped the log that the file replaces.
    SnapshotFile installed = files.forceInstalled();
    seals.await();
    return database.replace(installed);
  }

  @Override
  public void forceReceived() throws IOException {
    files.forceReceived();
  }

  @Override
  public KvState createEmpty() throws IOException {
    return database.createEmpty();
  }

  @Override
  public boolean awaitCapacity(BooleanSupplier isDue) {
    return seals.awaitCapacity(isDue);
  }

  @Override
  public boolean isSnapshotWanted() {
    SpaceReclaimer now = database.reclaimer();
    return now != null && now.isSealWanted();
  }

  @Override
  public long maxReplayNanos() {
    return MAX_REPLAY_NANOS;
  }

  @Override
  public void prepareClose() {
    seals.await();
  }

  /** Asks for a last seal if the database is intact, because this engine replays the log slowly. */
  @Override
  public boolean isDueAtClose(long appliedIndex) {
    SnapshotInfo sealed = database.latest();
    return database.isOpen()
        && !database.faults().hasFailed()
        && !database.faults().isCorrupt()
        && (sealed == null || sealed.getIndex() < appliedIndex);
  }

  @Override
  public void begin(
      KvState state, TermIndex applied, long logBytes, CompletableFuture<Long> request) {
    seals.begin(applied, logBytes, request);
  }

  /** Also returns true whenever no seal may start: after a failed one, or without a database. */
  @Override
  public boolean isBeingWritten() {
    return seals.isBusy();
  }

  @Override
  public long purgeable(LogRetention retention) {
    SpaceReclaimer now = database.reclaimer();
    return now == null
        ? -1
        : log.purgeable(retention, now, () -> database.state().loaded().state().dataBytes());
  }

  @Override
  public long maxRetainedEntries() {
    return LogMemory.MAX_ENTRIES;
  }

  @Override
  public long coveredIndex() {
    SnapshotInfo sealed = database.latest();
    return sealed == null ? -1 : sealed.getIndex();
  }

  /** Returns 0, because a seal writes only the changes. */
  @Override
  public long latestBytes() {
    return 0;
  }

  @Override
  public EngineStatus status() {
    Opened now = database.opened();
    Database.Counters counters = Database.Counters.NONE;
    try {
      counters = now == null ? counters : now.database().counters();
    } catch (StorageException e) {
      LOG.debug("the database was closed meanwhile", e);
    }
    long bytes = now == null ? 0 : database.directory().bytes();
    return new EngineStatus(
        StorageConfig.Engine.ROCKSDB, bytes, counters, seals.waitNanos(), temporaryBytes());
  }

  /**
   * Checks only the space for the file, because the size of its database depends on compression.
   */
  @Override
  public void checkCapacity(SnapshotFile snapshot) throws IOException {
    snapshot.checkSpace();
  }

  @Override
  public SnapshotContent openLatest() throws IOException {
    Opened now = database.opened();
    if (now == null) {
      throw new IOException("the server has no snapshot");
    }
    SnapshotExport export = now.state().export();
    return new SnapshotContent(export.summary().index(), OptionalLong.empty(), export);
  }

  @Override
  public SnapshotCounts counts() {
    return seals.counts();
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return database.latest();
  }

  @Override
  public void cleanupOldSnapshots(@Nullable SnapshotRetentionPolicy policy) {
    // There is only one snapshot.
  }

  @Override
  public void format() {
    // Ratis has already emptied the directory.
  }

  /** Waits for the seal in progress, and closes the database. Open views then fail. */
  @Override
  public void close() {
    seals.close();
    reclaiming.shutdownNow();
    compacting.shutdownNow();
    files.close();
    database.close();
  }
}
