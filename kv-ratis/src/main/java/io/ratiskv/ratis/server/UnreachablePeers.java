package io.ratiskv.ratis.server;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.ConnectionFailures;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.Waiting;
import io.ratiskv.ratis.server.election.FastFailover;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/** While there is no leader, finds out why the other servers do not respond, and logs it. */
public final class UnreachablePeers {

  private static final int CONNECT_MILLIS = 500;

  private final RaftServer.Division division;
  private final AddressBook addresses;

  /** The peers that a thread is currently probing. */
  private final Set<RaftPeerId> probing = ConcurrentHashMap.newKeySet();

  /** Why each peer does not respond, keyed by its id and address. Empty while there is a leader. */
  private final Map<String, String> reasons = new ConcurrentSkipListMap<>();

  private Waiting waiting = new Waiting(line -> {});

  public UnreachablePeers(RatisRaft raft) {
    this.division = raft.division;
    this.addresses = raft.addresses;
  }

  /**
   * Probes the peers in the background if no leader is known. Call it a few times a second, from
   * one thread.
   */
  public void check() {
    DivisionInfo info = division.getInfo();
    if (!info.isLeader() && info.getLeaderId() == null) {
      addresses.current(division.getRaftConf()).stream()
          .filter(peer -> !peer.id().equals(division.getId().toString()))
          .forEach(this::ask);
      if (!reasons.isEmpty()) {
        waiting.say(division.getId() + " knows no leader, and can't reach", reasons, "");
      }
      return;
    }
    reasons.clear();
    waiting = new Waiting(line -> {});
  }

  private void ask(Peer peer) {
    RaftPeerId id = RaftPeerId.valueOf(peer.id());
    if (probing.add(id)) {
      DaemonThreads.named(division.getId() + "-asks-" + id)
          .newThread(() -> {
            String name = id + " at " + peer.raft();
            try {
              FastFailover.connect(peer, CONNECT_MILLIS);
              // Skip the pre-vote if this log is empty: peers with empty logs would grant it,
              // and postpone their own elections each time.
              if (FastFailover.lastOf(division) != null) {
                // Uses the connection of Ratis's vote requests, so it fails as they do.
                var _ = FastFailover.ask(division, id);
              }
              reasons.remove(name);
            } catch (IOException | RuntimeException e) {
              reasons.put(name, ConnectionFailures.reason(e));
            } finally {
              probing.remove(id);
            }
          })
          .start();
    }
  }

  /**
   * Returns the unresponsive peers, each with the reason; empty if all respond, or if there is a
   * leader. Thread-safe.
   */
  public String list() {
    return Waiting.list(reasons);
  }
}
