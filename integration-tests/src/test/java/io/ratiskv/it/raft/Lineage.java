package io.ratiskv.it.raft;

import java.util.HashMap;
import java.util.Map;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * All entries that any server of a cluster has had. By the Log Matching Property they form a tree,
 * in which an entry stands for the whole log up to it. Not thread-safe.
 */
final class Lineage {
  /** The last entry of the snapshot with which a cluster starts. */
  static final TermIndex ROOT = TermIndex.valueOf(1, 0);

  /** The entry before the first one of each term. */
  private final Map<Long, TermIndex> origins = new HashMap<>();

  private final Map<TermIndex, Integer> hashes = new HashMap<>();

  /** Records an entry. Returns false if a server had it with another content or predecessor. */
  boolean add(TermIndex previous, TermIndex entry, int hash) {
    origins.putIfAbsent(entry.getTerm(), previous);
    return hashes.computeIfAbsent(entry, unknown -> hash) == hash && follows(entry, previous);
  }

  boolean isKnown(TermIndex entry) {
    return hashes.containsKey(entry);
  }

  boolean follows(TermIndex entry, TermIndex previous) {
    return entry.getIndex() == previous.getIndex() + 1 && contains(entry, previous);
  }

  /** Returns whether the log that ends with {@code last} has an entry. */
  boolean contains(TermIndex last, TermIndex entry) {
    return entry.getIndex() <= last.getIndex() && at(last, entry.getIndex()).equals(entry);
  }

  /** Returns the entry at an index of the log that ends with {@code last}. */
  TermIndex at(TermIndex last, long index) {
    long term = last.getTerm();
    for (TermIndex origin = origins.get(term);
        origin != null && index <= origin.getIndex();
        origin = origins.get(term)) {
      term = origin.getTerm();
    }
    return TermIndex.valueOf(term, index);
  }
}
