package io.ratiskv.ratis.storage;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.OfflineData.Snapshot;
import io.ratiskv.ratis.storage.RaftLog.Segment;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.Backup;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.InterruptedInstall;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;

/**
 * Reads what is intact in the damaged data directory of a stopped server: the newest intact
 * snapshot or database, and the {@linkplain IntactLog entries that continue it}. The result is a
 * state that the server's log once described. The vote and the members are not needed, and nothing
 * is changed. While it is open, no server can start with that directory. Not thread-safe.
 */
public final class Salvage implements AutoCloseable {
  /** Stands for the identity of a directory whose identity file is corrupt or missing. */
  private static final Incarnation UNKNOWN =
      Incarnation.create(new ServerIdentity("unknown", "unknown"));

  private final OfflineData data;
  private final RaftDirectory raft;

  /**
   * The intact part of a directory.
   *
   * @param base the snapshot file or the database; null if there is no intact one
   * @param term the term of the last intact entry; -1 if the directory has no usable state
   * @param index the index of that entry; -1 likewise
   * @param epoch the cluster's epoch; 0 if it is unknown
   * @param isCut whether the files show that later entries existed
   * @param dropped describes each part that is not taken
   */
  public record Part(
      @Nullable Snapshot base,
      long term,
      long index,
      long epoch,
      boolean isCut,
      List<String> dropped) {
    public Part {
      dropped = List.copyOf(dropped);
    }
  }

  private Salvage(OfflineData data) {
    this.data = data;
    this.raft = data.raft();
  }

  /**
   * Opens a data directory, and reports the progress of its checks.
   *
   * @throws DataDirectoryException if it is not a data directory, or a server is using it
   */
  public static Salvage open(Path root, LongSteps steps) throws IOException {
    return new Salvage(OfflineData.open(root, steps, Salvage::locate));
  }

  private static RaftDirectory locate(Path root) throws IOException {
    try {
      return OfflineData.locate(root);
    } catch (DataDirectoryException e) {
      Path groups = root.resolve(DataDirectory.RAFT);
      if ((e.isDataLost() || Files.notExists(root.resolve(Incarnation.FILE_NAME)))
          && Files.isDirectory(groups)) {
        try (Stream<Path> files = Files.list(groups)) {
          List<Path> found = files.filter(Files::isDirectory).toList();
          if (found.size() == 1) {
            return new RaftDirectory(found.get(0), UNKNOWN);
          }
        }
      }
      throw e;
    }
  }

  /** Returns the name of the cluster; empty if the identity file is corrupt or missing. */
  public Optional<String> cluster() {
    return isIdentified() ? Optional.of(raft.owner().server().cluster()) : Optional.empty();
  }

  private boolean isIdentified() {
    return !raft.owner().equals(UNKNOWN);
  }

  /**
   * Reads and checks all snapshots, and the log after the newest intact one.
   *
   * @throws IOException if a file cannot be read. That is not taken for damage
   */
  public Part findIntact() throws IOException {
    List<String> dropped = new ArrayList<>();
    Snapshot base = null;
    for (Snapshot snapshot : data.snapshots(snapshotDirectory())) {
      if (snapshot.summary() == null) {
        dropped.add(snapshot.file() + ", which is corrupt");
      } else if (base == null || end(snapshot).compareTo(end(base)) >= 0) {
        base = snapshot;
      }
    }
    List<Segment> segments =
        RaftLog.segments(raft.log(), file -> dropped.add(file + ", which has an invalid name"));
    IntactLog log = IntactLog.read(segments, end(base), entry -> {});
    long index = log.last().getIndex();
    long known = Math.max(log.lastKnownIndex(), knownOutsideTheLog());
    boolean isCut = known > index || log.fault().isPresent();
    if (isCut) {
      dropped.add(
          "the log from entry %s on%s: %s"
              .formatted(
                  index + 1,
                  known > index ? ", which reached at least entry " + known : "",
                  log.fault().orElse("its end is missing")));
    }
    return new Part(
        base, index < 0 ? -1 : log.last().getTerm(), index, epoch(base), isCut, dropped);
  }

  /** Returns the directory of the snapshot files, which an interrupted install may have renamed. */
  private Path snapshotDirectory() throws IOException {
    List<Path> renamed = InterruptedInstall.renamed(raft.snapshots());
    return renamed.isEmpty() || Files.exists(raft.snapshots()) ? raft.snapshots() : renamed.get(0);
  }

  private long knownOutsideTheLog() throws IOException {
    return SnapshotFile.list(raft.snapshots()).stream()
        .mapToLong(SnapshotFile::index)
        .reduce(new CommitRecord(raft).read(), Math::max);
  }

  private long epoch(@Nullable Snapshot base) throws DataDirectoryException {
    // A database that precedes the first entry has no epoch yet.
    if (base == null || end(base).getIndex() < 0) {
      return raft.owner().epoch();
    }
    long found = summary(base).epoch();
    if (isIdentified() && found != raft.owner().epoch()) {
      throw new DataDirectoryException(
          base.file(),
          "a snapshot of epoch " + Long.toUnsignedString(raft.owner().epoch()),
          "one of epoch " + Long.toUnsignedString(found),
          "it belongs to another cluster, so move it away");
    }
    return found;
  }

  /**
   * Restores the state of a part that {@link #findIntact} has returned for this directory. The
   * result is valid until this object is closed.
   *
   * @param scratch where a temporary database may be created
   */
  public SnapshotSource source(Part part, Path scratch) throws IOException {
    Snapshot base = part.base();
    boolean isDatabase = base != null && base.file().equals(raft.database().path());
    if (base != null && !isDatabase && part.index() == end(base).getIndex()) {
      return new Backup(base.file(), summary(base));
    }
    RestoredState replay;
    if (base == null) {
      replay = new RestoredState(raft, null);
    } else if (isDatabase) {
      replay = new RestoredState(raft, data.openDatabase());
    } else {
      replay = new RestoredState(raft, data.loadNewestIntact(snapshotDirectory(), scratch));
    }
    var _ = IntactLog.read(RaftLog.segments(raft.log(), file -> {}), end(base), replay::apply);
    return SnapshotSource.of(replay.view());
  }

  private static SnapshotSummary summary(Snapshot intact) {
    return requireNonNull(intact.summary());
  }

  /** Returns the last entry of an intact snapshot. Without one, the log must begin at index 0. */
  private static TermIndex end(@Nullable Snapshot intact) {
    return intact == null
        ? TermIndex.valueOf(0, -1)
        : TermIndex.valueOf(summary(intact).term(), summary(intact).index());
  }

  @Override
  public void close() throws IOException {
    data.close();
  }
}
