package io.ratiskv.statemachine;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.DatabaseDirectory.Opened;
import io.ratiskv.statemachine.KvStateMachine.SnapshotCounts;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.SnapshotExport;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshots of the disk engine. Its database is the only snapshot, and a dedicated thread
 * advances it by seals. A snapshot file in {@code sm/} exists only until it has been imported: it
 * comes from a bootstrap, a restore, the leader, or the memory engine.
 */
final class DiskSnapshots implements SnapshotStorage {
  private static final Logger LOG = LoggerFactory.getLogger(DiskSnapshots.class);
  private static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  /** The heap usage of the unsealed changes at which a seal is due. */
  private static final long MAX_TREE_BYTES = Math.min(64L << 20, HEAP_BYTES / 16);

  /** Entries that read from disk are slow to replay, so their size is no bound for a restart. */
  private static final long MAX_REPLAY_NANOS = TimeUnit.SECONDS.toNanos(4);

  /** Ratis keeps about 290 bytes on the heap for each entry in the log. */
  private static final long MAX_RETAINED_ENTRIES = HEAP_BYTES / 4 / 290;

  /** Handles {@code sm/}; it never writes a snapshot. */
  private final SnapshotFiles files = new SnapshotFiles();

  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(DaemonThreads.named("kv-snapshot"));

  /** One thread checks the disk space, while the other may be compacting. */
  private final ScheduledExecutorService reclaiming =
      Executors.newScheduledThreadPool(2, DaemonThreads.named("kv-reclaim"));

  private final SnapshotCounter counter = new SnapshotCounter();
  private final AtomicBoolean isCorrupt = new AtomicBoolean();
  private final long cacheBytes;
  private final long minRetainedBytes;
  private final Lock applying;
  private final LongSupplier slowestCommitIndex;
  private final LongSteps steps;
  private final Fatal fatal;
  private final AtomicLong sealWaitNanos = new AtomicLong();

  /** Null while there is no open database. */
  private volatile @Nullable Opened opened;

  /** Belongs to {@link #opened}, and is set before it. */
  private volatile @Nullable SpaceReclaimer reclaimer;

  private volatile @Nullable SnapshotInfo latest;

  /** The thread that writes seals, which reports its own failures. */
  private volatile @Nullable Thread sealing;

  /** Set once a seal or a read has failed. No further seal may start. */
  private volatile boolean hasFailed;

  /** The last seal; never completed exceptionally. */
  private volatile CompletableFuture<?> writing = CompletableFuture.completedFuture(true);

  /** Guarded by {@link #applying}. */
  private SealedLog log = new SealedLog(-1);

  /** Whether a seal or a second has passed since {@link #purgeable} last returned an index. */
  private volatile boolean isPurgeDue;

  /**
   * Creates the storage.
   *
   * @param applying the lock that excludes all use of the state
   * @param slowestCommitIndex returns the lowest commit index of all members
   */
  DiskSnapshots(
      long cacheBytes,
      SnapshotPolicy policy,
      Lock applying,
      LongSupplier slowestCommitIndex,
      LongSteps steps,
      Fatal fatal) {
    this.cacheBytes = cacheBytes;
    long sealBytes = policy.logBytes() == SnapshotPolicy.NEVER ? MAX_TREE_BYTES : policy.logBytes();
    this.minRetainedBytes = 2 * Math.min(sealBytes, MAX_TREE_BYTES);
    this.applying = applying;
    this.slowestCommitIndex = slowestCommitIndex;
    this.steps = steps;
    this.fatal = fatal;
  }

  @Override
  public void init(RaftStorage storage) throws IOException {
    files.init(storage);
    directory().deleteLeftovers();
    var unused = reclaiming.scheduleWithFixedDelay(this::checkSpace, 1, 1, TimeUnit.SECONDS);
  }

  private void checkSpace() {
    SpaceReclaimer now = reclaimer;
    try {
      if (now != null && !hasFailed) {
        now.check();
        isPurgeDue = true;
      }
    } catch (StorageException | RejectedExecutionException e) {
      LOG.debug("the database was closed meanwhile", e);
    } catch (RuntimeException e) {
      // An uncaught exception would cancel the periodic task.
      LOG.error("a check of the disk space failed", e);
    }
  }

  private DiskSpace measureSpace() {
    File group = files.groupDirectory().toFile();
    return new DiskSpace(group.getUsableSpace(), group.getTotalSpace(), directory().bytes());
  }

  private DatabaseDirectory directory() {
    return new DatabaseDirectory(files.groupDirectory(), steps);
  }

  /** Opens the database, after importing a snapshot file if one is newer. */
  @Override
  public SnapshotReader.@Nullable Loaded load() throws IOException {
    OptionalLong logStart = files.logStart();
    if (directory().exists()) {
      SnapshotReader.Loaded loaded = open();
      List<SnapshotFile> found = SnapshotFile.list(files.snapshotDirectory());
      if (found.isEmpty() || !found.get(0).isAfter(loaded.term(), loaded.index())) {
        directory().checkLogContinues(loaded.index(), logStart);
        if (logStart.isPresent()) {
          // The first seal would otherwise count only the entries after the database.
          log = new SealedLog(logStart.getAsLong() - 1, files.logBytes());
        }
        files.deleteAll();
        return loaded;
      }
      closeDatabase();
    }
    StartingSnapshot found =
        StartingSnapshot.load(files.snapshotDirectory(), logStart, this::importFile);
    if (found == null) {
      return null;
    }
    if (!found.corrupt().isEmpty()) {
      LOG.warn("{}using {} and the log after it instead", found.faults(), found.file().file());
    }
    files.deleteAll();
    return found.loaded();
  }

  /** Deletes the old database before the import, so that the disk need not hold both. */
  @Override
  public SnapshotReader.Loaded install() throws IOException {
    // Ratis has already dropped the log that the file replaces.
    SnapshotFile installed = files.forceInstalled();
    awaitSeal();
    closeDatabase();
    directory().delete();
    SnapshotReader.Loaded loaded = importFile(installed);
    files.deleteAll();
    return loaded;
  }

  @Override
  public void forceReceived() throws IOException {
    files.forceReceived();
  }

  @Override
  public KvState createEmpty() throws IOException {
    directory().createEmpty();
    return open().state();
  }

  private SnapshotReader.Loaded importFile(SnapshotFile file) throws IOException {
    directory().importFile(file);
    return open();
  }

  private SnapshotReader.Loaded open() throws IOException {
    Opened now = directory().open(DatabaseProvider.Mode.READ_WRITE, cacheBytes, this::failed);
    SnapshotReader.Loaded loaded = now.state().loaded();
    reclaimer = new SpaceReclaimer(now, applying, this::measureSpace, reclaiming, MAX_TREE_BYTES);
    opened = now;
    log = new SealedLog(loaded.index());
    latest = loaded.index() < 0 ? null : info(TermIndex.valueOf(loaded.term(), loaded.index()));
    return loaded;
  }

  /** Describes the database to Ratis. It lists no files, because only exports leave the server. */
  private static SnapshotInfo info(TermIndex last) {
    return new FileListSnapshotInfo(List.of(), last);
  }

  /** Halts the server after an error of its database, so that the other replicas take over. */
  private void failed(StorageException cause) {
    if (cause.isCorruption()) {
      corrupt(cause);
    } else if (opened != null && !Thread.currentThread().equals(sealing)) {
      hasFailed = true;
      fatal.halt(Fatal.Reason.LOG_FAILED, "cannot read the database: " + cause.getMessage(), cause);
    }
  }

  /** Halts the server, and prevents it from starting with this database again. */
  private void corrupt(StorageException cause) {
    // While the database is being opened, the caller reports the exception.
    if (opened == null || isCorrupt.getAndSet(true)) {
      return;
    }
    try {
      directory().markCorrupt(cause);
    } catch (IOException e) {
      cause.addSuppressed(e);
    }
    fatal.halt(
        Fatal.Reason.APPLY_FAILED,
        "the database is corrupt, and this server must rejoin the cluster: " + cause.getMessage(),
        cause);
  }

  private DiskState state() {
    return requireNonNull(opened).state();
  }

  /**
   * Bounds the changes on the heap. A seal is due when they reach their limit. If RocksDB stalls,
   * and they reach twice the limit during a seal, this waits for that seal.
   */
  @Override
  public boolean awaitCapacity(BooleanSupplier isDue) {
    long unsealedBytes = state().unsealedBytes();
    if (unsealedBytes >= 2 * MAX_TREE_BYTES) {
      long startNanos = System.nanoTime();
      awaitSeal();
      sealWaitNanos.addAndGet(System.nanoTime() - startNanos);
    }
    return !isBeingWritten() && (unsealedBytes >= MAX_TREE_BYTES || isDue.getAsBoolean());
  }

  @Override
  public boolean isSnapshotWanted() {
    SpaceReclaimer now = reclaimer;
    return now != null && now.isSealWanted();
  }

  @Override
  public long maxReplayNanos() {
    return MAX_REPLAY_NANOS;
  }

  /** Waits for the seal in progress, if any. The caller must not hold the apply lock. */
  private void awaitSeal() {
    writing.join();
  }

  @Override
  public void prepareClose() {
    awaitSeal();
  }

  /** Asks for a last seal if the database is intact, because this engine replays the log slowly. */
  @Override
  public boolean isDueAtClose(long appliedIndex) {
    SnapshotInfo sealed = latest;
    return opened != null
        && !hasFailed
        && !isCorrupt.get()
        && (sealed == null || sealed.getIndex() < appliedIndex);
  }

  @Override
  public void begin(
      KvState state, TermIndex applied, long logBytes, CompletableFuture<Long> request) {
    DiskState.Seal seal = state().seal(applied.getTerm(), applied.getIndex());
    requireNonNull(reclaimer).sealBegun();
    writing = CompletableFuture.runAsync(() -> write(seal, applied, logBytes, request), writer);
  }

  private void write(
      DiskState.Seal seal, TermIndex applied, long logBytes, CompletableFuture<Long> request) {
    long beginNanos = System.nanoTime();
    sealing = Thread.currentThread();
    try {
      seal.write();
      applying.lock();
      try {
        seal.finish();
        latest = info(applied);
        log.add(applied.getIndex(), logBytes);
        isPurgeDue = true;
      } finally {
        applying.unlock();
      }
      requireNonNull(reclaimer).sealed();
      long millis = counter.taken(beginNanos);
      LOG.info("took a snapshot at index {} in {} ms", applied.getIndex(), millis);
      request.complete(applied.getIndex());
    } catch (IOException | RuntimeException | Error e) {
      hasFailed = true;
      counter.failed();
      request.completeExceptionally(e);
      // The log still has every entry, so a restart recovers once the disk works again.
      fatal.halt(Fatal.Reason.LOG_FAILED, "cannot write the database: " + e.getMessage(), e);
    }
  }

  /** Also returns true whenever no seal may start: after a failed one, or without a database. */
  @Override
  public boolean isBeingWritten() {
    return !writing.isDone() || hasFailed || opened == null;
  }

  /**
   * Retains the log for the slowest member, up to a quarter of the data's size. For a follower that
   * was sent a snapshot and still responds, only the disk limits its size.
   */
  @Override
  public long purgeable(LogRetention retention) {
    SpaceReclaimer now = reclaimer;
    if (!isPurgeDue || now == null) {
      return -1;
    }
    isPurgeDue = false;
    long needed = Math.min(slowestCommitIndex.getAsLong(), retention.neededIndex());
    long maxBytes = Math.max(minRetainedBytes, state().loaded().state().dataBytes() / 4);
    long catchingUp = retention.neededByResponsive();
    applying.lock();
    try {
      long onDisk = now.space().maxLogBytes(log.bytes());
      long forAll = log.limit(needed, Math.min(maxBytes, onDisk), MAX_RETAINED_ENTRIES);
      return log.purge(Math.min(forAll, log.limit(catchingUp, onDisk, MAX_RETAINED_ENTRIES)));
    } finally {
      applying.unlock();
    }
  }

  @Override
  public long maxRetainedEntries() {
    return MAX_RETAINED_ENTRIES;
  }

  /** Returns 0, because a seal writes only the changes. */
  @Override
  public long latestBytes() {
    return 0;
  }

  @Override
  public EngineStatus status() {
    Opened now = opened;
    Database.Counters counters = Database.Counters.NONE;
    try {
      counters = now == null ? counters : now.database().counters();
    } catch (StorageException e) {
      LOG.debug("the database was closed meanwhile", e);
    }
    long bytes = now == null ? 0 : directory().bytes();
    return new EngineStatus(StorageConfig.Engine.ROCKSDB, bytes, counters, sealWaitNanos.get());
  }

  /**
   * Checks only the space for the file, because the size of its database depends on compression.
   */
  @Override
  public void checkCapacity(SnapshotFile snapshot) throws IOException {
    snapshot.checkSpace(Files.getFileStore(snapshot.file()).getUsableSpace());
  }

  @Override
  public SnapshotContent openLatest() throws IOException {
    Opened now = opened;
    if (now == null) {
      throw new IOException("the server has no snapshot");
    }
    SnapshotExport export = now.state().export();
    return new SnapshotContent(export.summary().index(), OptionalLong.empty(), export);
  }

  @Override
  public SnapshotCounts counts() {
    return counter.counts();
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return latest;
  }

  @Override
  public void cleanupOldSnapshots(@Nullable SnapshotRetentionPolicy policy) {
    // There is only one snapshot.
  }

  @Override
  public void format() {
    // Ratis has already emptied the directory.
  }

  private void closeDatabase() {
    Opened now = opened;
    opened = null;
    reclaimer = null;
    if (now != null) {
      now.close();
    }
  }

  /** Waits for the seal in progress, and closes the database. Open views then fail. */
  @Override
  public void close() {
    awaitSeal();
    writer.shutdown();
    reclaiming.shutdownNow();
    files.close();
    closeDatabase();
  }
}
