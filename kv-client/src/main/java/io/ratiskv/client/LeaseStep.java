package io.ratiskv.client;

import io.ratiskv.client.internal.engine.PendingWrite;

/**
 * An operation of a transaction that opens or closes a lease. It reports the outcome to the lease.
 *
 * @param opens true if the operation opens the lease, false if it closes it
 * @param ifApplied whether the operation is in the branch that runs if the conditions hold
 * @param position its index in that branch
 */
record LeaseStep(KeptLease lease, boolean opens, boolean ifApplied, int position) {
  void submitting(PendingWrite call) {
    if (opens) {
      lease.openingBy(call);
    }
  }

  /**
   * Updates the lease from the transaction's result.
   *
   * @param executed the number of operations of the branch that were executed
   */
  void onResponse(PendingWrite call, boolean applied, int executed) {
    boolean wasExecuted = applied == ifApplied && position < executed;
    if (opens && wasExecuted) {
      lease.opened(call.sentNanos());
    } else if (opens) {
      lease.notOpenedBy(call);
    } else if (wasExecuted) {
      lease.closedByTransaction();
    }
  }
}
