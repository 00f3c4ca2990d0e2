package io.ratiskv.cli.continuous;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.snapshot.CorruptSnapshotException;
import io.ratiskv.statemachine.core.snapshot.SnapshotReader;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * An ordinary backup in the directory of a continuous backup, as its name describes it.
 *
 * @param index its last log entry
 * @param time when it was complete, by the clock of the process that wrote it; rounded up
 */
record FullBackup(Path path, long index, Instant time) {
  /** Returns the header; null if it is corrupt. */
  @Nullable SnapshotSummary header() throws IOException {
    try {
      return SnapshotReader.header(path);
    } catch (CorruptSnapshotException e) {
      return null;
    }
  }

  /** Throws if the file's content is another backup than its name and its directory imply. */
  void checkIdentity(SnapshotSummary found, long epoch) throws CorruptSnapshotException {
    if (found.index() != index || found.epoch() != epoch) {
      throw new CorruptSnapshotException(
          path.toString(),
          0,
          "entry " + index + " of epoch " + Long.toUnsignedString(epoch),
          "entry " + found.index() + " of epoch " + Long.toUnsignedString(found.epoch()));
    }
  }
}
