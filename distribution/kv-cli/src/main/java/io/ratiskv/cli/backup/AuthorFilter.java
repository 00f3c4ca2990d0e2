package io.ratiskv.cli.backup;

import io.ratiskv.cli.continuous.PastChange;
import io.ratiskv.statemachine.core.map.Value;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;

/**
 * Selects the changes of one author, and the expiry of each value among them. Without that expiry,
 * an undo would take a wrong TTL for another client's deletion. Needs about one bit for each
 * version of the period. Not thread-safe.
 */
final class AuthorFilter {
  private static final int BLOCK_VERSIONS = 1 << 14;

  private final String who;

  /** The versions that the author wrote, in blocks. */
  private final Map<Long, BitSet> written = new HashMap<>();

  /** Creates a filter for a principal or a session number. */
  AuthorFilter(String who) {
    this.who = who;
  }

  /** Returns whether a change is selected. Must be called for the changes in their order. */
  boolean selects(PastChange change) {
    PastChange.Origin origin = change.origin();
    if (origin.isExpiry()) {
      Value expired = change.previous();
      return expired != null && wrote(expired.version());
    }
    if (!who.equals(origin.principal()) && !who.equals(Long.toString(origin.session()))) {
      return false;
    }
    written
        .computeIfAbsent(change.version() / BLOCK_VERSIONS, block -> new BitSet())
        .set((int) (change.version() % BLOCK_VERSIONS));
    return true;
  }

  private boolean wrote(long version) {
    BitSet block = written.get(version / BLOCK_VERSIONS);
    return block != null && block.get((int) (version % BLOCK_VERSIONS));
  }
}
