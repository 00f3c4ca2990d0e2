package io.ratiskv.cli.backup;

import io.ratiskv.cli.continuous.History;
import io.ratiskv.cli.continuous.PastChange;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Value;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Selects the changes of one author, and the expiry of each value among them. Without that expiry,
 * an undo would take a wrong TTL for another client's deletion. But if another client has set the
 * TTL or lease, the expiry is that client's deletion.
 *
 * <p>Needs about one bit for each version of the period, and holds those keys until they expire.
 * Not thread-safe.
 */
final class AuthorFilter implements History.ExpiryListener {
  private static final int BLOCK_VERSIONS = 1 << 14;

  private final String who;

  /** The versions that the author wrote, in blocks. */
  private final Map<Long, BitSet> written = new HashMap<>();

  /** The keys whose TTL or lease another client has set on a value of the author. */
  private final Set<Bytes> expiringByOthers = new HashSet<>();

  /** Creates a filter for a principal or a session number. */
  AuthorFilter(String who) {
    this.who = who;
  }

  /** Returns whether a change is selected. Must be called for the changes in their order. */
  boolean selects(PastChange change) {
    PastChange.Origin origin = change.origin();
    if (origin.isExpiry()) {
      Value expired = change.previous();
      return !expiringByOthers.remove(change.key()) && expired != null && wrote(expired.version());
    }
    Value value = change.value();
    if (value == null || !value.expires()) {
      expiringByOthers.remove(change.key());
    }
    if (!isAuthor(origin)) {
      return false;
    }
    written
        .computeIfAbsent(change.version() / BLOCK_VERSIONS, block -> new BitSet())
        .set((int) (change.version() % BLOCK_VERSIONS));
    return true;
  }

  @Override
  public void expirySet(Bytes key, long valueVersion, PastChange.Origin origin) {
    if (isAuthor(origin)) {
      expiringByOthers.remove(key);
    } else if (wrote(valueVersion)) {
      expiringByOthers.add(key);
    }
  }

  boolean isAuthor(PastChange.Origin origin) {
    return who.equals(origin.principal()) || who.equals(Long.toString(origin.session()));
  }

  private boolean wrote(long version) {
    BitSet block = written.get(version / BLOCK_VERSIONS);
    return block != null && block.get((int) (version % BLOCK_VERSIONS));
  }
}
