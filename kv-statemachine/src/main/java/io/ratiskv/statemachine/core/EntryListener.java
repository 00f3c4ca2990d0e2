package io.ratiskv.statemachine.core;

/**
 * Receives the replies to the commands of one entry, in order, while the entry is applied. Methods
 * are called on the applying thread, and must be quick and not throw. The state that they receive
 * includes all commands replied to so far.
 */
public interface EntryListener {
  /** Ignores the replies. Used for entries that another server submitted. */
  EntryListener NONE = new EntryListener() {};

  /** Called before the entry changes anything. */
  default void started(KvState state) {}

  /** Called after the entry's time has deleted the expired keys, if any; before its commands. */
  default void expired(KvState state) {}

  /**
   * Called after each command.
   *
   * @param position the command's position in the entry, from 0. A malformed entry gets a single
   *     refusal, at position 0
   */
  default void replied(KvState state, int position, Reply reply) {}
}
