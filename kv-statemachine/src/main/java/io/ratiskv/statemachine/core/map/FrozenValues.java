package io.ratiskv.statemachine.core.map;

import org.jspecify.annotations.Nullable;

/** An immutable view of all keys and values. */
public interface FrozenValues {
  /**
   * Starts iterating over a range. With a disk engine, a walk must start before the next seal has
   * finished, or while another walk of this view is open; it then stays valid until it or the
   * database is closed, or it is {@linkplain KeyWalk#isRevoked revoked}.
   */
  KeyWalk walk(KeyRange range, boolean descending);

  /**
   * Returns the value of a key; null if there is none. With a disk engine this may block, and a
   * walk of this view must stay open until the value's bytes are read.
   */
  @Nullable Value get(Bytes key);
}
