package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import java.io.IOException;
import java.io.OutputStream;

/** The data from which a new cluster is created: a state in memory, or a backup file. */
public interface SnapshotSource {
  /** Returns the data of a view. */
  static SnapshotSource of(SnapshotView view) {
    return new ViewSource(view);
  }

  /** Returns the summary of the data, in its original epoch. */
  SnapshotSummary summary();

  /**
   * Writes the first snapshot of a new epoch, as {@link SnapshotView#inEpoch} describes it. Does
   * not close {@code out}.
   */
  void writeInEpoch(long epoch, long version, OutputStream out) throws IOException;

  /** Returns the same data without its leases and their keys. Reads all of it once. */
  SnapshotSource withoutLeases() throws IOException;
}
