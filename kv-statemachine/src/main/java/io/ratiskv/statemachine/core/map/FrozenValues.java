package io.ratiskv.statemachine.core.map;

/** An immutable view of all keys and values. */
public interface FrozenValues {
  /**
   * Starts iterating over a range. With a disk engine, a walk must start before the next seal has
   * finished, or while another walk of this view is open; it then stays valid until it or the
   * database is closed, or it is {@linkplain KeyWalk#isRevoked revoked}.
   */
  KeyWalk walk(KeyRange range, boolean descending);
}
