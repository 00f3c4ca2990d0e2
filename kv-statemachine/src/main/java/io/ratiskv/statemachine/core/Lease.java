package io.ratiskv.statemachine.core;

import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.Expiry;

/**
 * An open lease. A renewal creates a new object. The {@link ExpiryIndex} lists its keys.
 *
 * @param id an unsigned number other than 0
 * @param principal the principal that opened the lease; empty if anonymous
 * @param deadlineMillis the cluster time at which the lease expires unless it is renewed
 */
public record Lease(long id, String principal, long deadlineMillis) {
  Lease until(long newDeadlineMillis) {
    return new Lease(id, principal, newDeadlineMillis);
  }

  Expiry expiry() {
    return new Expiry(deadlineMillis, id, Bytes.EMPTY);
  }
}
