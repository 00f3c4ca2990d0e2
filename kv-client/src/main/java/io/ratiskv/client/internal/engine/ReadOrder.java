package io.ratiskv.client.internal.engine;

/**
 * Which of its client's unacknowledged writes a linearizable read must see. Each order includes the
 * writes of the preceding one, and none includes a renewal. Reads of different orders share no
 * request and no queue, so they do not wait for each other.
 */
public enum ReadOrder {
  /** The writes whose callers have stopped waiting, as after a timeout or an interrupt. */
  AFTER_ABANDONED_WRITES,

  /**
   * Also the asynchronous writes, and thus all whose callers have continued. This is the default.
   * Any other write still blocks its thread, so it is concurrent with the read.
   */
  AFTER_CONTINUED_WRITES,

  /** Also the blocking writes of other threads. */
  AFTER_ALL_WRITES
}
