package io.ratiskv.statemachine.database;

import static java.util.Objects.requireNonNull;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.disk.DiskState;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import io.ratiskv.statemachine.database.DatabaseDirectory.Opened;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SealedLog;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotFiles;
import io.ratiskv.statemachine.snapshot.StartingSnapshot;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Function;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the database of a disk engine, and replaces it by importing a snapshot file. Only the
 * applying thread may open or replace it; any thread may ask for its state.
 */
final class CurrentDatabase {
  private static final Logger LOG = LoggerFactory.getLogger(CurrentDatabase.class);

  private final SnapshotFiles files;
  private final long cacheBytes;
  private final RetainedLog log;
  private final Function<Opened, SpaceReclaimer> reclaimers;
  private final LongSteps steps;
  private final DatabaseFaults faults;

  private volatile @Nullable Opened opened;

  /** Belongs to {@link #opened}, and is set before it. */
  private volatile @Nullable SpaceReclaimer reclaimer;

  private volatile @Nullable SnapshotInfo latest;

  /**
   * Starts without an open database.
   *
   * @param reclaimers creates the reclaimer of each database that is opened
   */
  CurrentDatabase(
      SnapshotFiles files,
      long cacheBytes,
      RetainedLog log,
      Function<Opened, SpaceReclaimer> reclaimers,
      LongSteps steps,
      Fatal fatal) {
    this.files = files;
    this.cacheBytes = cacheBytes;
    this.log = log;
    this.reclaimers = reclaimers;
    this.steps = steps;
    this.faults = new DatabaseFaults(this::directory, this::isOpen, fatal);
  }

  DatabaseDirectory directory() {
    return new DatabaseDirectory(files.groupDirectory(), steps);
  }

  /** Opens the database, after importing a snapshot file if one is newer. */
  SnapshotReader.@Nullable Loaded load() throws IOException {
    OptionalLong logStart = files.logStart();
    if (directory().exists()) {
      SnapshotReader.Loaded loaded = open();
      List<SnapshotFile> found = SnapshotFile.list(files.snapshotDirectory());
      if (found.isEmpty() || !found.get(0).isAfter(loaded.term(), loaded.index())) {
        directory().checkLogContinues(loaded.index(), logStart);
        if (logStart.isPresent()) {
          // The first seal would otherwise count only the entries after the database.
          log.reset(new SealedLog(logStart.getAsLong() - 1, files.logBytes()));
        }
        files.deleteAll();
        return loaded;
      }
      close();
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

  /**
   * Imports a snapshot from the leader. Deletes the old database first, so that the disk need not
   * hold both. No seal may be in progress.
   */
  SnapshotReader.Loaded replace(SnapshotFile installed) throws IOException {
    close();
    directory().delete();
    SnapshotReader.Loaded loaded = importFile(installed);
    files.deleteAll();
    return loaded;
  }

  KvState createEmpty() throws IOException {
    directory().createEmpty();
    return open().state();
  }

  private SnapshotReader.Loaded importFile(SnapshotFile file) throws IOException {
    directory().importFile(file);
    return open();
  }

  private SnapshotReader.Loaded open() throws IOException {
    Opened now = directory().open(DatabaseProvider.Mode.READ_WRITE, cacheBytes, faults::report);
    SnapshotReader.Loaded loaded = now.state().loaded();
    reclaimer = reclaimers.apply(now);
    opened = now;
    log.reset(new SealedLog(loaded.index()));
    latest = loaded.index() < 0 ? null : info(TermIndex.valueOf(loaded.term(), loaded.index()));
    return loaded;
  }

  /** Describes the database to Ratis. It lists no files, because only exports leave the server. */
  private static SnapshotInfo info(TermIndex last) {
    return new FileListSnapshotInfo(List.of(), last);
  }

  /** Records that the database now has the entries up to {@code last}. Any thread may call this. */
  void sealed(TermIndex last) {
    latest = info(last);
  }

  /** Returns the last entry in the database, for Ratis; null if it has none. */
  @Nullable SnapshotInfo latest() {
    return latest;
  }

  boolean isOpen() {
    return opened != null;
  }

  /** Returns null while there is no open database. */
  @Nullable Opened opened() {
    return opened;
  }

  /** Returns null while there is no open database. */
  @Nullable SpaceReclaimer reclaimer() {
    return reclaimer;
  }

  /** Returns the state of the database, which must be open. */
  DiskState state() {
    return requireNonNull(opened).state();
  }

  DatabaseFaults faults() {
    return faults;
  }

  /** Closes the database, if it is open. No seal may be in progress. */
  void close() {
    Opened now = opened;
    opened = null;
    reclaimer = null;
    if (now != null) {
      now.close();
    }
  }
}
