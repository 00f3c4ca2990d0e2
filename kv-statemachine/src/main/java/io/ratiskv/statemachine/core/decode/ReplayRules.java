package io.ratiskv.statemachine.core.decode;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.Operation;

/**
 * The feature level from which each rule of the state machine applies. Every new entry has at least
 * the level {@link FeatureLevel#PREVIOUS}, so most of these matter only for the logs and snapshots
 * that earlier releases stored. Such an entry must have the same effect and the same replies as
 * when it was written, including its refusals. Never change a value here.
 */
public final class ReplayRules {
  /** The initial level. */
  public static final int BASIC = 1;

  /** Leases, and keys that expire. */
  public static final int EXPIRY = 2;

  /** Sessions remember the outcome of writes whose replies were discarded. */
  public static final int PAST_WRITES = 2;

  /** The leader may reject individual operations of a batch for reasons other than access rules. */
  public static final int REFUSALS = 2;

  /** Conditions that compare a value as an integer. */
  public static final int NUMBER_CONDITIONS = 3;

  /** Expired leases are removed before expired keys, because a client may be waiting for a lock. */
  public static final int LEASES_FIRST = 3;

  /** Selectors, and opening and closing a lease in a transaction. */
  public static final int SELECTORS = 4;

  /** A put that keeps the key's deadline or lease. */
  public static final int KEEP_EXPIRY = 5;

  /** Replicas enforce the data limit and the work limits while they apply an entry. */
  public static final int ENFORCED_LIMITS = 5;

  /** The condition that a key has no lease. */
  public static final int LEASE_CONDITION = 5;

  /** The condition that a range has not changed. */
  public static final int RANGE_CONDITION = 6;

  /** Each entry carries the limits on sessions, which follow the leader's settings. */
  public static final int SESSION_LIMITS = 7;

  /** Transactions with more than {@link Limits#MAX_SMALL_TRANSACTION_PARTS} parts. */
  public static final int LARGE_TRANSACTIONS = 8;

  /** A put under the next position of a counter. */
  public static final int POSITIONS = 9;

  private ReplayRules() {}

  /** Returns the level that an operation needs as part of a transaction. */
  static int inTransaction(Operation.Kind kind) {
    return kind == Operation.Kind.OPEN_LEASE || kind == Operation.Kind.CLOSE_LEASE
        ? SELECTORS
        : of(kind);
  }

  static int of(Condition.Kind kind) {
    return switch (kind) {
      case RANGE_UNCHANGED -> RANGE_CONDITION;
      case NOT_LEASED -> LEASE_CONDITION;
      case SELECTS_NONE -> SELECTORS;
      case AT_LEAST, AT_MOST -> NUMBER_CONDITIONS;
      case VERSION_IS, VERSION_IS_NOT, VALUE_IS, LENGTH_IS, KIND_UNSPECIFIED, UNRECOGNIZED -> BASIC;
    };
  }

  static int of(Operation.Kind kind) {
    return switch (kind) {
      case PUT_NEXT -> POSITIONS;
      case PUT_KEEPING_EXPIRY -> KEEP_EXPIRY;
      case SELECT -> SELECTORS;
      case EXPIRE, OPEN_LEASE, RENEW_LEASE, CLOSE_LEASE -> EXPIRY;
      case PUT,
          APPEND,
          DELETE,
          DELETE_RANGE,
          INCREMENT,
          TRANSACTION,
          GET,
          KIND_UNSPECIFIED,
          UNRECOGNIZED ->
          BASIC;
    };
  }
}
