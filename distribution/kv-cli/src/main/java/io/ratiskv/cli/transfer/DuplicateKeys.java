package io.ratiskv.cli.transfer;

import java.util.Arrays;
import org.apache.ratis.thirdparty.com.google.common.hash.Hashing;

/**
 * Warns about duplicate keys. Remembers up to a million keys as 64-bit hashes, in at most 16 MiB. A
 * sorted file is checked completely at any size. Not thread-safe.
 */
final class DuplicateKeys {
  private static final int MAX_KEYS = 1_000_000;

  private final Warnings warnings;

  /** An open-addressing table that is at most half full; 0 marks a free slot. */
  private long[] hashes = new long[1 << 10];

  private int size;
  private boolean hasForgotten;
  private byte[] highest = {};

  DuplicateKeys(Warnings warnings) {
    this.warnings = warnings;
  }

  void check(Row row) {
    int order = Arrays.compareUnsigned(row.key(), highest);
    if (order > 0) {
      highest = row.key();
    }
    long hash = Hashing.murmur3_128().hashBytes(row.key()).asLong() | Long.MIN_VALUE;
    if (order == 0 || hashes[slot(hash)] == hash) {
      warnings.count(row, "occurred before in the file; the last row wins");
    } else if (size < MAX_KEYS) {
      remember(hash);
    } else {
      if (order < 0 && hasForgotten) {
        warnings.note(
            row.line(),
            "the file is not sorted, so only duplicates of its first million keys are reported");
      }
      hasForgotten = true;
    }
  }

  /** Returns the slot that has the hash, or else the free slot for it. */
  private int slot(long hash) {
    int mask = hashes.length - 1;
    int slot = (int) hash & mask;
    while (hashes[slot] != 0 && hashes[slot] != hash) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private void remember(long hash) {
    hashes[slot(hash)] = hash;
    if (++size > hashes.length / 2) {
      long[] old = hashes;
      hashes = new long[2 * old.length];
      for (long each : old) {
        if (each != 0) {
          hashes[slot(each)] = each;
        }
      }
    }
  }
}
