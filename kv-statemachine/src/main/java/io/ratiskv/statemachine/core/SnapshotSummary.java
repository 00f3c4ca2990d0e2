package io.ratiskv.statemachine.core;

/**
 * Describes the contents of a snapshot. All but the retired servers is stored in the header
 * section.
 *
 * @param epoch the cluster's epoch
 * @param term the term of the last applied entry
 * @param index the index of the last applied entry, including Raft's internal entries
 * @param digest the running digest, with the index of its last entry
 * @param version the version of the last operation
 * @param lastSession the id of the session opened last
 * @param sessions the number of sessions
 * @param keys the number of keys
 * @param bytes the total size of the keys and values
 */
public record SnapshotSummary(
    long epoch,
    Parameters parameters,
    long term,
    long index,
    KvState.DigestAt digest,
    long version,
    long lastSession,
    long sessions,
    long keys,
    long bytes) {

  /** More operations than a cluster executes between a backup and its restore. */
  public static final long EPOCH_VERSIONS = 1L << 40;

  /** Returns the summary of {@link SnapshotView#inEpoch}. */
  public SnapshotSummary inEpoch(long newEpoch, long newVersion) {
    return new SnapshotSummary(
        newEpoch,
        new Parameters(parameters.sessionTtlMillis()),
        term,
        index,
        new KvState.DigestAt(digest.index(), Digest.inEpoch(digest.digest(), newEpoch)),
        newVersion,
        lastSession,
        0,
        keys,
        bytes);
  }

  public SnapshotSummary withCounts(long newKeys, long newBytes) {
    return new SnapshotSummary(
        epoch, parameters, term, index, digest, version, lastSession, sessions, newKeys, newBytes);
  }
}
