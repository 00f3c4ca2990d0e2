package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.map.Bytes;
import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;

/**
 * Remembers, in constant space, the latest evicted change under each key prefix. A watch can then
 * resume although the {@link ChangeHistory} has evicted the changes of other prefixes. Prefixes are
 * hashed and cut at {@value #MAX_LENGTH} bytes, so the result may be too high, but never too low.
 * The table and its hash function are part of the {@link HistoryFormat}. Not thread-safe.
 */
final class EvictedPrefixes {
  private static final int MAX_LENGTH = 32;
  private static final int SLOT_BITS = 8;

  /** One table of versions per prefix length, so that diverse key endings fill only their own. */
  private final long[] versions = new long[MAX_LENGTH << SLOT_BITS];

  void add(Bytes key, long version) {
    byte[] bytes = key.array();
    int hash = 0;
    for (int i = 0; i < Math.min(bytes.length, MAX_LENGTH); i++) {
      hash = next(hash, bytes[i]);
      int slot = slot(i, hash);
      versions[slot] = Math.max(versions[slot], version);
    }
  }

  /** Returns a version that no evicted change under a prefix exceeds. */
  long latest(Bytes prefix) {
    byte[] bytes = prefix.array();
    long latest = Long.MAX_VALUE;
    int hash = 0;
    for (int i = 0; i < Math.min(bytes.length, MAX_LENGTH); i++) {
      hash = next(hash, bytes[i]);
      latest = Math.min(latest, versions[slot(i, hash)]);
    }
    return latest;
  }

  EvictedPrefixes copy() {
    EvictedPrefixes copy = new EvictedPrefixes();
    System.arraycopy(versions, 0, copy.versions, 0, versions.length);
    return copy;
  }

  void writeTo(DataOutput out) throws IOException {
    for (long version : versions) {
      out.writeLong(version);
    }
  }

  static EvictedPrefixes readFrom(DataInput in) throws IOException {
    EvictedPrefixes read = new EvictedPrefixes();
    for (int i = 0; i < read.versions.length; i++) {
      read.versions[i] = in.readLong();
    }
    return read;
  }

  private static int next(int hash, byte added) {
    return (hash + added + 1) * 0x9e3779b1;
  }

  private static int slot(int index, int hash) {
    return (index << SLOT_BITS) | (hash >>> (Integer.SIZE - SLOT_BITS));
  }
}
