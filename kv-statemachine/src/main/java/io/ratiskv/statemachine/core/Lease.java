package io.ratiskv.statemachine.core;

import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * An open lease. A renewal creates a new object that shares the set of keys.
 *
 * @param id an unsigned number other than 0
 * @param principal the principal that opened the lease; empty if anonymous
 * @param deadlineMillis the cluster time at which the lease expires unless it is renewed
 * @param keys the keys that are deleted with the lease. Only the applying thread may use them
 */
record Lease(long id, String principal, long deadlineMillis, NavigableSet<Expiry> keys) {
  Lease(long id, String principal, long deadlineMillis) {
    this(id, principal, deadlineMillis, new TreeSet<>());
  }

  Lease until(long newDeadlineMillis) {
    return new Lease(id, principal, newDeadlineMillis, keys);
  }

  Expiry expiry() {
    return new Expiry(deadlineMillis, id, Bytes.EMPTY);
  }
}
