package io.ratiskv.ratis;

import java.util.function.Predicate;

/**
 * Decides whether a server may exchange messages with a peer. Replication, votes, leadership checks
 * and relayed calls all pass it.
 *
 * <p>A server closes its gate permanently when it stops or can no longer persist its Raft state,
 * because its peers must not rely on it after that. Thread-safe.
 */
public final class PeerGate {
  private final Predicate<String> isConnected;
  private volatile boolean isClosed;

  /** Creates a gate that allows every peer until it is closed. */
  public PeerGate() {
    this(peer -> true);
  }

  /**
   * Creates a gate that simulates partitions.
   *
   * @param isConnected receives a peer's id; called for each message, by any thread
   */
  public PeerGate(Predicate<String> isConnected) {
    this.isConnected = isConnected;
  }

  /** Returns whether a message to or from the peer with this id may pass now. */
  public boolean allows(String peer) {
    return !isClosed && isConnected.test(peer);
  }

  /** Blocks all peers permanently. */
  public void close() {
    isClosed = true;
  }

  public boolean isClosed() {
    return isClosed;
  }
}
