package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.ClusterTime;
import io.ratiskv.statemachine.core.SnapshotSummary;
import io.ratiskv.statemachine.core.SnapshotView;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.Value;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/** The data of a snapshot without its leases and their keys. Holds no entry in memory. */
final class WithoutLeases implements SnapshotSource {
  private final SnapshotWriter.Walk unleased;

  /** The snapshot's metadata, with an empty tree instead of the entries. */
  private final SnapshotView frame;

  private long keys;
  private long bytes;
  private long expiringKeys;

  /** Walks over the entries once, because a snapshot starts with their counts. */
  WithoutLeases(SnapshotSummary summary, ClusterTime time, SnapshotWriter.Walk all)
      throws IOException {
    unleased =
        visitor ->
            all.visit((key, value) -> {
              if (!value.isLeased()) {
                visitor.entry(key, value);
              }
            });
    unleased.visit(this::count);
    frame =
        new SnapshotView(
            summary.withCounts(keys, bytes),
            FeatureLevel.NEWEST,
            time,
            expiringKeys,
            List.of(),
            List.of(),
            new RadixTree().freeze());
  }

  private void count(Bytes key, Value value) {
    keys++;
    bytes += key.length() + value.length();
    expiringKeys += value.expiry() == null ? 0 : 1;
  }

  @Override
  public SnapshotSummary summary() {
    return frame.summary();
  }

  @Override
  public SnapshotSource withoutLeases() {
    return this;
  }

  @Override
  public void writeInEpoch(long epoch, long version, OutputStream out) throws IOException {
    new SnapshotWriter(out).write(frame.inEpoch(epoch, version), unleased);
  }
}
