package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import java.io.IOException;
import java.io.OutputStream;

/** The data of a state that is loaded, in either engine. */
record ViewSource(SnapshotView view) implements SnapshotSource {
  @Override
  public SnapshotSummary summary() {
    return view.summary();
  }

  @Override
  public void writeInEpoch(long epoch, long version, OutputStream out) throws IOException {
    SnapshotWriter.write(view.inEpoch(epoch, version), out);
  }

  @Override
  public SnapshotSource withoutLeases() throws IOException {
    return new WithoutLeases(view.summary(), view.time(), SnapshotWriter.entriesOf(view));
  }
}
