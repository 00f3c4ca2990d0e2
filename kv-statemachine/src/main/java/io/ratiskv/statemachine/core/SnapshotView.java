package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.core.snapshot.WithoutLeases;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/**
 * The state as it was at one log index. Any thread may write it to a file while entries continue to
 * be applied. As long as the view is referenced, it retains the values that have since been
 * replaced.
 *
 * @param expiringKeys how many keys expire
 * @param leases in no particular order
 * @param sessions in no particular order
 * @param values the keys and values
 */
public record SnapshotView(
    SnapshotSummary summary,
    int featureLevel,
    ClusterTime time,
    long expiringKeys,
    List<Lease> leases,
    List<Session> sessions,
    FrozenValues values)
    implements SnapshotSource {
  public long term() {
    return summary.term();
  }

  public long index() {
    return summary.index();
  }

  /**
   * Returns the same keys and values for a new epoch of the cluster, after a restore from a backup.
   * It has no sessions and no retired servers. Leases remain until they expire. Session ids are
   * still not reused. The digest changes, so that replicas of different epochs never appear equal.
   *
   * @param version the version after which the new epoch continues; see {@code RestoredVersion}
   */
  public SnapshotView inEpoch(long epoch, long version) {
    SnapshotSummary next = summary.inEpoch(epoch, version);
    return new SnapshotView(next, featureLevel, time, expiringKeys, leases, List.of(), values);
  }

  @Override
  public void writeInEpoch(long epoch, long version, OutputStream out) throws IOException {
    inEpoch(epoch, version).writeTo(out);
  }

  @Override
  public SnapshotSource withoutLeases() throws IOException {
    return new WithoutLeases(summary, featureLevel, time, this::visit);
  }

  private void visit(SnapshotWriter.Visitor visitor) throws IOException {
    try (KeyWalk all = values.walk(KeyRange.ALL, false)) {
      while (all.next()) {
        visitor.entry(all.key(), all.value());
      }
    }
  }

  /** Writes the snapshot. Every replica writes the same bytes. Doesn't close {@code out}. */
  public void writeTo(OutputStream out) throws IOException {
    new SnapshotWriter(out).write(this, this::visit);
  }
}
