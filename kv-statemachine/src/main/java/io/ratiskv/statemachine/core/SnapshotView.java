package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.core.map.FrozenValues;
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
    FrozenValues values) {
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
   * Like any new cluster, it has the newest feature level.
   *
   * @param version the version after which the new epoch continues; see {@code RestoredVersion}
   */
  public SnapshotView inEpoch(long epoch, long version) {
    SnapshotSummary next = summary.inEpoch(epoch, version);
    return new SnapshotView(
        next, FeatureLevel.NEWEST, time, expiringKeys, leases, List.of(), values);
  }
}
