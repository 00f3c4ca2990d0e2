package io.ratiskv.service.raft;

import io.ratiskv.protocol.HostNames;
import io.ratiskv.service.grpc.NoAnswer;
import io.ratiskv.service.grpc.Waiting;
import io.ratiskv.statemachine.DaemonThreads;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ProtoUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other servers that don't answer Raft, until they do. While there is no leader, it says
 * in the log why they don't.
 *
 * <p>Once one can be reached again, it makes new connections. Ratis 3.3.0 keeps the old ones. If
 * the network had silently lost everything for 30 s, the next packet on these is sent only up to 30
 * s later, and after a longer time up to 2 min later (TCP's retransmission timeout).
 */
public final class SilentPeers {
  private static final Logger LOG = LoggerFactory.getLogger(SilentPeers.class);

  /** A follower that runs answers several times in this. */
  private static final long SILENCE_MILLIS = 3_000;

  private static final int CONNECT_MILLIS = 500;

  private final RatisRaft raft;
  private final RaftServer.Division division;

  /** Those that a thread is asking. */
  private final Set<RaftPeerId> asked = ConcurrentHashMap.newKeySet();

  private final Set<RaftPeerId> unreachable = ConcurrentHashMap.newKeySet();

  /** By id and address. Empty while there is a leader. */
  private final Map<String, String> reasons = new ConcurrentSkipListMap<>();

  private Waiting waiting = new Waiting(line -> {});

  public SilentPeers(RatisRaft raft) {
    this.raft = raft;
    this.division = raft.division;
  }

  /** To be called a few times a second by one thread. Returns at once. */
  public void check() {
    DivisionInfo info = division.getInfo();
    if (!info.isLeader() && info.getLeaderId() == null) {
      division.getRaftConf().getCurrentPeers().stream()
          .filter(peer -> !peer.getId().equals(division.getId()))
          .forEach(peer -> ask(peer, false));
      if (!reasons.isEmpty()) {
        waiting.say(division.getId() + " knows no leader, and can't reach", reasons, "");
      }
      return;
    }
    reasons.clear();
    waiting = new Waiting(line -> {});
    if (!info.isLeader()) {
      unreachable.clear();
      return;
    }
    for (ServerRpcProto follower : raft.followers()) {
      RaftPeer peer = ProtoUtils.toRaftPeer(follower.getId());
      if (follower.getLastRpcElapsedTimeMs() > SILENCE_MILLIS) {
        ask(peer, true);
      } else {
        unreachable.remove(peer.getId());
      }
    }
  }

  private void ask(RaftPeer peer, boolean leads) {
    if (asked.add(peer.getId())) {
      DaemonThreads.named(division.getId() + "-asks-" + peer.getId())
          .newThread(
              () -> {
                String name = peer.getId() + " at " + peer.getAddress();
                try {
                  reconnect(peer, leads);
                  // If the others' logs are empty, too, they would grant the votes that nobody
                  // wants, and put off their own elections each time.
                  if (!leads && FastFailover.lastOf(division) != null) {
                    // On the connection on which Ratis asks for votes: it gets the same answer.
                    var unused = FastFailover.ask(division, peer.getId());
                  }
                  reasons.remove(name);
                } catch (IOException | RuntimeException e) {
                  reasons.put(name, NoAnswer.reason(e));
                } finally {
                  asked.remove(peer.getId());
                }
              })
          .start();
    }
  }

  private void reconnect(RaftPeer peer, boolean leads) throws IOException {
    try {
      connect(peer, CONNECT_MILLIS);
    } catch (IOException e) {
      // If nobody listens there, the old connections have ended. A leader soon tries again. But a
      // candidate can't ask for votes until gRPC tries again, which takes up to 2 min.
      if (leads && e instanceof ConnectException) {
        unreachable.remove(peer.getId());
      } else {
        unreachable.add(peer.getId());
      }
      throw e;
    }
    if (unreachable.remove(peer.getId())) {
      LOG.info("{} is reachable again; reconnecting", peer.getId());
      division
          .getRaftServer()
          .getServerRpc()
          .handleException(peer.getId(), new IOException("the network was down"), true);
    }
  }

  /**
   * Connects to another server's port, and hangs up.
   *
   * @throws ConnectException if its machine answers that nobody listens there
   */
  static void connect(RaftPeer peer, int timeoutMillis) throws IOException {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(HostNames.addresses(peer.getAddress()).get(0), timeoutMillis);
    }
  }

  /**
   * The servers that don't answer, each with the reason; empty if all do, or if there is a leader.
   * Any thread may call.
   */
  public String list() {
    return Waiting.list(reasons);
  }
}
