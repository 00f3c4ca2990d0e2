package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot from which the state is restored at startup: the newest intact one that the log
 * continues without a gap.
 *
 * @param corrupt the newer snapshots that were skipped as corrupt
 * @param faults a description of their defects; empty if there are none
 */
public record StartingSnapshot(
    SnapshotFile file, SnapshotReader.Loaded loaded, List<SnapshotFile> corrupt, String faults) {
  /**
   * Finds and loads the starting snapshot. Changes no file.
   *
   * @param directory the snapshot directory
   * @param logStart the index of the log's first entry; empty if the log is empty
   * @return null if there is no snapshot, and the log starts at the beginning or is empty
   * @throws DamagedSnapshotsException if a snapshot is needed and none can be used; the message
   *     names each file that was tried and its defect
   */
  public static @Nullable StartingSnapshot load(Path directory, OptionalLong logStart)
      throws IOException {
    return load(directory, logStart, SnapshotFile::load);
  }

  /** Loads a snapshot file, or throws a {@link CorruptSnapshotException}. */
  public interface Loader {
    SnapshotReader.Loaded load(SnapshotFile file) throws IOException;
  }

  /** Finds the starting snapshot like {@link #load(Path, OptionalLong)}, with another loader. */
  public static @Nullable StartingSnapshot load(
      Path directory, OptionalLong logStart, Loader loader) throws IOException {
    List<SnapshotFile> corrupt = new ArrayList<>();
    StringBuilder faults = new StringBuilder();
    for (SnapshotFile file : SnapshotFile.list(directory)) {
      // An older snapshot is usable only if the log can replay what the corrupt one contained.
      if (file.index() + 1 < logStart.orElse(corrupt.isEmpty() ? 0 : Long.MAX_VALUE)) {
        break;
      }
      try {
        return new StartingSnapshot(file, loader.load(file), corrupt, faults.toString());
      } catch (CorruptSnapshotException e) {
        corrupt.add(file);
        faults.append(e.getMessage()).append("; ");
      }
    }
    if (corrupt.isEmpty() && logStart.orElse(0) == 0) {
      return null;
    }
    throw new DamagedSnapshotsException(
        faults
            + "there is no intact snapshot in "
            + directory
            + " that is continued by the log, which "
            + (logStart.isPresent() ? "begins at index " + logStart.getAsLong() : "is empty")
            + ". Nothing was changed. This server's data is unusable: let it rejoin the cluster. "
            + DamagedSnapshotsException.LAST_COPY);
  }
}
