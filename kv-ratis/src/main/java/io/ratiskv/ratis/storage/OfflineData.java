package io.ratiskv.ratis.storage;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.database.StorageException;
import io.ratiskv.statemachine.core.snapshot.Backup;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.database.DatabaseDirectory;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.StartingSnapshot;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Reads the data directory of a stopped server, without changing it. While it is open, no server
 * can start with that directory.
 */
public final class OfflineData implements AutoCloseable {
  private final @Nullable DirectoryLock lock;
  private final RaftDirectory raft;

  /** The databases that the views from {@link #state} read. */
  private final List<DatabaseDirectory.Opened> databases = new ArrayList<>();

  /** The temporary directories of those databases that were imported from a snapshot file. */
  private final List<Path> temporaries = new ArrayList<>();

  private OfflineData(@Nullable DirectoryLock lock, RaftDirectory raft) {
    this.lock = lock;
    this.raft = raft;
  }

  /** Finds the Raft group in a data directory. */
  interface Locator {
    RaftDirectory locate(Path root) throws IOException;
  }

  /**
   * A snapshot in the data directory.
   *
   * @param summary null if the snapshot is corrupt
   * @param fault a description of the corruption; empty if the snapshot is intact
   */
  public record Snapshot(Path file, @Nullable SnapshotSummary summary, String fault) {}

  /**
   * The contents of a data directory.
   *
   * @param vote null if the server has never run
   * @param members the latest stored membership, each as {@code ID=HOST:PORT/HOST:PORT}, in
   *     ascending order; empty if none is stored
   * @param snapshots newest first
   * @param lastTerm the term of the last entry, in the log or in a snapshot; -1 if there is none
   * @param lastIndex the index of that entry
   */
  public record Contents(
      RaftDirectory.@Nullable Vote vote,
      List<String> members,
      List<Snapshot> snapshots,
      RaftLog log,
      long lastTerm,
      long lastIndex) {
    public Contents {
      members = List.copyOf(members);
      snapshots = List.copyOf(snapshots);
    }
  }

  /**
   * Opens a data directory, and reports the progress of its checks.
   *
   * @throws DataDirectoryException if it is not a data directory, or a server is using it
   */
  public static OfflineData open(Path root, LongSteps steps) throws IOException {
    return open(root, steps, OfflineData::locate);
  }

  static OfflineData open(Path root, LongSteps steps, Locator locator) throws IOException {
    Path directory = root.toAbsolutePath();
    // A copy may lack the lock file; a server's own directory always has it.
    DirectoryLock lock =
        Files.exists(directory.resolve(DirectoryLock.FILE_NAME))
            ? DirectoryLock.takeForReading(directory)
            : null;
    try {
      return new OfflineData(lock, locator.locate(directory).with(steps));
    } catch (IOException | RuntimeException e) {
      if (lock != null) {
        lock.close();
      }
      throw e;
    }
  }

  /** Returns the Raft group that the identity file names. */
  static RaftDirectory locate(Path root) throws IOException {
    Incarnation incarnation = Incarnation.read(root);
    if (incarnation == null) {
      throw new DataDirectoryException(
          root,
          "the data directory of a server",
          Files.isDirectory(root) ? "no " + Incarnation.FILE_NAME : "no directory",
          "specify the server's --data directory");
    }
    return RaftDirectory.in(root, incarnation);
  }

  public Incarnation incarnation() {
    return raft.owner();
  }

  RaftDirectory raft() {
    return raft;
  }

  /**
   * Reads and checks all files.
   *
   * @throws DataDirectoryException if the log, the vote or the members are corrupt; a corrupt
   *     snapshot is reported in the result
   */
  public Contents contents() throws IOException {
    List<LogEntryProto> members =
        new ArrayList<>(List.of(new EmptiedFiles(raft).remainingMembers()));
    RaftLog log =
        raft.readLog(entry -> {
          if (entry.hasConfigurationEntry()) {
            members.add(entry);
          }
        });
    raft.check(log.lastTerm());
    long lastTerm = log.lastTerm();
    long lastIndex = log.lastIndex();
    List<Snapshot> snapshots = snapshots(raft.snapshots());
    for (Snapshot snapshot : snapshots) {
      SnapshotSummary summary = snapshot.summary();
      if (summary != null
          && new SnapshotFile(snapshot.file(), summary.term(), summary.index())
              .isAfter(lastTerm, lastIndex)) {
        lastTerm = summary.term();
        lastIndex = summary.index();
      }
    }
    LogEntryProto latest =
        Collections.max(members, Comparator.comparingLong(LogEntryProto::getIndex));
    return new Contents(raft.vote(), members(latest), snapshots, log, lastTerm, lastIndex);
  }

  /**
   * Checks that the data reaches the commit index that the server has recorded.
   *
   * @throws DataDirectoryException if acknowledged writes are missing
   */
  public void checkComplete(Contents contents) throws IOException {
    raft.checkComplete(contents.log());
  }

  /** Verifies the snapshot files in a directory, newest first, and then the database. */
  List<Snapshot> snapshots(Path directory) throws IOException {
    List<Snapshot> snapshots = new ArrayList<>();
    for (SnapshotFile file : SnapshotFile.list(directory)) {
      try {
        snapshots.add(new Snapshot(file.file(), file.check(raft.steps()), ""));
      } catch (CorruptSnapshotException e) {
        snapshots.add(new Snapshot(file.file(), null, String.valueOf(e.getMessage())));
      } catch (FileSystemException e) {
        throw e;
      } catch (IOException e) {
        // The message of a failed read lacks the file.
        throw new IOException("can't read " + file.file() + ": " + e.getMessage(), e);
      }
    }
    if (raft.database().exists()) {
      snapshots.add(checkDatabase());
    }
    return snapshots;
  }

  /** Verifies all files of the database, and its keys and values as a snapshot. */
  private Snapshot checkDatabase() throws IOException {
    Path path = raft.database().path();
    try (DatabaseDirectory.Opened opened = raft.database().openReadOnly();
        InputStream export = raft.database().openExport(opened.state(), "verifying the database")) {
      SnapshotSummary summary = SnapshotReader.check(path.toString(), export);
      raft.database().verifyFiles();
      return new Snapshot(path, summary, "");
    } catch (CorruptSnapshotException | DamagedSnapshotsException | StorageException e) {
      return new Snapshot(path, null, String.valueOf(e.getMessage()));
    }
  }

  private static List<String> members(LogEntryProto entry) {
    return RaftDirectory.addresses(entry).entrySet().stream()
        .map(member -> member.getKey() + "=" + member.getValue())
        .toList();
  }

  /**
   * Restores the state: the newest intact snapshot with all later entries of the log applied,
   * committed or not. The view is valid until this object is closed.
   *
   * @throws IOException if data is corrupt or missing; the message says which
   */
  public SnapshotView state() throws IOException {
    return replay(raft.readLog(entry -> {}), Path.of(System.getProperty("java.io.tmpdir")));
  }

  /**
   * Returns the same data as {@link #state}, but streams a snapshot file that no entry follows.
   * Only a directory of the memory engine with such entries is loaded onto the heap. The result is
   * valid until this object is closed, and reading it can throw a {@link StorageException}.
   *
   * @param scratch where a temporary database is created if the disk engine had not finished
   *     importing a snapshot file that entries follow
   * @throws IOException if data is corrupt or missing; the message says which
   */
  public SnapshotSource source(Path scratch) throws IOException {
    RaftLog log = raft.readLog(entry -> {});
    List<SnapshotFile> files = SnapshotFile.list(raft.snapshots());
    if (!files.isEmpty()
        && log.lastIndex() <= files.get(0).index()
        && !isInDatabase(files.get(0))) {
      try {
        return new Backup(files.get(0).file(), files.get(0).check(raft.steps()));
      } catch (CorruptSnapshotException e) {
        // The replay uses an older snapshot, or reports why it cannot.
      }
    }
    return SnapshotSource.of(replay(log, scratch));
  }

  private boolean isInDatabase(SnapshotFile file) throws IOException {
    if (!raft.database().exists()) {
      return false;
    }
    try (DatabaseDirectory.Opened opened = raft.database().openReadOnly()) {
      SnapshotReader.Loaded loaded = opened.state().loaded();
      return !file.isAfter(loaded.term(), loaded.index());
    }
  }

  private SnapshotView replay(RaftLog log, Path scratch) throws IOException {
    raft.checkNewestSnapshot(log);
    OptionalLong start =
        log.entries() == 0 ? OptionalLong.empty() : OptionalLong.of(log.firstIndex());
    RestoredState replay = new RestoredState(raft, startingState(start, scratch));
    raft.readLog(replay::apply);
    return replay.view();
  }

  /** Loads the database, unless a snapshot file is newer; null if there is neither. */
  private SnapshotReader.@Nullable Loaded startingState(OptionalLong logStart, Path scratch)
      throws IOException {
    if (raft.database().exists()) {
      SnapshotReader.Loaded loaded = openDatabase();
      if (SnapshotFile.list(raft.snapshots()).stream()
          .noneMatch(file -> file.isAfter(loaded.term(), loaded.index()))) {
        raft.database().checkLogContinues(loaded.index(), logStart);
        return loaded;
      }
    }
    return loadFile(raft.snapshots(), logStart, scratch);
  }

  /** Opens the database, until this object is closed. */
  SnapshotReader.Loaded openDatabase() throws IOException {
    DatabaseDirectory.Opened opened = raft.database().openReadOnly();
    databases.add(opened);
    return opened.state().loaded();
  }

  /** Loads the newest intact snapshot file of a directory, whether the log continues it or not. */
  SnapshotReader.@Nullable Loaded loadNewestIntact(Path snapshots, Path scratch)
      throws IOException {
    return loadFile(snapshots, OptionalLong.of(0), scratch);
  }

  /**
   * Loads the starting snapshot. That of the disk engine may exceed the heap, so it is imported.
   */
  private SnapshotReader.@Nullable Loaded loadFile(
      Path snapshots, OptionalLong logStart, Path scratch) throws IOException {
    if (!incarnation().hasDatabase() && !raft.database().exists()) {
      StartingSnapshot snapshot = StartingSnapshot.load(snapshots, logStart);
      return snapshot == null ? null : snapshot.loaded();
    }
    DurableFiles.createDirectory(scratch);
    Path temporary = Files.createTempDirectory(scratch, "kv-offline-");
    temporaries.add(temporary);
    DatabaseDirectory.Opened opened =
        new DatabaseDirectory(temporary, raft.steps()).importStarting(snapshots, logStart);
    if (opened == null) {
      return null;
    }
    databases.add(opened);
    return opened.state().loaded();
  }

  @Override
  public void close() throws IOException {
    databases.forEach(DatabaseDirectory.Opened::close);
    if (lock != null) {
      lock.close();
    }
    for (Path temporary : temporaries) {
      DurableFiles.deleteTree(temporary);
    }
    temporaries.clear();
  }
}
