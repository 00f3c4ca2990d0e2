package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Operation;

/**
 * An operation, which writes a unique token unless it deletes or increments, and its outcome.
 *
 * <p>The key determines how it is checked; see {@link SimHistory}.
 */
final class SimWrite {
  /** What the client knows about the outcome. */
  enum Outcome {
    PENDING,
    /** The write took effect once. */
    ACKED,
    /** The write took effect once or never. */
    UNKNOWN,
    /** The write never takes effect. */
    NEVER
  }

  final int number;
  final int client;

  /** The ordinal of the session among its client's sessions. */
  final int session;

  final Operation operation;
  final String key;
  final String token;

  /**
   * The minimum length of the value when this write was first sent, according to earlier replies.
   */
  final int floor;

  private Outcome outcome = Outcome.PENDING;
  private long version;
  private int length;

  SimWrite(
      int number,
      int client,
      int session,
      Operation operation,
      String key,
      String token,
      int floor) {
    this.number = number;
    this.client = client;
    this.session = session;
    this.operation = operation;
    this.key = key;
    this.token = token;
    this.floor = floor;
  }

  void acked(long atVersion, int lengthAfter) {
    outcome = Outcome.ACKED;
    version = atVersion;
    length = lengthAfter;
  }

  void settled(Outcome as) {
    outcome = as;
  }

  Outcome outcome() {
    return outcome;
  }

  /** Returns the version from the reply. */
  long version() {
    return version;
  }

  /** Returns the value's length from the reply, or the new value of a counter. */
  int length() {
    return length;
  }

  @Override
  public String toString() {
    return operation.getKind()
        + " "
        + token.replaceAll("_+", "_")
        + (" to " + key + " by client " + client + ", " + outcome)
        + (outcome == Outcome.ACKED ? " at " + version + " with length " + length : "");
  }
}
