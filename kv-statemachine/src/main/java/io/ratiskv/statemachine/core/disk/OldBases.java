package io.ratiskv.statemachine.core.disk;

import java.util.ArrayList;
import java.util.List;

/**
 * The bases that seals have replaced, and that scans, reads or exports still use. Each keeps data
 * on disk that was overwritten or deleted since. This is the one bound on that space. Not
 * thread-safe.
 */
final class OldBases {
  /** Oldest first. */
  private final List<RevocableBase> bases = new ArrayList<>();

  /** Adds a base that is newer than all others, and takes over the caller's reference to it. */
  void add(RevocableBase base) {
    base.release();
    bases.add(base);
    bases.removeIf(RevocableBase::isRevoked);
  }

  /** Returns the size of the data in the largest base, in bytes; 0 if there is none. */
  long maxDataBytes() {
    bases.removeIf(RevocableBase::isRevoked);
    return bases.stream().mapToLong(RevocableBase::dataBytes).max().orElse(0);
  }

  /**
   * Returns an upper bound on the bytes that only these bases keep. A base keeps what was replaced
   * between it and the next one, but no more than all its data.
   *
   * @param next the oldest base that is kept anyway
   */
  long pinnedBytes(RevocableBase next) {
    bases.removeIf(RevocableBase::isRevoked);
    long bytes = 0;
    for (int i = 0; i < bases.size(); i++) {
      RevocableBase base = bases.get(i);
      RevocableBase after = i + 1 < bases.size() ? bases.get(i + 1) : next;
      bytes += Math.min(base.dataBytes(), after.replacedBytes() - base.replacedBytes());
    }
    return bytes;
  }

  /**
   * Revokes bases until {@link #pinnedBytes} is within a limit. The oldest goes first, unless it is
   * being exported: a follower may depend on that. Of exports, the oldest is nearest to its end.
   */
  void limit(long maxBytes, RevocableBase next) {
    while (pinnedBytes(next) > maxBytes) {
      bases.stream()
          .filter(base -> !base.isExported())
          .findFirst()
          .orElse(bases.getLast())
          .revoke();
    }
  }
}
