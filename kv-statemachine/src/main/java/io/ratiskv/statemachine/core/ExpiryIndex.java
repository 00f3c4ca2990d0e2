package io.ratiskv.statemachine.core;

import java.util.NavigableSet;
import java.util.TreeSet;

/** An index of the keys that expire, for {@link Expiries}. Not thread-safe. */
interface ExpiryIndex {
  /** Adds a key's TTL or lease, which must not be in the index. */
  void add(Expiry expiry);

  /** Removes a key's TTL or lease, which must be in the index. */
  void remove(Expiry expiry);

  /** Returns the earliest TTL; {@link Expiries#NEVER} if no key has one. */
  Expiry first();

  /** The memory engine's index. It ignores leased keys, which their {@link Lease} lists. */
  final class InMemory implements ExpiryIndex {
    private final NavigableSet<Expiry> deadlines = new TreeSet<>();

    @Override
    public void add(Expiry expiry) {
      if (expiry.lease() == 0) {
        deadlines.add(expiry);
      }
    }

    @Override
    public void remove(Expiry expiry) {
      if (expiry.lease() == 0) {
        deadlines.remove(expiry);
      }
    }

    @Override
    public Expiry first() {
      return deadlines.isEmpty() ? Expiries.NEVER : deadlines.first();
    }
  }
}
