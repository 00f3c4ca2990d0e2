package io.ratiskv.ratis;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A starting server's assumption that its whole cluster has new addresses. Another spelling looks
 * the same if DNS is down or the setting is outdated, so the calls of the peers decide.
 *
 * <p>A call at the stored peer address refutes the move, because a copy's stored address leads to
 * its original. A call at the new address confirms it permanently, if both addresses resolved at
 * the start. Otherwise a stray call of an original would send its copy back to it.
 *
 * <p>Thread-safe.
 */
final class AssumedMove {
  private static final Logger LOG = LoggerFactory.getLogger(AssumedMove.class);

  private final Peer former;
  private final Peer self;
  private final boolean isResolved;

  private volatile State state;

  private enum State {
    ASSUMED,
    REFUTED,
    CONFIRMED
  }

  /** Compares this server's stored addresses with its configured ones, which can block. */
  AssumedMove(Peer former, Peer self, AddressLookups names) {
    this.former = former;
    this.self = self;
    this.isResolved = names.bothResolve(former.raft(), self.raft());
    boolean hasOwnClientHost =
        !host(former.client()).equals(host(former.raft()))
            && names.bothResolve(former.client(), self.client());
    // A peer's call says nothing about a client address that has changed independently.
    boolean isShownByClientAddress =
        !names.isSame(former.client(), self.client())
            && (names.isSame(former.raft(), self.raft()) || hasOwnClientHost);
    this.state = isShownByClientAddress ? State.CONFIRMED : State.ASSUMED;
  }

  private static String host(String address) {
    return address.substring(0, Math.max(address.lastIndexOf(':'), 0));
  }

  boolean holds() {
    return state != State.REFUTED;
  }

  /** Returns whether this server's old and new peer addresses both resolved at its start. */
  boolean isResolved() {
    return isResolved;
  }

  /** Notes the peer address at which another server has called this one. */
  synchronized void reachedAt(String address) {
    if (address.equals(former.raft())) {
      if (state == State.ASSUMED) {
        state = State.REFUTED;
        LOG.info("{} is still reached at {}, so it uses the stored addresses", self.id(), address);
      }
    } else if (isResolved && address.equals(self.raft())) {
      if (state == State.REFUTED) {
        LOG.info("{} is reached at {}, so it uses the servers setting again", self.id(), address);
      }
      state = State.CONFIRMED;
    }
  }
}
