package io.ratiskv.statemachine;

import io.ratiskv.statemachine.core.CorruptSnapshotException;
import io.ratiskv.statemachine.core.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The snapshot from which a state is restored: the newest that is whole and that the log continues.
 *
 * @param corrupt newer ones, which are damaged
 * @param faults what is wrong with them; empty if there are none
 */
public record StartingSnapshot(
    SnapshotFile file, SnapshotReader.Loaded loaded, List<SnapshotFile> corrupt, String faults) {
  /**
   * Finds and loads it. Changes no file.
   *
   * @param folder with the snapshots
   * @param logStart the index of the log's first entry; empty if the log is empty
   * @return null if there is no snapshot, and the log starts at the beginning or is empty
   * @throws DamagedSnapshotsException if a snapshot is needed and none can be used: names each file
   *     that was tried, and what is wrong with it
   */
  public static @Nullable StartingSnapshot load(Path folder, OptionalLong logStart)
      throws IOException {
    List<SnapshotFile> corrupt = new ArrayList<>();
    StringBuilder faults = new StringBuilder();
    for (SnapshotFile file : SnapshotFile.list(folder)) {
      // An older snapshot needs the log to bring back what was in the damaged one.
      if (file.index() + 1 < logStart.orElse(corrupt.isEmpty() ? 0 : Long.MAX_VALUE)) {
        break;
      }
      try {
        return new StartingSnapshot(file, file.load(), corrupt, faults.toString());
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
            + folder
            + " that is continued by the log, which "
            + (logStart.isPresent() ? "begins at index " + logStart.getAsLong() : "is empty")
            + ". Nothing was changed. This server's data is unusable: let it rejoin the cluster");
  }
}
