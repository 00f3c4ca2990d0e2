package io.ratiskv.protocol;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Selector;
import io.ratiskv.protocol.v1.Transaction;
import java.util.List;

/**
 * An upper bound on the work of an operation that depends on the stored data instead of the size of
 * the request. A step is one ordinary selector that examines as many keys as it may. Most
 * operations have no steps. Clients use the bound to fill batches, and the leader to fill entries.
 */
public final class WorkSteps {
  /**
   * The operations of a batch with at most this many steps cannot exhaust a budget that they share,
   * at any feature level.
   */
  public static final int PER_BATCH = Limits.MAX_BATCH_SELECTOR_KEYS / Limits.MAX_SELECTOR_KEYS;

  /** Comparing this many bytes with a pattern is one unit of {@link Limits#MAX_BATCH_WORK}. */
  public static final int PATTERN_BYTES_PER_UNIT = 32;

  /** The units of work that a step allows for each key. */
  private static final int UNITS_PER_KEY = 16;

  private static final int OF_LEASE = PER_BATCH * Limits.MAX_LEASE_KEYS / Limits.MAX_DELETED_KEYS;

  /** Suffixed operations count as work, because a short suffix can expand to a very long key. */
  private static final int SUFFIXED_PER_STEP = 128;

  private WorkSteps() {}

  /** Returns the steps of the operations of a batch. */
  public static int of(List<Operation> batch) {
    int steps = 0;
    for (Operation operation : batch) {
      steps += of(operation);
    }
    return steps;
  }

  /**
   * Returns the steps of an operation of a batch. A range deletion outside a transaction has none,
   * because it stops when the entry has deleted {@link Limits#MAX_DELETED_KEYS}.
   */
  public static int of(Operation operation) {
    if (operation.getKind() != Operation.Kind.TRANSACTION) {
      return operation.getKind() == Operation.Kind.CLOSE_LEASE ? OF_LEASE : 0;
    }
    Transaction parts = operation.getTransaction();
    int steps = Math.max(ofBranch(parts.getThenList()), ofBranch(parts.getOtherwiseList()));
    for (Condition condition : parts.getWhenList()) {
      steps += condition.getKind() == Condition.Kind.SELECTS_NONE ? of(condition.getSelector()) : 0;
      steps += condition.getKind() == Condition.Kind.RANGE_UNCHANGED ? 1 : 0;
    }
    return steps;
  }

  private static int ofBranch(List<Operation> branch) {
    int steps = 0;
    int suffixed = 0;
    for (Operation operation : branch) {
      suffixed += operation.getSuffix().isEmpty() ? 0 : 1;
      steps +=
          switch (operation.getKind()) {
            case SELECT -> of(operation.getSelector());
            case CLOSE_LEASE -> OF_LEASE;
            case DELETE_RANGE -> PER_BATCH;
            default -> 0;
          };
    }
    return steps + suffixed / SUFFIXED_PER_STEP;
  }

  /**
   * Returns the steps of a selector. Each examined key costs one unit, plus at most one per byte of
   * {@code unless_suffix}, plus the pattern comparison.
   */
  private static int of(Selector selector) {
    int more =
        selector.getUnlessSuffix().size() + selector.getPattern().size() / PATTERN_BYTES_PER_UNIT;
    return 1 + (1 + more) / UNITS_PER_KEY;
  }
}
