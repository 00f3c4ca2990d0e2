package io.ratiskv.ratis.server.election;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.FakeRatis;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.impl.FileListSnapshotInfo;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The leader n1 exits. Follower n2 is under test, and follower n3 is simulated. */
class FastFailoverTest {
  private static final RaftPeerId N1 = RaftPeerId.valueOf("n1");
  private static final RaftPeerId N2 = RaftPeerId.valueOf("n2");
  private static final long TERM = 5;

  private ServerSocket leaderPort;
  private RaftPeerId leader = N1;
  private boolean isConnected = true;
  private boolean changing;
  private @Nullable TermIndex lastOfN2 = TermIndex.valueOf(TERM, 10);
  private @Nullable TermIndex snapshotOfN2;
  private TermIndex lastOfN3 = TermIndex.valueOf(TERM, 10);
  private long termOfN3 = TERM;
  private boolean n3Responds = true;
  private final List<RequestVoteRequestProto> voteRequests = new ArrayList<>();
  private final List<StartLeaderElectionRequestProto> elections = new ArrayList<>();

  @BeforeEach
  void listen() throws IOException {
    leaderPort = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  }

  @AfterEach
  void end() throws IOException {
    leaderPort.close();
  }

  private void leaderExits() throws IOException {
    leaderPort.close();
    streamCloses();
  }

  private void streamCloses() {
    new FastFailover(new PeerGate(other -> isConnected), AddressBook.STORED)
        .replace(N1, division());
  }

  @Test
  void theFollowerWithTheLongerLogStartsAnElectionAsInALeadershipTransfer() throws IOException {
    lastOfN3 = TermIndex.valueOf(TERM, 9);
    leaderExits();
    assertThat(elections).hasSize(1);
    StartLeaderElectionRequestProto election = elections.get(0);
    assertThat(election.getServerRequest().getRequestorId()).isEqualTo(N1.toByteString());
    assertThat(election.getServerRequest().getReplyId()).isEqualTo(N2.toByteString());
    assertThat(TermIndex.valueOf(election.getLeaderLastEntry())).isEqualTo(lastOfN2);
    assertThat(voteRequests)
        .as("which change no term")
        .allMatch(RequestVoteRequestProto::getPreVote);
  }

  @Test
  void theFollowerWithTheShorterLogStartsNoElection() throws IOException {
    lastOfN3 = TermIndex.valueOf(TERM, 11);
    leaderExits();
    assertThat(elections).isEmpty();
  }

  @Test
  void aFollowerWhoseLogEndsInAnEarlierTermStartsNoElection() throws IOException {
    lastOfN3 = TermIndex.valueOf(TERM + 1, 2);
    leaderExits();
    assertThat(elections).isEmpty();
  }

  @Test
  void withEqualLogsTheFollowerWithTheLowestIdStartsTheElection() throws IOException {
    leaderExits();
    assertThat(elections).hasSize(1);
  }

  @Test
  void aFollowerWithASnapshotAndAnEmptyLogStartsAnElection() throws IOException {
    snapshotOfN2 = lastOfN2;
    lastOfN2 = null;
    leaderExits();
    assertThat(elections).hasSize(1);
  }

  @Test
  void aFollowerStartsNoElectionWhileTheLeadersPortIsOpen() {
    streamCloses();
    assertThat(voteRequests).isEmpty();
    assertThat(elections).isEmpty();
  }

  @Test
  void aFollowerThatStopsDuringTheDelayDoesNotConnectToTheLeader() throws IOException {
    AtomicBoolean isRunning = new AtomicBoolean(true);

    new FastFailover(new PeerGate(_ -> isRunning.getAndSet(false)), AddressBook.STORED)
        .replace(N1, division());

    leaderPort.setSoTimeout(1);
    assertThatExceptionOfType(SocketTimeoutException.class).isThrownBy(leaderPort::accept);
  }

  @Test
  void aFollowerStartsNoElectionWhileAnotherIsInProgress() throws IOException {
    termOfN3 = TERM + 1;
    leaderExits();
    assertThat(voteRequests).hasSize(1);
    assertThat(elections).isEmpty();
  }

  @Test
  void aFollowerStartsNoElectionWithoutAQuorum() throws IOException {
    n3Responds = false;
    leaderExits();
    assertThat(elections).isEmpty();
  }

  @Test
  void aFollowerStartsNoElectionDuringAMembershipChange() throws IOException {
    changing = true;
    leaderExits();
    assertThat(elections).isEmpty();
  }

  @Test
  void aFollowerOfAnotherLeaderStartsNoElection() throws IOException {
    leader = RaftPeerId.valueOf("n3");
    leaderExits();
    assertThat(elections).isEmpty();
  }

  @Test
  void aFollowerPartitionedFromTheLeaderStartsNoEarlyElection() throws IOException {
    isConnected = false;
    leaderExits();
    assertThat(elections).isEmpty();
  }

  // ---- A minimal fake of n2

  private RaftServer.Division division() {
    RaftPeer leaderPeer =
        RaftPeer.newBuilder()
            .setId(N1)
            .setAddress("127.0.0.1:" + leaderPort.getLocalPort())
            .build();
    RaftPeer[] members = {leaderPeer, peer("n2"), peer("n3")};
    return new FakeRatis("n2")
        .members(members)
        .answer("getPreviousPeers", changing ? List.of(members) : List.of())
        .answer("getLeaderId", leader)
        .answer("getCurrentTerm", TERM)
        .answer("getLastEntryTermIndex", any -> lastOfN2)
        .answer(
            "getLatestSnapshot",
            any -> snapshotOfN2 == null ? null : new FileListSnapshotInfo(List.of(), snapshotOfN2))
        .answer("requestVote", request -> answer((RequestVoteRequestProto) request))
        .answer(
            "startLeaderElection",
            election -> {
              elections.add((StartLeaderElectionRequestProto) election);
              return StartLeaderElectionReplyProto.getDefaultInstance();
            })
        .division();
  }

  private static RaftPeer peer(String id) {
    return RaftPeer.newBuilder().setId(id).build();
  }

  private RequestVoteReplyProto answer(RequestVoteRequestProto request) throws IOException {
    if (!n3Responds) {
      throw new IOException("n3 is down");
    }
    voteRequests.add(request);
    return RequestVoteReplyProto.newBuilder()
        .setTerm(termOfN3)
        .setLastEntry(lastOfN3.toProto())
        .build();
  }
}
