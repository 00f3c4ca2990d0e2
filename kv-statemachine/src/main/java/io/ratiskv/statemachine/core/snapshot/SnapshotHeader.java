package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Parameters;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/** The header section, which holds a {@link SnapshotSummary} except for its retired servers. */
final class SnapshotHeader {
  /**
   * The limits that the state obeys, except that entries can raise those on sessions. They must be
   * the same on all replicas.
   */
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

  private static final int NUMBERS = 11;
  private static final int LENGTH = Integer.BYTES * (1 + LIMITS.length) + Long.BYTES * NUMBERS;

  private SnapshotHeader() {}

  static byte[] encode(SnapshotSummary summary) {
    ByteBuffer header = ByteBuffer.allocate(LENGTH).putInt(SnapshotFormat.VERSION);
    for (int limit : LIMITS) {
      header.putInt(limit);
    }
    return header
        .putLong(summary.epoch())
        .putLong(summary.parameters().sessionTtlMillis())
        .putLong(summary.term())
        .putLong(summary.index())
        .putLong(summary.digest().index())
        .putLong(summary.digest().digest())
        .putLong(summary.version())
        .putLong(summary.lastSession())
        .putLong(summary.sessions())
        .putLong(summary.keys())
        .putLong(summary.bytes())
        .array();
  }

  /**
   * Creates a summary from the header and the retired servers, which have a separate section.
   *
   * @param header as {@link #read} returned it
   */
  static SnapshotSummary summary(ByteBuffer header, List<String> retiredServers) {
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
  static ByteBuffer read(SectionReader in) throws IOException {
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
