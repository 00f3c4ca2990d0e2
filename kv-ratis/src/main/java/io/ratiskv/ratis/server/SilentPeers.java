package io.ratiskv.ratis.server;

import io.ratiskv.protocol.HostNames;
import io.ratiskv.ratis.NoAnswer;
import io.ratiskv.ratis.Waiting;
import io.ratiskv.statemachine.DaemonThreads;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/** While there is no leader, finds out why the other servers do not respond, and logs it. */
public final class SilentPeers {

  private static final int CONNECT_MILLIS = 500;

  private final RaftServer.Division division;

  /** Those that a thread is asking. */
  private final Set<RaftPeerId> asked = ConcurrentHashMap.newKeySet();

  /** By id and address. Empty while there is a leader. */
  private final Map<String, String> reasons = new ConcurrentSkipListMap<>();

  private Waiting waiting = new Waiting(line -> {});

  public SilentPeers(RatisRaft raft) {

    this.division = raft.division;
  }

  /** To be called a few times a second by one thread. Returns at once. */
  public void check() {
    DivisionInfo info = division.getInfo();
    if (!info.isLeader() && info.getLeaderId() == null) {
      division.getRaftConf().getCurrentPeers().stream()
          .filter(peer -> !peer.getId().equals(division.getId()))
          .forEach(this::ask);
      if (!reasons.isEmpty()) {
        waiting.say(division.getId() + " knows no leader, and can't reach", reasons, "");
      }
      return;
    }
    reasons.clear();
    waiting = new Waiting(line -> {});
  }

  private void ask(RaftPeer peer) {
    if (asked.add(peer.getId())) {
      DaemonThreads.named(division.getId() + "-asks-" + peer.getId())
          .newThread(
              () -> {
                String name = peer.getId() + " at " + peer.getAddress();
                try {
                  connect(peer, CONNECT_MILLIS);
                  // If the others' logs are empty, too, they would grant the votes that nobody
                  // wants, and put off their own elections each time.
                  if (FastFailover.lastOf(division) != null) {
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
