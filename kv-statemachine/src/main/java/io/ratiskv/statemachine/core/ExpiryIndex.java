package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/** An index of the keys that expire, for {@link Expiries}. Not thread-safe. */
public interface ExpiryIndex {
  /** Adds a key's TTL or lease, which must not be in the index. */
  void add(Expiry expiry);

  /** Removes a key's TTL or lease, which must be in the index. */
  void remove(Expiry expiry);

  /** Returns the earliest TTL; {@link Expiries#NEVER} if no key has one. */
  Expiry first();

  /** Returns the keys of a lease in ascending order, as a copy. */
  List<Bytes> keysOf(long lease);

  /** Returns the number of keys of a lease. */
  int countOf(long lease);

  /** The memory engine's index. */
  final class InMemory implements ExpiryIndex {
    private final NavigableSet<Expiry> deadlines = new TreeSet<>();

    /** The keys of each lease that has any. */
    private final Map<Long, NavigableSet<Bytes>> leased = new HashMap<>();

    @Override
    public void add(Expiry expiry) {
      if (expiry.lease() == 0) {
        deadlines.add(expiry);
      } else {
        leased.computeIfAbsent(expiry.lease(), id -> new TreeSet<>()).add(expiry.key());
      }
    }

    @Override
    public void remove(Expiry expiry) {
      if (expiry.lease() == 0) {
        deadlines.remove(expiry);
      } else if (of(expiry.lease()).remove(expiry.key()) && countOf(expiry.lease()) == 0) {
        leased.remove(expiry.lease());
      }
    }

    @Override
    public Expiry first() {
      return deadlines.isEmpty() ? Expiries.NEVER : deadlines.first();
    }

    @Override
    public List<Bytes> keysOf(long lease) {
      return List.copyOf(of(lease));
    }

    @Override
    public int countOf(long lease) {
      return of(lease).size();
    }

    private NavigableSet<Bytes> of(long lease) {
      return leased.getOrDefault(lease, Collections.emptyNavigableSet());
    }
  }
}
