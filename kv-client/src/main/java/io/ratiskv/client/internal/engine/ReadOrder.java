package io.ratiskv.client.internal.engine;

/**
 * Which unacknowledged writes a linearizable read must see. Each order includes the writes of the
 * preceding one. Reads of different orders share no request and no queue, so they do not wait for
 * each other.
 */
public enum ReadOrder {
  /** The client's writes whose callers have stopped waiting, as after a timeout or an interrupt. */
  AFTER_ABANDONED_WRITES,

  /**
   * Also the asynchronous writes, and thus all whose callers have continued. This is the default.
   * Any other write still blocks its thread, so it is concurrent with the read.
   */
  AFTER_CONTINUED_WRITES,

  /** Also those of other threads if they have reached the leader. Only read views use it. */
  AFTER_OWN_WRITES,

  /**
   * Also those of other clients if they have reached the leader. It suits a read on which a
   * contended write will depend.
   */
  AFTER_ALL_WRITES
}
