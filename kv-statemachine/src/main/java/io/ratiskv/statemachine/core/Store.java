package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values, in memory, ordered by the keys' unsigned bytes.
 *
 * <p>One thread reads and writes. Any thread may ask for the counts, and read a frozen tree while
 * the store changes. Freezing copies nothing; a frozen tree only takes memory for what is written
 * while it is in use.
 */
final class Store {
  private final RadixTree values = new RadixTree();
  private final Expiries expiries = new Expiries();
  private final ChangeHistory history;

  /** What the transaction under way has changed; null if there is none. */
  private @Nullable List<Change> changes;

  /** Of keys and values. Written only by the writing thread, as are the next two. */
  private volatile long bytes;

  private volatile long keys;
  private volatile long replacedBytes;

  /** The part of {@link #dataBytes} of keys that expire. Used only by the writing thread. */
  private long expiringBytes;

  /** The part of {@link #expiringBytes} of keys with a lease. */
  private long leasedBytes;

  /**
   * A change of one key. Null stands for no value.
   *
   * @param version 0 if only the expiry changes, which the history doesn't show
   */
  private record Change(Bytes key, @Nullable Value now, @Nullable Value old, long version) {}

  /** Creates an empty store whose history begins after a version. */
  Store(long version) {
    this.history = new ChangeHistory(version);
  }

  @Nullable Value get(Bytes key) {
    return values.get(key);
  }

  void put(Bytes key, Value value) {
    record(key, value, replace(key, value), value.version());
  }

  /**
   * Appends, unless the value would exceed {@link Limits#MAX_VALUE_BYTES}.
   *
   * @return the new length of the value, or the length that it would have had
   */
  int append(Bytes key, Bytes tail, long version) {
    Value old = values.get(key);
    int length = (old == null ? 0 : old.length()) + tail.length();
    if (length <= Limits.MAX_VALUE_BYTES) {
      put(key, old == null ? Value.of(tail, version) : old.append(tail, version));
    }
    return length;
  }

  /**
   * Says when a key is deleted by itself; null: it isn't. The version stays.
   *
   * @return whether the key is there
   */
  boolean expire(Bytes key, @Nullable Expiry expiry) {
    Value old = values.get(key);
    if (old != null) {
      Value now = old.withExpiry(expiry);
      record(key, now, replace(key, now), 0);
    }
    return old != null;
  }

  /** Deletes a key; returns whether it was there. */
  boolean delete(Bytes key, long version) {
    Value old = replace(key, null);
    if (old != null) {
      record(key, null, old, version);
    }
    return old != null;
  }

  /** Removes a lease and deletes its keys; returns their number. */
  int end(Lease lease, long version) {
    List<Expiry> ofLease = List.copyOf(lease.keys());
    ofLease.forEach(each -> delete(each.key(), version));
    expiries.remove(lease);
    return ofLease.size();
  }

  /**
   * Deletes what is due, in the order of the deadlines, until {@link Limits#MAX_EXPIRED_KEYS} keys
   * are deleted. A lease is deleted whole, and counts as a key if it has none.
   *
   * @param leasesFirst whether all leases come before the keys
   * @return how many keys were deleted
   */
  int deleteExpired(long version, boolean leasesFirst) {
    int deleted = 0;
    int done = 0;
    while (done < Limits.MAX_EXPIRED_KEYS) {
      Expiry due = expiries.firstDue(leasesFirst);
      if (due == null) {
        break;
      }
      Lease lease = expiries.lease(due.lease());
      List<Expiry> ended = lease == null ? List.of(due) : List.copyOf(lease.keys());
      for (Expiry each : ended) {
        history.add(each.key(), null, replace(each.key(), null), version, true);
      }
      if (lease != null) {
        expiries.remove(lease);
      }
      deleted += ended.size();
      done += Math.max(1, ended.size());
    }
    return deleted;
  }

  /** Returns the root of the values. It is invalid once the store changes. */
  RadixNode root() {
    return values.root();
  }

  /** The first keys of a range, at most {@code limit}. */
  List<Bytes> keys(KeyRange range, int limit) {
    List<Bytes> found = new ArrayList<>();
    RadixWalk walk = values.walk(range, false);
    while (found.size() < limit && walk.next()) {
      found.add(walk.key());
    }
    return found;
  }

  /**
   * Replaces the value of a key, as it is in a snapshot: no history has the change, and no
   * transaction takes it back. Null stands for no value.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // one thread writes
  @Nullable Value replace(Bytes key, @Nullable Value now) {
    Value old = now == null ? values.remove(key) : values.put(key, now);
    if ((now == null) != (old == null)) {
      keys = keys + (now == null ? -1 : 1);
    }
    bytes = bytes + size(key, now) - size(key, old);
    if (old != null) {
      int unshared = now != null && now.isAppended() ? 0 : old.length();
      replacedBytes = replacedBytes + KvState.KEY_OVERHEAD_BYTES + key.length() + unshared;
    }
    expiries.changed(now, old);
    countExpiring(key, now, 1);
    countExpiring(key, old, -1);
    return old;
  }

  private void countExpiring(Bytes key, @Nullable Value value, int sign) {
    if (value != null && value.expires()) {
      long size = KvState.KEY_OVERHEAD_BYTES + size(key, value) + KvState.expiryBytes(key.length());
      expiringBytes += sign * size;
      leasedBytes += value.isLeased() ? sign * size : 0;
    }
  }

  private static int size(Bytes key, @Nullable Value value) {
    return value == null ? 0 : key.length() + value.length();
  }

  private void record(Bytes key, @Nullable Value now, @Nullable Value old, long version) {
    if (changes != null) {
      changes.add(new Change(key, now, old, version));
    } else if (version > 0) {
      history.add(key, now, old, version, false);
    }
  }

  /** Begins a transaction: its changes can be taken back. */
  void begin() {
    changes = new ArrayList<>();
  }

  /** Returns whether the open transaction has made few changes, and written only short values. */
  boolean changesAreWithin(int count, int valueBytes) {
    return changes != null
        && changes.size() <= count
        && changes.stream().allMatch(each -> each.now == null || each.now.length() <= valueBytes);
  }

  void commit() {
    List<Change> made = ended();
    made.forEach(each -> record(each.key(), each.now(), each.old(), each.version()));
  }

  /** Takes back all changes since {@link #begin}. */
  void rollBack() {
    List<Change> made = ended();
    for (int i = made.size() - 1; i >= 0; i--) {
      replace(made.get(i).key(), made.get(i).old());
    }
  }

  /** Ends the transaction; returns its changes. */
  private List<Change> ended() {
    List<Change> made = changes == null ? List.of() : changes;
    changes = null;
    return made;
  }

  /**
   * Returns the root of the present values, which never changes. Only the writing thread may ask.
   */
  RadixNode freeze() {
    return values.freeze();
  }

  Expiries expiries() {
    return expiries;
  }

  ChangeHistory history() {
    return history;
  }

  long keys() {
    return keys;
  }

  long bytes() {
    return bytes;
  }

  /** Returns the estimated heap usage of the keys, values and expiries, in bytes. */
  long dataBytes() {
    return bytes + KvState.KEY_OVERHEAD_BYTES * keys + expiries.bytes();
  }

  /** Returns the part of {@link #dataBytes} of keys that never expire. */
  long permanentBytes() {
    return dataBytes() - expiringBytes;
  }

  /** Returns the part of {@link #dataBytes} of keys with a lease. */
  long leasedBytes() {
    return leasedBytes;
  }

  long replacedBytes() {
    return replacedBytes;
  }
}
