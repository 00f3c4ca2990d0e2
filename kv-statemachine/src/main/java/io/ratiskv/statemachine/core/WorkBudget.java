package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.map.Bytes;
import io.ratiskv.statemachine.core.map.KeySelection;

/**
 * Counts the work that depends on the stored data: selectors, range conditions, range deletions and
 * closing leases. Work counts even if its operation is then rejected or rolled back.
 *
 * <p>From feature level 5 on, each operation has its own limits on keys, and batches and entries
 * have limits on work. At lower levels, the operations of a batch share the limits on keys.
 */
final class WorkBudget {
  /** The units of work for deleting a key, including a possible rollback. */
  private static final int DELETION_UNITS = 16;

  private static final int KEY_BYTES_PER_UNIT = 16;

  private boolean isEnforced;
  private long maxEntryWork;
  private long entryWork;
  private long batchWork;

  /** The keys deleted by this entry's range deletions outside transactions. */
  private int deletedStepwise;

  /** The keys deleted by range deletions in transactions, and by closing leases. */
  private int deletedAtomically;

  private int examined;

  /** Starts an entry with the work limit that it carries; 0 stands for the default. */
  void beginEntry(int featureLevel, int maxWork) {
    maxEntryWork = maxWork > 0 ? maxWork : Limits.MAX_ENTRY_WORK;
    isEnforced = featureLevel >= ReplayRules.ENFORCED_LIMITS;
    entryWork = 0;
    deletedStepwise = 0;
  }

  void beginBatch() {
    batchWork = 0;
    deletedAtomically = 0;
    examined = 0;
  }

  void beginOperation() {
    if (isEnforced) {
      deletedAtomically = 0;
      examined = 0;
    }
  }

  boolean isEntrySpent() {
    return isEnforced && entryWork > maxEntryWork;
  }

  boolean isBatchSpent() {
    return isEnforced && batchWork > Limits.MAX_BATCH_WORK;
  }

  long entryWork() {
    return entryWork;
  }

  long maxEntryWork() {
    return maxEntryWork;
  }

  long batchWork() {
    return batchWork;
  }

  /** Returns how many keys a range deletion outside a transaction may delete. */
  int mayDeleteStepwise() {
    return Limits.MAX_DELETED_KEYS - deletedStepwise;
  }

  void deletedStepwise(int keys) {
    deletedStepwise += keys;
  }

  /** Returns how many keys the next all-or-nothing deletion may delete. */
  int mayDeleteAtomically() {
    return Limits.MAX_DELETED_KEYS - deletedAtomically;
  }

  void deletedAtomically(int keys) {
    deletedAtomically += keys;
  }

  /** Counts a key that was listed for an all-or-nothing deletion. */
  void listed(Bytes key) {
    spend(DELETION_UNITS + key.length() / KEY_BYTES_PER_UNIT);
  }

  /** Returns how many keys the next selector may examine. */
  int mayExamine() {
    return Math.min(Limits.MAX_BATCH_SELECTOR_KEYS - examined, Limits.MAX_SELECTOR_KEYS);
  }

  void selected(KeySelection selection) {
    examined += Math.min(mayExamine(), selection.examined());
    spend(selection.work());
  }

  void spend(long units) {
    batchWork += units;
    entryWork += units;
  }
}
