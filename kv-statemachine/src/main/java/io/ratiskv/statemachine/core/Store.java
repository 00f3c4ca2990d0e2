package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;
import io.ratiskv.statemachine.core.map.FrozenValues;
import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.map.KeyWalk;
import io.ratiskv.statemachine.core.map.RadixTree;
import io.ratiskv.statemachine.core.map.Value;
import io.ratiskv.statemachine.core.map.Values;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys and values, ordered by the keys' unsigned bytes.
 *
 * <p>One thread reads and writes. Any thread may read the counts, and read a frozen tree while the
 * store changes. Freezing copies nothing; a frozen tree only takes memory for what is written while
 * it is in use.
 */
public final class Store {
  private final Values values;
  private final Expiries expiries;
  private final ChangeHistory history;
  private final RetainedValues retained = new RetainedValues(this);

  private BiConsumer<Bytes, Value> expiryListener = (key, value) -> {};

  /** The undo log of the open transaction; null if there is none. */
  private @Nullable List<Change> changes;

  /**
   * The total size of the keys and values. Written only by the writing thread, as are the next two
   * fields.
   */
  private volatile long bytes;

  private volatile long keys;
  private volatile long replacedBytes;

  /** The part of {@link #dataBytes} used by expiring keys. Used only by the writing thread. */
  private long expiringBytes;

  /** The part of {@link #expiringBytes} used by leased keys. */
  private long leasedBytes;

  /**
   * A change of one key. Null stands for no value.
   *
   * @param version 0 if only the expiry changes, which is not added to the history
   */
  private record Change(Bytes key, @Nullable Value now, @Nullable Value old, long version) {}

  /**
   * The parts of {@link #dataBytes} that belong to expiring keys.
   *
   * @param index the bytes of their index entries
   * @param expiring all their bytes
   * @param leased all bytes of those with a lease
   */
  public record ExpiringSizes(long index, long expiring, long leased) {
    /** Returns the sizes with one more expiring key. */
    public ExpiringSizes plus(Bytes key, Value value) {
      long size = expiringSize(key, value);
      return new ExpiringSizes(
          index + KvState.expiryBytes(key.length()),
          expiring + size,
          leased + (value.isLeased() ? size : 0));
    }
  }

  /** Creates an empty store in memory whose history starts after a version. */
  public Store(long version) {
    this(version, new RadixTree(), new ExpiryIndex.InMemory());
  }

  /** Creates a store. If {@code values} is not empty, the caller must call {@link #restore}. */
  public Store(long version, Values values, ExpiryIndex index) {
    this.values = values;
    this.expiries = new Expiries(index);
    this.history = new ChangeHistory(version);
  }

  /** Restores the counts, the time and the leases of the snapshot that the values hold. */
  public void restore(SnapshotView view, ExpiringSizes sizes) {
    keys = view.summary().keys();
    bytes = view.summary().bytes();
    expiringBytes = sizes.expiring();
    leasedBytes = sizes.leased();
    expiries.restore(view, sizes.index());
  }

  public ExpiringSizes expiringSizes() {
    return new ExpiringSizes(expiries.bytes(), expiringBytes, leasedBytes);
  }

  @Nullable Value get(Bytes key) {
    return values.get(key);
  }

  public void put(Bytes key, Value value) {
    record(key, value, replace(key, value), value.version());
  }

  /**
   * Appends, unless the value would exceed {@link Limits#MAX_VALUE_BYTES}.
   *
   * @return the new length of the value, or the length that it would have had
   */
  public int append(Bytes key, Bytes tail, long version) {
    Value old = values.get(key);
    int length = (old == null ? 0 : old.length()) + tail.length();
    if (length <= Limits.MAX_VALUE_BYTES) {
      put(key, old == null ? Value.of(tail, version) : old.append(tail, version));
    }
    return length;
  }

  /**
   * Sets a key's expiry, or removes it if {@code expiry} is null. The version is unchanged.
   *
   * @return whether the key exists
   */
  public boolean expire(Bytes key, @Nullable Expiry expiry) {
    Value old = values.get(key);
    if (old != null) {
      Value now = old.withExpiry(expiry);
      record(key, now, replace(key, now), 0);
    }
    return old != null;
  }

  void onExpirySet(BiConsumer<Bytes, Value> listener) {
    expiryListener = listener;
  }

  /** Deletes a key; returns whether it existed. */
  boolean delete(Bytes key, long version) {
    Value old = replace(key, null);
    if (old != null) {
      record(key, null, old, version);
    }
    return old != null;
  }

  /** Removes a lease and deletes its keys; returns their number. */
  int end(Lease lease, long version) {
    int deleted = deleteKeysOf(lease, version);
    expiries.remove(lease);
    return deleted;
  }

  /** Deletes the keys of a lease, which stays open; returns their number. */
  int deleteKeysOf(Lease lease, long version) {
    List<Bytes> ofLease = expiries.keysOf(lease);
    ofLease.forEach(key -> delete(key, version));
    return ofLease.size();
  }

  /**
   * Deletes expired keys and leases in deadline order, until {@link Limits#MAX_EXPIRED_KEYS} keys
   * are deleted. A lease is always deleted with all its keys, and counts as one key if it has none.
   *
   * @param leasesFirst whether expired leases precede all expired keys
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
      List<Bytes> ended = lease == null ? List.of(due.key()) : expiries.keysOf(lease);
      for (Bytes key : ended) {
        Value old = replace(key, null);
        countRetained(key, null, old);
        history.add(key, null, old, version, true);
      }
      if (lease != null) {
        expiries.remove(lease);
      }
      deleted += ended.size();
      done += Math.max(1, ended.size());
    }
    return deleted;
  }

  /** Returns the map of keys and values, for reading only. */
  Values values() {
    return values;
  }

  /** Returns the first keys of a range, at most {@code limit}. */
  List<Bytes> keys(KeyRange range, int limit) {
    List<Bytes> found = new ArrayList<>();
    try (KeyWalk walk = values.walk(range)) {
      while (found.size() < limit && walk.next()) {
        found.add(walk.key());
      }
    }
    return found;
  }

  /**
   * Sets a key's value, or removes the key if {@code now} is null, and returns the old value.
   * Bypasses the history and the undo log, as is needed for loading a snapshot.
   */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only one thread writes.
  public @Nullable Value replace(Bytes key, @Nullable Value now) {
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
      long size = expiringSize(key, value);
      expiringBytes += sign * size;
      leasedBytes += value.isLeased() ? sign * size : 0;
    }
  }

  private static long expiringSize(Bytes key, Value value) {
    return KvState.KEY_OVERHEAD_BYTES + size(key, value) + KvState.expiryBytes(key.length());
  }

  private static int size(Bytes key, @Nullable Value value) {
    return value == null ? 0 : key.length() + value.length();
  }

  private void record(Bytes key, @Nullable Value now, @Nullable Value old, long version) {
    if (changes != null) {
      changes.add(new Change(key, now, old, version));
      return;
    }
    countRetained(key, now, old);
    if (version > 0) {
      history.add(key, now, old, version, false);
    } else if (now != null && old != null && !Objects.equals(now.expiry(), old.expiry())) {
      expiryListener.accept(key, now);
    }
  }

  private void countRetained(Bytes key, @Nullable Value now, @Nullable Value old) {
    if (old != null) {
      // A new expiry keeps the version, so the bytes count when that version is replaced.
      int bytes = now != null && now.version() == old.version() ? 0 : old.length();
      retained.replaced(old.version(), KvState.KEY_OVERHEAD_BYTES + key.length() + bytes);
    }
  }

  /** Starts a transaction, whose changes can be rolled back. */
  void begin() {
    changes = new ArrayList<>();
  }

  /**
   * Returns whether the open transaction has made at most {@code count} changes, and written no
   * value longer than {@code valueBytes}.
   */
  boolean changesAreWithin(int count, int valueBytes) {
    return changes != null
        && changes.size() <= count
        && changes.stream().allMatch(each -> each.now == null || each.now.length() <= valueBytes);
  }

  void commit() {
    List<Change> made = endTransaction();
    made.forEach(each -> record(each.key(), each.now(), each.old(), each.version()));
  }

  /** Reverts all changes since {@link #begin}. */
  void rollBack() {
    List<Change> made = endTransaction();
    for (int i = made.size() - 1; i >= 0; i--) {
      replace(made.get(i).key(), made.get(i).old());
    }
  }

  /** Ends the transaction; returns its changes. */
  private List<Change> endTransaction() {
    List<Change> made = changes == null ? List.of() : changes;
    changes = null;
    return made;
  }

  /** Returns an immutable view of the current values. Only the writing thread may call this. */
  FrozenValues freeze() {
    return values.freeze();
  }

  public Expiries expiries() {
    return expiries;
  }

  public ChangeHistory history() {
    return history;
  }

  RetainedValues retained() {
    return retained;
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

  /** Returns the part of {@link #dataBytes} used by keys that never expire. */
  long permanentBytes() {
    return dataBytes() - expiringBytes;
  }

  /** Returns the part of {@link #dataBytes} used by leased keys. */
  long leasedBytes() {
    return leasedBytes;
  }

  /** Returns the total size of the keys and values that were overwritten or deleted. */
  public long overwrittenBytes() {
    return replacedBytes;
  }

  long replacedBytes() {
    return replacedBytes + values.evictedBytes();
  }
}
