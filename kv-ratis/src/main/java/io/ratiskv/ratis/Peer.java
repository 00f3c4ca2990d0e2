package io.ratiskv.ratis;

import org.apache.ratis.protocol.RaftPeer;

/**
 * A server as Raft's configuration lists it. The components are not validated.
 *
 * @param client the {@code host:port} of its client port
 * @param raft the {@code host:port} of its peer port
 */
public record Peer(String id, String client, String raft) {
  /** Converts a Ratis peer. */
  public static Peer of(RaftPeer peer) {
    return new Peer(peer.getId().toString(), peer.getClientAddress(), peer.getAddress());
  }

  /** Returns this server as a Ratis peer. */
  public RaftPeer raftPeer() {
    return RaftPeer.newBuilder()
        .setId(id)
        .setAddress(raft)
        // Only our own clients connect there, not Ratis's.
        .setClientAddress(client)
        .build();
  }

  /** Returns the client and the peer address, as {@code HOST:PORT/HOST:PORT}. */
  public String addresses() {
    return client + "/" + raft;
  }

  /** Returns this server in the format of the {@code servers} setting. */
  @Override
  public String toString() {
    return id + "=" + addresses();
  }
}
