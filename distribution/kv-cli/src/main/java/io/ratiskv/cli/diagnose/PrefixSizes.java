package io.ratiskv.cli.diagnose;

import io.ratiskv.protocol.KeyPrefixes;
import io.ratiskv.protocol.v1.Entry;
import io.ratiskv.statemachine.core.KvState;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Adds up the keys of a scan by sub-prefix. The keys of a sub-prefix arrive together, so only the
 * largest rows need memory. A key with too few parts is a row of its own.
 */
final class PrefixSizes {
  /**
   * The sums of one sub-prefix.
   *
   * @param bytes the size of the keys and values
   * @param dataBytes what {@code max-data} counts for them
   */
  record Row(ByteString prefix, long keys, long bytes, long dataBytes) {}

  private static final Comparator<Row> LARGEST_FIRST =
      Comparator.comparingLong(Row::dataBytes)
          .reversed()
          .thenComparing(Row::prefix, ByteString.unsignedLexicographicalComparator());

  private final int start;
  private final int depth;
  private final int limit;
  private final PriorityQueue<Row> smallestFirst = new PriorityQueue<>(LARGEST_FIRST.reversed());

  /** The row that is being added up. */
  private ByteString prefix = ByteString.EMPTY;

  private long prefixKeys;
  private long prefixBytes;
  private long prefixDataBytes;

  private long rows;
  private long keys;
  private long bytes;
  private long dataBytes;

  /** Creates empty sums for keys whose first {@code start} bytes are equal. */
  PrefixSizes(int start, int depth, int limit) {
    this.start = start;
    this.depth = depth;
    this.limit = limit;
  }

  void add(Entry entry) {
    ByteString key = entry.getKey();
    ByteString own = prefixOf(key);
    if (!own.equals(prefix)) {
      endRow();
      prefix = own;
    }
    prefixKeys++;
    // An entry has either its value or the length of it.
    int size = key.size() + entry.getValueSize();
    prefixBytes += size;
    prefixDataBytes += size + KvState.KEY_OVERHEAD_BYTES;
    if (entry.getExpiresAfterMillis() != 0) {
      prefixDataBytes += KvState.expiryBytes(key.size());
    }
  }

  private ByteString prefixOf(ByteString key) {
    int end = start;
    for (int i = 0; i < depth; i++) {
      int next = KeyPrefixes.endOfPart(key, end);
      if (next < 0) {
        return key;
      }
      end = next;
    }
    return key.substring(0, end);
  }

  private void endRow() {
    if (prefixKeys == 0) {
      return;
    }
    rows++;
    keys += prefixKeys;
    bytes += prefixBytes;
    dataBytes += prefixDataBytes;
    if (smallestFirst.size() < limit || prefixDataBytes > smallestFirst.element().dataBytes()) {
      smallestFirst.add(new Row(prefix, prefixKeys, prefixBytes, prefixDataBytes));
      if (smallestFirst.size() > limit) {
        smallestFirst.remove();
      }
    }
    prefixKeys = 0;
    prefixBytes = 0;
    prefixDataBytes = 0;
  }

  /** Returns the largest rows. Call it after the last key, and before the other getters. */
  List<Row> finish() {
    endRow();
    return smallestFirst.stream().sorted(LARGEST_FIRST).toList();
  }

  long rows() {
    return rows;
  }

  long keys() {
    return keys;
  }

  long bytes() {
    return bytes;
  }

  long dataBytes() {
    return dataBytes;
  }
}
