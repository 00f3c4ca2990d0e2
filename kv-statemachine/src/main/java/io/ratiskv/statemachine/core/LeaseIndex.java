package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.map.Bytes;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A read-only view of the open leases and their keys, which follows later entries. */
public final class LeaseIndex {
  private final Expiries expiries;

  LeaseIndex(Expiries expiries) {
    this.expiries = expiries;
  }

  /** Returns the open lease with this id; null if there is none. Thread-safe. */
  public @Nullable Lease get(long id) {
    return expiries.lease(id);
  }

  /** Returns a copy of the ids of the open leases. Thread-safe. */
  public List<Long> ids() {
    return List.copyOf(expiries.leases().keySet());
  }

  /** Returns a lease's keys. No entry may be applied meanwhile, and it may wait for the disk. */
  public List<Bytes> keysOf(Lease lease) {
    return expiries.keysOf(lease);
  }
}
