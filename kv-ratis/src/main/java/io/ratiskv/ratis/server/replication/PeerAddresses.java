package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.RatisInternals;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpcWithProxy;

/**
 * The addresses at which a server calls its peers. Ratis keeps the first address of an id for the
 * life of the process, even that of a server that was removed or could not be added ({@code
 * PeerProxyMap}). Thread-safe.
 */
public final class PeerAddresses {
  private final Set<RaftPeerId> preferred = ConcurrentHashMap.newKeySet();

  PeerAddresses() {}

  /** Uses these addresses for as long as their servers are members. Call it before the start. */
  public void prefer(RaftServer server, Collection<RaftPeer> peers) {
    server.getServerRpc().addRaftPeers(peers);
    peers.forEach(peer -> preferred.add(peer.getId()));
  }

  /** Ends the preference for the addresses of all other servers. */
  void retain(Set<RaftPeerId> members) {
    preferred.retainAll(members);
  }

  /** Sets the address for the next connections to a peer, and returns whether it has changed. */
  boolean update(RaftServer server, RaftPeer peer) {
    if (preferred.contains(peer.getId())) {
      return false;
    }
    Object proxies = ((RaftServerRpcWithProxy<?, ?>) server.getServerRpc()).getProxies();
    Object cached = ((Map<?, ?>) RatisInternals.get(proxies, "peers")).get(peer.getId());
    if (cached == null) {
      return false;
    }
    RaftPeer before = (RaftPeer) RatisInternals.get(cached, "peer");
    if (Objects.equals(before.getAddress(), peer.getAddress())) {
      return false;
    }
    RatisInternals.set(cached, "peer", peer);
    return true;
  }
}
