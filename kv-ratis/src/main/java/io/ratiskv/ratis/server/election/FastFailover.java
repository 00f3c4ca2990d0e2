package io.ratiskv.ratis.server.election;

import io.ratiskv.protocol.HostNames;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.IOException;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.Socket;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election as soon as the leader's process has exited, that is, when its streams close
 * and its port refuses connections. Ratis alone takes one to two election timeouts, because it
 * checks only once per timeout whether the leader is silent ({@code FollowerState}).
 *
 * <p>Each follower asks the others for their last log entry. The follower with the most up-to-date
 * log becomes a candidate, as if the leader had transferred leadership to it (Raft thesis, section
 * 3.10). The lowest id breaks a tie. If that follower is not elected, the others start elections
 * after their usual timeouts.
 *
 * <p>If a network fault breaks the stream and also refuses a new connection, a running leader may
 * lose its leadership once. That is safe, because the election follows Raft's rules.
 */
public final class FastFailover {
  private static final Logger LOG = LoggerFactory.getLogger(FastFailover.class);

  /** The delay before each check. The first one lets followers read the leader's last messages. */
  private static final int CHECK_DELAY_MILLIS = 50;

  /** How often the port is checked: a stopping server closes its streams before its port. */
  private static final int CHECKS = 10;

  /** The connect timeout, which is longer than a host takes to refuse a connection. */
  private static final int CONNECT_MILLIS = 500;

  private final PeerGate gate;
  private final AddressBook addresses;

  /** Whether a thread is checking the leader. A leader's two streams close at the same time. */
  private final AtomicBoolean busy = new AtomicBoolean();

  /** Creates a failover that never replaces a leader that the gate blocks. */
  public FastFailover(PeerGate gate, AddressBook addresses) {
    this.gate = gate;
    this.addresses = addresses;
  }

  /** Checks the leader in the background. Call it when a replication stream from it closes. */
  public void streamEnded(RaftPeerId leader, RaftServer.Division division) {
    if (busy.compareAndSet(false, true)) {
      DaemonThreads.named(division.getId() + "-failover")
          .newThread(() -> {
            try {
              replace(leader, division);
            } finally {
              busy.set(false);
            }
          })
          .start();
    }
  }

  /** Starts an election if the leader has exited and this server is the best candidate. */
  void replace(RaftPeerId leader, RaftServer.Division division) {
    try {
      for (int i = 0; i < CHECKS && follows(division, leader); i++) {
        Thread.sleep(CHECK_DELAY_MILLIS);
        // This server may have stopped meanwhile, and must then open no connection.
        if (follows(division, leader)
            && hasExited(addresses.all(division.getRaftConf()).get(leader.toString()))) {
          TermIndex last = lastOf(division);
          if (last != null
              && isBestCandidate(division, leader, last)
              && follows(division, leader)) {
            startElection(division, leader, last);
          }
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IOException | RuntimeException e) {
      // Perhaps this server is stopping. If not, an election follows after the usual timeout.
      LOG.debug("{} is not starting an early election to replace {}", division.getId(), leader, e);
    }
  }

  private boolean follows(RaftServer.Division division, RaftPeerId leader) {
    DivisionInfo info = division.getInfo();
    return info.isFollower() && leader.equals(info.getLeaderId()) && gate.allows(leader.toString());
  }

  /**
   * Returns the position of the last log entry, or else of the snapshot; null if there is neither.
   */
  public static @Nullable TermIndex lastOf(RaftServer.Division division) {
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    SnapshotInfo snapshot = division.getStateMachine().getLatestSnapshot();
    return last != null || snapshot == null ? last : snapshot.getTermIndex();
  }

  /** Returns whether the leader's host refuses connections to its peer port. */
  private static boolean hasExited(@Nullable Peer leader) {
    try {
      if (leader != null) {
        connect(leader, CONNECT_MILLIS);
      }
      return false;
    } catch (IOException e) {
      return e instanceof ConnectException;
    }
  }

  /** Returns whether this server reaches a quorum, and is the best candidate in that quorum. */
  private static boolean isBestCandidate(
      RaftServer.Division division, RaftPeerId leader, TermIndex last) {
    RaftConfiguration members = division.getRaftConf();
    // During a membership change, an election needs both the old and the new majority.
    if (!members.getPreviousPeers().isEmpty() || members.getPeer(division.getId()) == null) {
      return false;
    }
    String self = division.getId().toString();
    long term = division.getInfo().getCurrentTerm();
    int reached = 1;
    for (RaftPeer other : members.getCurrentPeers()) {
      String id = other.getId().toString();
      if (id.equals(self) || other.getId().equals(leader)) {
        continue;
      }
      try {
        RequestVoteReplyProto reply = ask(division, other.getId());
        if (reply.getTerm() == term) {
          int ahead = TermIndex.valueOf(reply.getLastEntry()).compareTo(last);
          if (ahead > 0 || (ahead == 0 && id.compareTo(self) < 0)) {
            return false;
          }
          reached++;
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("{}: {} did not report its last log index", self, id, e);
      }
    }
    return reached > members.getCurrentPeers().size() / 2;
  }

  /**
   * Asks a peer for its term and last log entry. Uses a pre-vote request, which changes no term.
   * The request claims an empty log, so only a server with an empty log grants it.
   */
  public static RequestVoteReplyProto ask(RaftServer.Division division, RaftPeerId other)
      throws IOException {
    return division
        .getRaftServer()
        .getServerRpc()
        .requestVote(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(request(division.getId(), other, division))
                .setCandidateTerm(division.getInfo().getCurrentTerm())
                .setPreVote(true)
                .build());
  }

  private static void startElection(RaftServer.Division division, RaftPeerId leader, TermIndex last)
      throws IOException {
    boolean started =
        division
            .getRaftServer()
            .startLeaderElection(
                StartLeaderElectionRequestProto.newBuilder()
                    .setServerRequest(request(leader, division.getId(), division))
                    .setLeaderLastEntry(last.toProto())
                    .build())
            .getServerReply()
            .getSuccess();
    LOG.info(
        "{}: leader {} has exited; {} for election",
        division.getId(),
        leader,
        started ? "standing" : "waiting");
  }

  private static RaftRpcRequestProto request(
      RaftPeerId from, RaftPeerId to, RaftServer.Division division) {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(from.toByteString())
        .setReplyId(to.toByteString())
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(division.getMemberId().getGroupId()))
        .build();
  }

  /**
   * Opens and closes a TCP connection to a peer's port.
   *
   * @throws ConnectException if the connection is refused
   */
  public static void connect(Peer peer, int timeoutMillis) throws IOException {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(HostNames.addresses(peer.raft()).get(0), timeoutMillis);
    }
  }
}
