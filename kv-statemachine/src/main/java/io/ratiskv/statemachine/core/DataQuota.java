package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.map.Value;

/**
 * Enforces the data limit on what an operation has actually changed, before it is committed.
 *
 * <p>Beyond the limit there is a reserve, so that clients can still acquire locks and drain queues
 * in a full store. Only a small operation that adds a leased key may take space from it. Keys with
 * a TTL, such as the attempt counter that a job's claim writes, can hold half of it. Permanent keys
 * can hold none, so a key in the reserve cannot be made permanent either.
 */
final class DataQuota {
  /** An upper bound on the bytes that a single-key operation adds besides its value. */
  private static final long MAX_KEY_GROWTH_BYTES =
      KvState.KEY_OVERHEAD_BYTES
          + Limits.MAX_KEY_BYTES
          + KvState.expiryBytes(Limits.MAX_KEY_BYTES)
          + Value.MAX_NUMBER_LENGTH;

  private final Store store;
  private long limit = Long.MAX_VALUE;
  private long totalBefore;
  private long leasedBefore;
  private long permanentBefore;

  DataQuota(Store store) {
    this.store = store;
  }

  /** Sets the limit in bytes; 0 stands for none. */
  void setLimit(long bytes) {
    limit = bytes > 0 ? bytes : Long.MAX_VALUE;
  }

  long limit() {
    return limit;
  }

  /**
   * Returns whether an operation with a value of this length certainly stays within the limit,
   * unless it is a transaction.
   */
  boolean hasRoomFor(int valueBytes) {
    return store.dataBytes() + valueBytes + MAX_KEY_GROWTH_BYTES <= limit;
  }

  /** Records the sizes before an operation. */
  void begin() {
    totalBefore = store.dataBytes();
    leasedBefore = store.leasedBytes();
    permanentBefore = store.permanentBytes();
  }

  /** Returns whether the store may commit its changes since {@link #begin}. */
  boolean admits() {
    long total = store.dataBytes();
    if (total <= limit) {
      return true;
    }
    long reserve = Limits.reserveBytes(limit);
    if (total - limit > reserve) {
      // Data can exceed the reserve only after the limit was lowered.
      return total <= totalBefore;
    }
    long leased = store.leasedBytes();
    long unleased = total - leased;
    boolean addsPermanent = store.permanentBytes() > permanentBefore;
    if (addsPermanent && unleased > limit) {
      return false;
    }
    if (unleased > totalBefore - leasedBefore && unleased - limit > reserve / 2) {
      return false;
    }
    return total <= totalBefore
        || (leased > leasedBefore
            && !addsPermanent
            && store.changesAreWithin(Limits.MAX_RESERVE_CHANGES, Limits.MAX_RESERVE_VALUE_BYTES));
  }
}
