package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.snapshot.SectionReader;
import io.ratiskv.statemachine.core.snapshot.SnapshotFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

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
  /** The limits that the state obeys. They must be the same on all replicas. */
  private static final int[] LIMITS = {
    Limits.MAX_KEY_BYTES,
    Limits.MAX_VALUE_BYTES,
    Limits.MAX_BATCH_BYTES,
    Limits.MAX_BATCH_OPERATIONS,
    Limits.MAX_TRANSACTION_PARTS,
    Limits.MAX_DELETED_KEYS,
    Limits.MAX_TRANSACTION_READ_BYTES,
    Limits.SESSION_WINDOW,
    Limits.MAX_SESSIONS,
    Limits.MAX_SESSIONS_PER_PRINCIPAL,
    Limits.NONCE_BYTES,
    Limits.MAX_PRINCIPAL_BYTES
  };

  /** More operations than a cluster executes between a backup and its restore. */
  public static final long EPOCH_VERSIONS = 1L << 40;

  private static final int NUMBERS = 11;
  private static final int LENGTH = Integer.BYTES * (1 + LIMITS.length) + Long.BYTES * NUMBERS;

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

  /** Encodes the header section, which holds everything but the retired servers. */
  public byte[] header() {
    ByteBuffer header = ByteBuffer.allocate(LENGTH).putInt(SnapshotFormat.VERSION);
    for (int limit : LIMITS) {
      header.putInt(limit);
    }
    header.putLong(epoch).putLong(parameters.sessionTtlMillis()).putLong(term).putLong(index);
    header.putLong(digest.index()).putLong(digest.digest()).putLong(version).putLong(lastSession);
    return header.putLong(sessions).putLong(keys).putLong(bytes).array();
  }

  /**
   * Creates a summary from the header and the retired servers, which have a separate section.
   *
   * @param header as {@link #readHeader} returned it
   */
  public static SnapshotSummary of(ByteBuffer header, List<String> retiredServers) {
    return new SnapshotSummary(
        header.getLong(),
        new Parameters(header.getLong(), retiredServers),
        header.getLong(),
        header.getLong(),
        new KvState.DigestAt(header.getLong(), header.getLong()),
        header.getLong(),
        header.getLong(),
        header.getLong(),
        header.getLong(),
        header.getLong());
  }

  /** Reads the next section as a header, and returns a buffer positioned after the limits. */
  public static ByteBuffer readHeader(SectionReader in) throws IOException {
    byte type = in.next();
    ByteBuffer header = ByteBuffer.wrap(in.content());
    if (type != SnapshotFormat.HEADER || header.remaining() < Integer.BYTES) {
      throw in.corrupt("a header", "a section of type " + type);
    }
    int version = header.getInt();
    if (version != SnapshotFormat.VERSION) {
      throw in.corrupt(
          "version " + SnapshotFormat.VERSION,
          "version " + version + (version > SnapshotFormat.VERSION ? ", which is newer" : ""));
    }
    if (header.capacity() != LENGTH) {
      throw in.corrupt("a header of " + LENGTH + " bytes", header.capacity() + " bytes");
    }
    int[] limits = new int[LIMITS.length];
    boolean areWithinLimits = true;
    for (int i = 0; i < limits.length; i++) {
      limits[i] = header.getInt();
      // A state written under smaller limits also satisfies the current ones.
      areWithinLimits &= limits[i] <= LIMITS[i];
    }
    if (!areWithinLimits) {
      throw in.corrupt(
          "limits up to " + Arrays.toString(LIMITS), "the limits " + Arrays.toString(limits));
    }
    return header;
  }
}
