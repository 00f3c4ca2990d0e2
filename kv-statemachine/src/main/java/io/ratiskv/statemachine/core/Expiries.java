package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.Value;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * The cluster time, the open leases, and an index of everything that expires. The {@link Store}
 * reports every change of a value, including rollbacks, so the index always matches the values.
 *
 * <p>One thread writes. Any thread may read the time and the counts.
 */
public final class Expiries {
  public static final Expiry NEVER = new Expiry(Long.MAX_VALUE, 0, Bytes.EMPTY);

  private final Map<Long, Lease> leases = new ConcurrentHashMap<>();
  private final Map<String, Integer> perPrincipal = new HashMap<>();
  private final NavigableSet<Expiry> ofLeases = new TreeSet<>();

  private final ExpiryIndex ofKeys;

  /** Written only by the writing thread, as are the next three fields. */
  private volatile ClusterTime time = ClusterTime.START;

  private volatile long nextMillis = Long.MAX_VALUE;
  private volatile long keys;
  private volatile long bytes;

  Expiries() {
    this(new ExpiryIndex.InMemory());
  }

  Expiries(ExpiryIndex ofKeys) {
    this.ofKeys = ofKeys;
  }

  /**
   * Restores the time, the leases and the counts, for an index that already has its keys.
   *
   * @param indexBytes the value of {@link #bytes}
   */
  void restore(SnapshotView view, long indexBytes) {
    time = view.time();
    keys = view.expiringKeys();
    bytes = indexBytes;
    view.leases().forEach(this::put);
    findNext();
  }

  ClusterTime time() {
    return time;
  }

  /** Sets the cluster time, which must not move backwards. */
  public void advance(ClusterTime to) {
    time = to;
  }

  /**
   * Returns the time at which a lease or a key expires next; {@link Long#MAX_VALUE} if none does.
   */
  long nextMillis() {
    return nextMillis;
  }

  private static Expiry first(NavigableSet<Expiry> of) {
    return of.isEmpty() ? NEVER : of.first();
  }

  /**
   * Returns the next expired key or lease to delete; null if there is none.
   *
   * @param leasesFirst whether expired leases precede all expired keys, because a client may be
   *     waiting for a lock that a lease holds
   */
  @Nullable Expiry firstDue(boolean leasesFirst) {
    if (nextMillis > time.millis()) {
      return null;
    }
    Expiry lease = first(ofLeases);
    Expiry key = ofKeys.first();
    boolean isLeaseFirst =
        leasesFirst ? lease.deadlineMillis() <= time.millis() : lease.compareTo(key) < 0;
    return isLeaseFirst ? lease : key;
  }

  /**
   * Returns the time at which a value is deleted: {@link Long#MAX_VALUE} if it never expires, 0 if
   * its lease has ended. Thread-safe.
   */
  long deadlineMillis(@Nullable Expiry ofValue) {
    if (ofValue == null) {
      return Long.MAX_VALUE;
    }
    Lease lease = leases.get(ofValue.lease());
    return lease == null ? ofValue.deadlineMillis() : lease.deadlineMillis();
  }

  /** Returns the open lease with this id; null if there is none. */
  @Nullable Lease lease(long id) {
    return leases.get(id);
  }

  /** Returns the keys that are deleted with a lease, in ascending order, as a copy. */
  List<Bytes> keysOf(Lease lease) {
    return ofKeys.keysOf(lease.id());
  }

  /** Returns the number of keys that are deleted with a lease. */
  int countOf(Lease lease) {
    return ofKeys.countOf(lease.id());
  }

  /** Adds a lease, or replaces it with its renewed copy. */
  public void put(Lease lease) {
    Lease old = leases.put(lease.id(), lease);
    if (old == null) {
      perPrincipal.merge(lease.principal(), 1, Integer::sum);
    } else {
      ofLeases.remove(old.expiry());
    }
    ofLeases.add(lease.expiry());
    findNext();
  }

  /** Removes a lease, which must have no keys left. */
  void remove(Lease lease) {
    leases.remove(lease.id());
    perPrincipal.computeIfPresent(lease.principal(), (p, count) -> count == 1 ? null : count - 1);
    ofLeases.remove(lease.expiry());
    findNext();
  }

  /** Updates the index after a key's value was replaced. Null stands for a missing key. */
  @SuppressWarnings({"NonAtomicVolatileUpdate", "ReferenceEquality"}) // Only one thread writes.
  void changed(@Nullable Value now, @Nullable Value old) {
    Expiry after = now == null ? null : now.expiry();
    Expiry before = old == null ? null : old.expiry();
    if (after == before) {
      return;
    }
    if (before != null) {
      ofKeys.remove(before);
      keys = keys - 1;
      bytes = bytes - KvState.expiryBytes(before.key().length());
    }
    if (after != null) {
      if (after.lease() != 0 && !leases.containsKey(after.lease())) {
        throw new IllegalStateException("bug: a key belongs to the closed lease " + after.lease());
      }
      ofKeys.add(after);
      keys = keys + 1;
      bytes = bytes + KvState.expiryBytes(after.key().length());
    }
    findNext();
  }

  private void findNext() {
    nextMillis = Math.min(first(ofLeases).deadlineMillis(), ofKeys.first().deadlineMillis());
  }

  /** Returns the open leases by id. */
  Map<Long, Lease> leases() {
    return leases;
  }

  int leasesOf(String principal) {
    return perPrincipal.getOrDefault(principal, 0);
  }

  /** Returns the number of keys that have a TTL or a lease. */
  long keys() {
    return keys;
  }

  /** Returns the estimated heap usage of the index entries of all expiring keys, in bytes. */
  long bytes() {
    return bytes;
  }
}
