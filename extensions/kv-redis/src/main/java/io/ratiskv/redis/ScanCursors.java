package io.ratiskv.redis;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The last key of each recent SCAN page, by cursor. A cursor must be a number and cannot encode a
 * key, so the process remembers it. Thread-safe.
 */
final class ScanCursors {
  static final int MAX_CURSORS = 10_000;

  /** JavaScript clients cannot represent larger integers exactly. */
  private static final long MAX_CURSOR = 1L << 53;

  private final Map<String, byte[]> keys = new LinkedHashMap<>();
  private final long maxBytes;
  private long bytes;

  /** Creates an empty table whose keys may take {@code maxBytes} together. */
  ScanCursors(long maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Returns a new cursor for a key, and forgets the oldest cursors beyond the limits. */
  synchronized String add(byte[] key) {
    String cursor;
    do {
      cursor = Long.toString(ThreadLocalRandom.current().nextLong(1, MAX_CURSOR));
    } while (keys.putIfAbsent(cursor, key) != null);
    bytes += key.length;
    for (Iterator<byte[]> oldest = keys.values().iterator();
        keys.size() > MAX_CURSORS || bytes > maxBytes;
        oldest.remove()) {
      bytes -= oldest.next().length;
    }
    return cursor;
  }

  /** Returns the key of a cursor; null if it is unknown or was forgotten. */
  synchronized byte @Nullable [] get(String cursor) {
    return keys.get(cursor);
  }
}
