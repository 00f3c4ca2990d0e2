package io.ratiskv.statemachine.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.MemoryShare;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.database.Database;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.SnapshotRetentionPolicy;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The snapshot files of one server: {@code sm/snapshot.TERM_INDEX} in its Ratis directory.
 *
 * <p>A snapshot is written to a temporary file, forced to disk and then renamed. It is read and
 * checked completely before it is used. The newest {@value #KEPT} are kept, along with the log
 * since the older one, so a corrupt file loses no data. A dedicated thread writes snapshots, one at
 * a time, while entries continue to be applied.
 *
 * <p>When the leader sends a snapshot, Ratis replaces the whole directory but doesn't force it to
 * disk. {@link #loadInstalled} does that.
 */
public final class SnapshotFiles implements SnapshotStorage {
  /**
   * The number of snapshots kept. At least two, because a follower may still be receiving one when
   * the next is taken.
   */
  public static final int KEPT = 2;

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotFiles.class);
  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+).*");
  private static final String CORRUPT = ".corrupt";

  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(DaemonThreads.named("kv-snapshot"));

  /** The Raft group's storage directory; null before {@link #init}. */
  private volatile @Nullable RaftStorageDirectory directory;

  /** The newest snapshot. Cached, because Ratis requests it before each message to a follower. */
  private volatile @Nullable SnapshotInfo latest;

  /**
   * The snapshot in progress, completed with the result for {@link #finished}. Null if none was
   * started since that method last returned a result. Used only by the applying thread.
   */
  private @Nullable CompletableFuture<Long> writing;

  private volatile long coveredIndex = -1;

  private final SnapshotCounter counter = new SnapshotCounter();
  private final HeldLog held = new HeldLog();

  @Override
  public SnapshotCounts counts() {
    return counter.counts();
  }

  /** Returns the size of the newest snapshot in bytes; 0 if there is none. */
  @Override
  public long latestBytes() {
    SnapshotInfo newest = latest;
    return newest == null ? 0 : newest.getFiles().stream().mapToLong(FileInfo::getFileSize).sum();
  }

  @Override
  public EngineStatus status() {
    SnapshotInfo newest = latest;
    long bytes = newest == null ? 0 : fileOf(newest).toFile().length();
    return new EngineStatus(StorageConfig.Engine.MEMORY, bytes, Database.Counters.NONE, 0);
  }

  @Override
  public void checkCapacity(SnapshotFile snapshot) throws IOException {
    snapshot.checkHeap(MemoryShare.HEAP_BYTES);
    snapshot.checkSpace();
  }

  @Override
  public SnapshotContent openLatest() throws IOException {
    SnapshotInfo newest = latest;
    if (newest == null) {
      throw new IOException("the server has no snapshot");
    }
    OptionalLong length = OptionalLong.of(Files.size(fileOf(newest)));
    return new SnapshotContent(newest.getIndex(), length, Files.newInputStream(fileOf(newest)));
  }

  private static Path fileOf(SnapshotInfo snapshot) {
    return snapshot.getFiles().get(0).getPath();
  }

  @Override
  public KvState createEmpty() {
    return KvState.empty(0, FeatureLevel.PREVIOUS);
  }

  @Override
  public void init(RaftStorage storage) throws IOException {
    directory = storage.getStorageDir();
    InterruptedInstall.recover(snapshotDirectory());
    Files.createDirectories(snapshotDirectory());
    DurableFiles.deleteTree(temporary());
    Files.createDirectories(temporary());
  }

  /**
   * Loads the newest intact snapshot that the log continues without a gap.
   *
   * @return null if there is no snapshot and none is needed
   * @throws DamagedSnapshotsException if a snapshot is needed and none is usable
   */
  @Override
  public SnapshotReader.@Nullable Loaded load() throws IOException {
    latest = null;
    StartingSnapshot found = StartingSnapshot.load(snapshotDirectory(), logStart());
    if (found == null) {
      return null;
    }
    if (!found.corrupt().isEmpty()) {
      LOG.warn("{}using {} and the log after it instead", found.faults(), found.file().file());
    }
    for (SnapshotFile corrupt : found.corrupt()) {
      Path aside = Path.of(corrupt.file() + CORRUPT);
      Files.move(corrupt.file(), aside, StandardCopyOption.REPLACE_EXISTING);
    }
    latest = info(found.file());
    coveredIndex = oldestKept(SnapshotFile.list(snapshotDirectory()));
    held.reset(found.file().index(), segmentBytes());
    return found.loaded();
  }

  private static SnapshotInfo info(SnapshotFile snapshot) {
    return new FileListSnapshotInfo(
        // No digest: Ratis computes one when it sends the file.
        List.of(new FileInfo(snapshot.file(), null)),
        TermIndex.valueOf(snapshot.term(), snapshot.index()));
  }

  @Override
  public SnapshotReader.Loaded install() throws IOException {
    SnapshotReader.Loaded loaded = loadInstalled();
    held.reset(loaded.index(), new TreeMap<>());
    prune();
    return loaded;
  }

  /** Forces the snapshot that the leader sent to disk, and loads it. */
  SnapshotReader.Loaded loadInstalled() throws IOException {
    latest = null;
    SnapshotFile installed = forceInstalled();
    SnapshotReader.Loaded loaded = installed.load();
    latest = info(installed);
    return loaded;
  }

  /** Forces the snapshot that the leader sent to disk, and returns it. */
  public SnapshotFile forceInstalled() throws IOException {
    List<SnapshotFile> files = SnapshotFile.list(snapshotDirectory());
    if (files.isEmpty()) {
      throw new NoSuchFileException(
          snapshotDirectory().toString(), null, "the directory has no snapshot");
    }
    SnapshotFile installed = files.get(0);
    force(installed);
    DurableFiles.forceDirectory(snapshotDirectory());
    DurableFiles.forceParent(snapshotDirectory());
    return installed;
  }

  @Override
  public void forceReceived() throws IOException {
    for (Path transfer : list(temporary())) {
      try {
        if (Files.isDirectory(transfer)) {
          for (SnapshotFile received : SnapshotFile.list(transfer)) {
            force(received);
          }
          // Ratis renames this directory, which must not reach the disk without its entries.
          DurableFiles.forceDirectory(transfer);
        }
      } catch (NoSuchFileException e) {
        // An abandoned transfer is being deleted.
      }
    }
  }

  private static void force(SnapshotFile snapshot) throws IOException {
    // Windows can only flush a file that is open for writing.
    try (FileChannel channel = FileChannel.open(snapshot.file(), StandardOpenOption.WRITE)) {
      channel.force(true);
    }
  }

  /** Deletes all files in the snapshot directory, once a database has replaced them. */
  public void deleteAll() throws IOException {
    for (Path path : list(snapshotDirectory())) {
      DurableFiles.deleteTree(path);
    }
  }

  @Override
  public void begin(
      KvState state, TermIndex applied, long logBytes, CompletableFuture<Long> request) {
    held.snapshotBegun(applied.getIndex(), logBytes);
    begin(state.view(applied.getTerm(), applied.getIndex()), request);
  }

  @Override
  public long purgeable(LogRetention retention) {
    long finished = finished();
    if (finished < 0) {
      return finished;
    }
    long forFollowers = retention.limit(finished);
    return held.limit(
        held.canDelayPurge() ? forFollowers : finished, retention.backup().neededIndex());
  }

  /**
   * Starts writing a snapshot in the background. Only the applying thread may call this, and only
   * while {@link #isBeingWritten} is false.
   *
   * @param request completed with the snapshot's index once it is on disk, or exceptionally
   */
  void begin(SnapshotView view, CompletableFuture<Long> request) {
    writing = TaskMonitor.supplyAsync(() -> take(view, request), writer);
  }

  private long take(SnapshotView view, CompletableFuture<Long> request) {
    long begun = System.nanoTime();
    try {
      makeRoom(
          SnapshotFile.estimateLength(view.summary().keys(), view.summary().bytes()), freeBytes());
      write(view);
      long purgeable = prune();
      held.snapshotWritten(freeBytes(), latestBytes());
      long millis = counter.taken(begun);
      LOG.info("took a snapshot at index {} in {} ms", view.index(), millis);
      request.complete(view.index());
      return purgeable;
    } catch (IOException | RuntimeException e) {
      counter.failed();
      LOG.error(
          "could not take a snapshot at index {}; the log cannot be compacted and keeps growing",
          view.index(),
          e);
      request.completeExceptionally(e);
      return -1;
    } catch (Error e) {
      request.completeExceptionally(e);
      throw e;
    }
  }

  /** Returns the free space of the disk. Some file systems report no size, and count as empty. */
  private long freeBytes() {
    File disk = groupDirectory().toFile();
    return disk.getTotalSpace() > 0 ? disk.getUsableSpace() : Long.MAX_VALUE;
  }

  /**
   * Keeps a snapshot from filling the disk, which would fail a write to the log and so stop the
   * server. If it helps, this deletes the older snapshot before the new one is written.
   *
   * @throws IOException if the snapshot does not fit, in which case nothing is deleted
   */
  void makeRoom(long snapshotBytes, long freeBytes) throws IOException {
    // The log grows meanwhile.
    long needed = snapshotBytes + snapshotBytes / 8;
    if (freeBytes >= needed) {
      return;
    }
    List<SnapshotFile> files = SnapshotFile.list(snapshotDirectory());
    if (files.size() < KEPT || freeBytes + Files.size(files.get(KEPT - 1).file()) < needed) {
      throw new IOException(
          "the snapshot needs about %d bytes, but the disk has only %d bytes free. Free disk space or delete keys"
              .formatted(needed, freeBytes));
    }
    Files.delete(files.get(KEPT - 1).file());
  }

  /** Writes a snapshot, and publishes it unless there is a newer one by now. */
  public void write(SnapshotView view) throws IOException {
    String name = SnapshotFile.name(view.term(), view.index());
    Path file = snapshotDirectory().resolve(name);
    Path partial = temporary().resolve(name + ".partial");
    try {
      DurableFiles.writeInSteps(partial, out -> SnapshotWriter.write(view, out));
      Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(partial);
    }
    DurableFiles.forceDirectory(snapshotDirectory());
    synchronized (this) {
      SnapshotInfo newest = latest;
      if (newest == null || newest.getIndex() < view.index()) {
        latest = info(new SnapshotFile(file, view.term(), view.index()));
      }
    }
  }

  /**
   * Returns whether a snapshot is being written, or {@link #finished} hasn't returned its result
   * yet.
   */
  @Override
  public boolean isBeingWritten() {
    return writing != null;
  }

  /**
   * Returns the result of a finished snapshot, once per snapshot.
   *
   * @return the index up to which the log may be purged; -1 if there is nothing to report
   */
  long finished() {
    if (writing == null || !writing.isDone()) {
      return -1;
    }
    long purgeable = writing.join();
    writing = null;
    return purgeable;
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    return latest;
  }

  /**
   * Does nothing, because Ratis calls it often and on the applying thread. {@link #prune} deletes
   * old snapshots instead.
   */
  @Override
  public void cleanupOldSnapshots(@Nullable SnapshotRetentionPolicy policy) {}

  /**
   * Deletes all but the newest {@link #KEPT} snapshots, and the files that Ratis leaves next to an
   * installed one.
   *
   * @return the index of the oldest snapshot kept, up to which the log may be purged; -1 while
   *     there are fewer than {@link #KEPT}
   */
  long prune() throws IOException {
    List<SnapshotFile> files = SnapshotFile.list(snapshotDirectory());
    boolean areEnough = files.size() >= KEPT;
    for (SnapshotFile old : files.subList(Math.min(KEPT, files.size()), files.size())) {
      Files.deleteIfExists(old.file());
    }
    for (Path path : list(snapshotDirectory())) {
      String name = path.getFileName().toString();
      if (name.endsWith(".md5") || (name.endsWith(CORRUPT) && areEnough)) {
        Files.deleteIfExists(path);
      }
    }
    if (files.size() > KEPT) {
      // Btrfs can keep a part of the purge that follows, without this deletion. A start would then
      // reject the gap in the log after the deleted snapshot.
      DurableFiles.forceDirectory(snapshotDirectory());
    }
    coveredIndex = oldestKept(files);
    return areEnough ? oldestKept(files) : -1;
  }

  private static long oldestKept(List<SnapshotFile> newestFirst) {
    return newestFirst.stream().limit(KEPT).mapToLong(SnapshotFile::index).min().orElse(-1);
  }

  @Override
  public long coveredIndex() {
    return coveredIndex;
  }

  @Override
  public void format() {
    // Ratis has already emptied the directory.
  }

  /** Returns the index of the first entry in the log; empty if there is no log. */
  public OptionalLong logStart() throws IOException {
    return segmentBytes().keySet().stream().mapToLong(Long::longValue).min();
  }

  /** Returns the size of the log's segments in bytes. */
  public long logBytes() throws IOException {
    return segmentBytes().values().stream().mapToLong(Long::longValue).sum();
  }

  /** Returns the size of each segment of the log, by its first index. */
  private NavigableMap<Long, Long> segmentBytes() throws IOException {
    NavigableMap<Long, Long> sizes = new TreeMap<>();
    for (Path path : list(directory().getCurrentDir().toPath())) {
      Matcher name = SEGMENT.matcher(path.getFileName().toString());
      if (name.matches()) {
        sizes.merge(Long.parseLong(name.group(1)), path.toFile().length(), Long::sum);
      }
    }
    return sizes;
  }

  private static List<Path> list(Path parent) throws IOException {
    if (!Files.isDirectory(parent)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.list(parent)) {
      return paths.toList();
    }
  }

  private RaftStorageDirectory directory() {
    RaftStorageDirectory found = directory;
    if (found == null) {
      throw new IllegalStateException("init() hasn't been called");
    }
    return found;
  }

  public Path groupDirectory() {
    return directory().getRoot().toPath();
  }

  public Path snapshotDirectory() {
    return directory().getStateMachineDir().toPath();
  }

  private Path temporary() {
    return directory().getTmpDir().toPath();
  }

  /** Shuts down the writer thread without waiting. A snapshot in progress is still completed. */
  @Override
  public void close() {
    writer.shutdown();
  }
}
