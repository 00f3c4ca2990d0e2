package io.ratiskv.statemachine.core.watch;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import java.util.zip.CheckedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The format in which a {@link ChangeHistory} survives a restart. Integers are big-endian, and
 * bytes follow their length (4 bytes).
 *
 * <pre>
 * file:   format (4), epoch, start, since, version (8 each), {@link EvictedPrefixes},
 *         count (4), changes, CRC32C (4)
 * change: key, version (8), has previous (1), [previous version (8), previous value],
 *         kind (1), [the new value, or what was appended]
 * </pre>
 *
 * Only the first change of a key has its previous value.
 */
public final class HistoryFormat {
  private static final int FORMAT = 1;

  private static final int DELETED = 0;
  private static final int EXPIRED = 1;
  private static final int PUT = 2;
  private static final int APPENDED = 3;

  /**
   * The limit on the values that were appended to, as a multiple of the history's size. The history
   * shares them with the store and does not count them, but a file needs a copy.
   */
  private static final int APPENDED_FACTOR = 4;

  private HistoryFormat() {}

  /** Writes a history. No entry may be applied meanwhile, and its database must be open. */
  public static void write(ChangeHistory history, long epoch, OutputStream to) throws IOException {
    SavedHistory saved = history.save();
    long since = Math.max(saved.since(), lastOmitted(saved, APPENDED_FACTOR * history.maxBytes()));
    List<Change> kept = new ArrayList<>();
    for (Change change : saved.changes()) {
      if (change.version() > since) {
        kept.add(change);
      } else {
        saved.evicted().add(change.key(), change.version());
      }
    }
    CRC32C checksum = new CRC32C();
    DataOutputStream out = new DataOutputStream(new CheckedOutputStream(to, checksum));
    out.writeInt(FORMAT);
    out.writeLong(epoch);
    out.writeLong(saved.start());
    out.writeLong(since);
    out.writeLong(saved.version());
    saved.evicted().writeTo(out);
    out.writeInt(kept.size());
    Set<Bytes> keys = new HashSet<>();
    for (Change change : kept) {
      writeChange(change, keys.add(change.key()), out);
    }
    out.writeInt((int) checksum.getValue());
  }

  /** Returns the version after which the values that were appended to fit into a limit. */
  private static long lastOmitted(SavedHistory saved, long maxBytes) {
    Set<Bytes> keys = new HashSet<>();
    long bytes = 0;
    for (int i = saved.changes().size() - 1; i >= 0; i--) {
      Change change = saved.changes().get(i);
      Value value = change.value();
      if (value != null && value.isAppended() && keys.add(change.key())) {
        bytes += value.length();
        if (bytes > maxBytes) {
          return change.version();
        }
      }
    }
    return 0;
  }

  private static void writeChange(Change change, boolean isFirstOfKey, DataOutputStream out)
      throws IOException {
    Value value = change.value();
    Value previous = change.previous();
    writeBytes(change.key().toByteString(), out);
    out.writeLong(change.version());
    out.writeBoolean(isFirstOfKey && previous != null);
    if (isFirstOfKey && previous != null) {
      out.writeLong(previous.version());
      writeBytes(previous.toByteString(), out);
    }
    if (value == null) {
      out.writeByte(change.isExpired() ? EXPIRED : DELETED);
    } else if (value.isAppended() && previous != null) {
      out.writeByte(APPENDED);
      writeBytes(value.tailFrom(previous.length()), out);
    } else {
      out.writeByte(PUT);
      writeBytes(value.toByteString(), out);
    }
  }

  private static void writeBytes(ByteString bytes, DataOutputStream out) throws IOException {
    out.writeInt(bytes.size());
    bytes.writeTo(out);
  }

  /**
   * Extends the history of a snapshot that has just been loaded.
   *
   * @return false if the saved history has another epoch, or does not include the snapshot
   * @throws IOException if the data is corrupt or has another format; the history is unchanged
   */
  public static boolean read(InputStream from, long epoch, ChangeHistory into) throws IOException {
    CRC32C checksum = new CRC32C();
    DataInputStream in = new DataInputStream(new CheckedInputStream(from, checksum));
    int format = in.readInt();
    if (format != FORMAT) {
      throw new IOException("its format is " + format + ", but this release reads " + FORMAT);
    }
    long savedEpoch = in.readLong();
    long start = in.readLong();
    long since = in.readLong();
    long version = in.readLong();
    EvictedPrefixes evicted = EvictedPrefixes.readFrom(in);
    List<Change> changes = new ArrayList<>();
    Map<Bytes, @Nullable Value> latest = new HashMap<>();
    for (int left = in.readInt(); left > 0; left--) {
      changes.add(readChange(in, latest));
    }
    if ((int) checksum.getValue() != in.readInt()) {
      throw new IOException("its checksum is wrong");
    }
    return savedEpoch == epoch
        && into.restore(new SavedHistory(start, since, version, evicted, changes));
  }

  /** Reads a change without its position and size, which the history assigns. */
  private static Change readChange(DataInputStream in, Map<Bytes, @Nullable Value> latest)
      throws IOException {
    Bytes key = readBytes(in);
    long version = in.readLong();
    Value previous = latest.get(key);
    if (in.readBoolean()) {
      long previousVersion = in.readLong();
      previous = Value.of(readBytes(in), previousVersion);
    }
    int kind = in.readByte();
    Value value = null;
    if (kind == PUT) {
      value = Value.of(readBytes(in), version);
    } else if (kind == APPENDED && previous != null) {
      value = previous.append(readBytes(in), version);
    }
    latest.put(key, value);
    return new Change(0, version, key, value, previous, kind == EXPIRED, 0, null);
  }

  private static Bytes readBytes(DataInputStream in) throws IOException {
    int length = in.readInt();
    if (length < 0 || length > Limits.MAX_VALUE_BYTES) {
      throw new IOException(
          "it has a length of " + length + ", the limit is " + Limits.MAX_VALUE_BYTES);
    }
    byte[] bytes = new byte[length];
    in.readFully(bytes);
    return Bytes.wrap(bytes);
  }
}
