package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Labels a snapshot of feature level 7 as one of level 6, because {@code kv backup} of release
 * 0.6.0 verifies what it receives. The two levels differ only in how entries are applied. The
 * result is therefore a valid backup, but must never be installed in a member of the same cluster.
 */
public final class OlderBackup {
  /** Holds the header, the most retired servers, and the section with the level. */
  private static final int START_BYTES = 128 << 10;

  private OlderBackup() {}

  /** Returns the relabelled snapshot. The result, or a failure, closes the given stream. */
  public static InputStream of(InputStream snapshot) throws IOException {
    PushbackInputStream in = new PushbackInputStream(snapshot, START_BYTES);
    try {
      byte[] start = in.readNBytes(START_BYTES);
      relabel(ByteBuffer.wrap(start));
      in.unread(start);
      return in;
    } catch (IOException | RuntimeException e) {
      in.close();
      throw e;
    }
  }

  /** Leaves corrupt bytes as they are, for the receiver to detect. */
  private static void relabel(ByteBuffer bytes) {
    int section = SnapshotFormat.MAGIC.length;
    while (section + SnapshotFormat.FRAME_BYTES < bytes.limit()) {
      int content = section + SnapshotFormat.FRAME_BYTES;
      int length = bytes.getInt(section + 1);
      if (length < 1 || length > bytes.limit() - content - SnapshotFormat.CHECKSUM_BYTES) {
        return;
      }
      int end = content + length;
      if (bytes.get(section) == SnapshotFormat.TIME
          && bytes.get(content) == FeatureLevel.SESSION_LIMITS
          && bytes.getInt(end) == checksum(bytes, section, end)) {
        bytes.put(content, (byte) FeatureLevel.RANGE_CONDITION);
        bytes.putInt(end, checksum(bytes, section, end));
      }
      section = end + SnapshotFormat.CHECKSUM_BYTES;
    }
  }

  private static int checksum(ByteBuffer bytes, int from, int end) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes.slice(from, end - from));
    return (int) checksum.getValue();
  }
}
