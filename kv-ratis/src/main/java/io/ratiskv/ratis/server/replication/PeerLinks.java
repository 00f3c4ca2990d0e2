package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Pings all peers, and replaces the connections that stopped working. Ratis keeps a connection
 * until TCP gives up, which takes 15 minutes after a firewall has dropped it or the peer has moved
 * to another address. The pings also keep firewalls from expiring idle connections.
 */
public final class PeerLinks {
  private static final Logger LOG = LoggerFactory.getLogger(PeerLinks.class);

  /** A longer gap between two checks means that this process was paused. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(1200);

  /** Time for Ratis to discard the old connections, before their streams are cancelled. */
  private static final long DISCARD_MILLIS = 20;

  public final PeerAddresses addresses = new PeerAddresses();

  private final AddressBook members;
  private final Map<RaftPeerId, PeerLink> links = new ConcurrentHashMap<>();
  private final Set<RaftPeerId> pinging = ConcurrentHashMap.newKeySet();
  private long checkedNanos = System.nanoTime();

  public PeerLinks(AddressBook members) {
    this.members = members;
  }

  /** Returns the link to a peer. Thread-safe. */
  public PeerLink to(RaftPeerId peer) {
    return links.computeIfAbsent(peer, id -> new PeerLink(System::nanoTime));
  }

  /**
   * Pings each peer and replaces connections that are dead or go to an outdated address. Call it
   * twice a second, from one thread.
   *
   * @param joining the servers that this leader replicates to, including those that are not members
   *     yet
   */
  public void check(RaftServer.Division division, Collection<RaftPeer> joining) {
    Map<RaftPeerId, RaftPeer> peers = new HashMap<>();
    members.all(division.getRaftConf()).values().stream()
        .map(Peer::raftPeer)
        .forEach(peer -> peers.put(peer.getId(), peer));
    addresses.retain(peers.keySet());
    joining.forEach(peer -> peers.putIfAbsent(peer.getId(), peer));
    peers.remove(division.getId());
    // An appender that has just started holds its link, and may not be listed yet.
    if (!division.getInfo().isLeader()) {
      links.keySet().retainAll(peers.keySet());
    }
    // After a pause of this process, responses may have arrived but not been read yet.
    boolean wasPaused = System.nanoTime() - checkedNanos > PAUSE_NANOS;
    for (RaftPeer each : peers.values()) {
      RaftPeerId peer = each.getId();
      PeerLink link = to(peer);
      boolean hasMoved = addresses.update(division.getRaftServer(), each);
      if (hasMoved || (!wasPaused && link.isDead(Timeouts.of(division).deadConnection()))) {
        reconnect(division.getRaftServer(), peer, link);
      }
      ping(division.getRaftServer(), peer, link);
    }
    checkedNanos = System.nanoTime();
  }

  private void ping(RaftServer server, RaftPeerId peer, PeerLink link) {
    long sentNanos = link.pinged();
    if (pinging.add(peer)) {
      var _ =
          PeerPing.send(server, peer)
              .thenAccept(isAnswered -> {
                pinging.remove(peer);
                if (isAnswered && link.pingAnswered(sentNanos)) {
                  LOG.info("{}: reconnected to {}", server.getId(), peer);
                }
              });
    }
  }

  private void reconnect(RaftServer server, RaftPeerId peer, PeerLink link) {
    if (link.isUp()) {
      LOG.info("{}: {} is not responding; reconnecting until it does", server.getId(), peer);
    }
    List<PeerLink.Stream> old = link.reconnecting();
    // Ratis switches to new connections immediately, then waits seconds for the old ones to close.
    Thread closing =
        DaemonThreads.named(server.getId() + "-reconnect-" + peer)
            .newThread(() ->
                server.getServerRpc().handleException(peer, new IOException("no response"), true));
    closing.start();
    try {
      closing.join(DISCARD_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    old.forEach(PeerLink.Stream::cancel);
    pinging.remove(peer);
  }
}
