package io.ratiskv.cli.continuous;

import io.ratiskv.protocol.v1.LogEntry;
import java.io.IOException;
import java.util.zip.CRC32C;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;

/**
 * A committed entry of the Raft log.
 *
 * @param data an encoded {@link LogEntry}; empty for Raft's own entries
 */
record CopiedEntry(long term, long index, ByteString data) {
  /** Returns the leader's wall-clock time in milliseconds since 1970; 0 if the entry has none. */
  long wallMillis() {
    try {
      CodedInputStream in = data.newCodedInput();
      for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
        if (WireFormat.getTagFieldNumber(tag) == LogEntry.WALL_MILLIS_FIELD_NUMBER) {
          return in.readUInt64();
        }
        in.skipField(tag);
      }
      return 0;
    } catch (IOException malformed) {
      // Such an entry changes nothing.
      return 0;
    }
  }

  /** Returns the CRC32C of the data. */
  int checksum() {
    CRC32C checksum = new CRC32C();
    checksum.update(data.asReadOnlyByteBuffer());
    return (int) checksum.getValue();
  }
}
