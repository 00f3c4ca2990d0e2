package io.ratiskv.statemachine.core.snapshot;

import io.ratiskv.protocol.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.io.PushbackInputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Labels a snapshot with a lower feature level, because {@code kv backup} of an earlier release
 * verifies what it receives. Levels 6 to 8 differ only in how entries are applied. The result is
 * therefore a valid backup, but must never be installed in a member of the same cluster.
 */
public final class OlderBackup {
  /** Holds the header, the most retired servers, and the section with the level. */
  private static final int START_BYTES = 128 << 10;

  private OlderBackup() {}

  /**
   * Returns the relabelled snapshot. The result, or a failure, closes the given stream.
   *
   * @param readable the highest level that the receiver can read; 0 before release 0.7.0
   */
  public static InputStream of(InputStream snapshot, int readable) throws IOException {
    PushbackInputStream in = new PushbackInputStream(snapshot, START_BYTES);
    try {
      byte[] start = in.readNBytes(START_BYTES);
      relabel(ByteBuffer.wrap(start), Math.max(readable, FeatureLevel.RANGE_CONDITION));
      in.unread(start);
      return in;
    } catch (IOException | RuntimeException e) {
      in.close();
      throw e;
    }
  }

  /** Leaves corrupt bytes as they are, for the receiver to detect. */
  private static void relabel(ByteBuffer bytes, int level) {
    int section = SnapshotFormat.MAGIC.length;
    while (section + SnapshotFormat.FRAME_BYTES < bytes.limit()) {
      int content = section + SnapshotFormat.FRAME_BYTES;
      int length = bytes.getInt(section + 1);
      if (length < 1 || length > bytes.limit() - content - SnapshotFormat.CHECKSUM_BYTES) {
        return;
      }
      int end = content + length;
      if (bytes.get(section) == SnapshotFormat.TIME
          && bytes.get(content) > level
          && bytes.get(content) <= FeatureLevel.LARGE_TRANSACTIONS
          && bytes.getInt(end) == checksum(bytes, section, end)) {
        bytes.put(content, (byte) level);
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
