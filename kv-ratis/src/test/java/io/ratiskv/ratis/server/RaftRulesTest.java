package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.election.Standing;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the rules of Raft that Ratis breaks. A test with a parameter runs with our workarounds,
 * where the rule must hold, and with Ratis's own transport, where it must not. Both runs use our
 * settings; the package {@code plain} has the tests without any of our code.
 *
 * <p>Closing a server takes a second, so the fast level has only one rule each for votes, appends,
 * snapshots and membership changes.
 */
class RaftRulesTest extends ScriptedLeader {
  private void appendAndAwait(AppendEntriesRequestProto.Builder request) throws Exception {
    send(request);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
  }

  private void installAndAwait(InstallSnapshotRequestProto.Builder chunk) throws Exception {
    var _ = send(chunk);
    assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);
  }

  private boolean usesJointConfiguration() throws IOException {
    return !n1().getRaftConf().getPreviousPeers().isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aServerDoesNotAcknowledgeAnEntryThatItsVoteHasOvertaken(boolean checked) throws Exception {
    start(checked);
    appendAndAwait(entries(1, 0, 1));
    CountDownLatch election = holdVoteRequests(2);
    startElection();
    var _ = awaitElectionThread();

    // The append waits for the election thread, which waits for its votes.
    send(entries(2, 1, 1).setPreviousLog(TermIndex.valueOf(1, 0).toProto()));
    await().until(n1().getInfo()::isFollower);
    assertThat(votesFor("n3", 3, 0)).isTrue();
    election.countDown();

    assertThat(reply()).isEqualTo(checked ? AppendResult.NOT_LEADER : AppendResult.SUCCESS);
    assertThat(n1().getRaftLog().getNextIndex()).isEqualTo(checked ? 1 : 2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aResentEntryDoesNotRemoveALaterConfiguration(boolean checked) throws Exception {
    start(checked);
    appendAndAwait(entries(1, 0, 2).addEntries(replacement(1, 2)));

    appendAndAwait(entries(1, 1, 1));

    assertThat(n1().getRaftLog().getNextIndex()).isEqualTo(3);
    assertThat(usesJointConfiguration()).isEqualTo(checked);
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aConfigurationThatReplacesOtherEntriesIsAdopted(boolean checked) throws Exception {
    start(checked);
    appendAndAwait(entries(1, 0, 3));

    send(entries(2, 0, 1).addEntries(replacement(2, 1)));

    assertThat(reply()).isNotNull();
    assertThat(n1().getRaftLog().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(2, 1));
    assertThat(usesJointConfiguration()).isEqualTo(checked);
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHeartbeatWithoutAPreviousEntryCommitsNothing(boolean checked) throws Exception {
    start(checked);
    appendAndAwait(entries(1, 0, 1));

    appendAndAwait(entries(2, 0, 0).setLeaderCommit(0));

    assertThat(n1().getRaftLog().getLastCommittedIndex()).isEqualTo(checked ? -1 : 0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSnapshotDiscardsALogThatContradictsIt(boolean checked) throws Exception {
    start(checked);
    appendAndAwait(entries(1, 0, 9));

    installAndAwait(chunk(true));

    assertThat(n1().getRaftLog().getLastEntryTermIndex())
        .isEqualTo(checked ? null : TermIndex.valueOf(1, 8));
    if (checked) {
      appendAndAwait(entries(2, 6, 1));
      assertThat(n1().getRaftStorage().getStorageDir().getCurrentDir().list())
          .filteredOn(name -> name.startsWith("log_"))
          .containsExactly("log_inprogress_6");
    }
  }

  @Slow
  @Test
  void aServerWhoseLogHasTheLastEntryOfASnapshotCommitsItAndKeepsTheLog() throws Exception {
    start(true);
    appendAndAwait(entries(2, 0, 9));

    var _ = install(true);

    assertThat(reply()).isEqualTo(InstallSnapshotResult.ALREADY_INSTALLED);
    assertThat(n1().getRaftLog().getLastCommittedIndex()).isEqualTo(5);
    appendAndAwait(entries(2, 9, 1));
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aServerTellsItsLeaderToSkipAFirstEntryThatItsSnapshotCovers(boolean checked)
      throws Exception {
    start(checked);
    installAndAwait(chunk(true));

    send(entries(2, 1, 1).clearPreviousLog());

    assertThat(reply()).isNotNull().matches(r -> r.equals(AppendResult.INCONSISTENCY) == checked);
  }

  /** Ratis drops the queued write, and then never replies on that stream again. */
  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSnapshotWaitsForTheEntriesThatAreQueuedForTheDisk(boolean checked) throws Exception {
    stallDisk();
    start(checked);
    installDuringAppend();
    if (!checked) {
      assertThat(reply()).isEqualTo(InstallSnapshotResult.SUCCESS);
    }
    await().during(Duration.ofMillis(200)).until(replies::isEmpty);

    disk.countDown();

    if (checked) {
      assertThat(List.of(reply(), reply())).contains(InstallSnapshotResult.SUCCESS);
    } else {
      await().during(Duration.ofMillis(200)).until(replies::isEmpty);
    }
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSnapshotOfAFormerLeaderDoesNotChangeTheConfiguration(boolean checked) throws Exception {
    start(checked);
    appendAndAwait(entries(3, 0, 9));

    var _ = send(chunk(false).setLastRaftConfigurationLogEntryProto(replacement(2, 1)));

    assertThat(reply()).isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(usesJointConfiguration()).isEqualTo(!checked);
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theEntriesAfterASnapshotDoNotRemoveItsConfiguration(boolean checked) throws Exception {
    start(checked);
    installAndAwait(chunk(true).setLastRaftConfigurationLogEntryProto(replacement(2, 20)));

    appendAndAwait(entries(2, 6, 1));

    assertThat(usesJointConfiguration()).isEqualTo(checked);
  }

  @Slow
  @Test
  void aJoiningServerLearnsTheMembersFromTheFirstChunk() throws Exception {
    startAsJoiner(true);
    RaftPeer leader = RaftPeer.newBuilder().setId("n2").setAddress("127.0.0.1:1").build();
    LogEntryProto.Builder members = LogEntryProto.newBuilder().setIndex(1);
    members.getConfigurationEntryBuilder().addPeers(leader.getRaftPeerProto());

    installAndAwait(chunk(false).setLastRaftConfigurationLogEntryProto(members));

    assertThat(n1().getRaftConf().getCurrentPeers()).containsExactly(leader);
  }

  /** With one check, the load ends between Ratis's decision and its reply. */
  @Slow
  @ParameterizedTest
  @CsvSource({"true, 100", "true, 1", "false, 100", "false, 1"})
  void aServerThatLoadsASnapshotVotesOnlyForACandidateThatHasIt(boolean checked, int checks)
      throws Exception {
    start(checked);
    installAndAwait(chunk(true));
    RaftServers.hideSnapshot(n1(), checks);

    assertThat(votesFor("n3", 3, 4)).isEqualTo(!checked);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aLeaderElectedDuringAMembershipChangeCommitsTheJointConfigurationFirst(boolean checked)
      throws Exception {
    start(checked, 2);
    appendAndAwait(entries(1, 0, 1).addEntries(replacement(1, 1)));

    startElection();

    RaftLog log = n1().getRaftLog();
    await().until(() -> log.getLastCommittedIndex() >= 2 && !usesJointConfiguration());
    assertThat(log.get(2).getConfigurationEntry().getOldPeersCount()).isEqualTo(checked ? 3 : 0);
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCandidateDoesNotLeadALaterTermWithTheVotesOfAnEarlierOne(boolean checked) throws Exception {
    start(checked, 2);
    appendAndAwait(entries(1, 0, 1));
    CountDownLatch votes = holdVoteRequests(2);
    var _ = holdVoteRequests(3);
    startElection();
    RaftServer.Division n1 = n1();
    Thread election = awaitElectionThread();

    synchronized (n1) {
      votes.countDown();
      await()
          .until(() ->
              election.getState() == Thread.State.BLOCKED
                  && isIn(election, "runImpl")
                  && !isIn(election, "askForVotes"));
      // A request that does not match the log ends the election without waiting for its thread.
      var rejected =
          n1.getRaftServer()
              .appendEntriesAsync(entries(2, 9, 0).setServerRequest(to("n1")).build());
      assertThat(rejected).isNotDone();
      n1.getRaftLog().appendEntry(entries(2, 1, 1).getEntries(0)).join();
      startElection();
    }

    election.join();
    assertThat(n1.getInfo().getCurrentTerm()).isEqualTo(3);
    assertThat(n1.getInfo().isLeader()).isEqualTo(!checked);
  }

  @Slow
  @Test
  void aMemberIsNotTreatedAsNewAfterItsAppenderHasFailed() throws Exception {
    start(true, 2);
    appendAndAwait(entries(1, 0, 1));
    startElection();
    await().until(n1().getInfo()::isLeaderReady);
    AtomicBoolean hasFailed = new AtomicBoolean();
    AtomicBoolean isTreatedAsNew = new AtomicBoolean();
    CodeInjectionForTesting.put(
        SEND_REQUEST,
        (server, to, args) -> {
          if (args[0] instanceof AppendEntriesRequestProto append && append.getInitializing()) {
            isTreatedAsNew.set(true);
          }
          if (args[0] instanceof AppendEntriesRequestProto append
              && append.getEntriesCount() > 0
              && append.getServerRequest().getReplyId().toStringUtf8().equals("n2")
              && !hasFailed.getAndSet(true)) {
            throw new IllegalStateException("a failure of the appender");
          }
          return true;
        });

    var write = servers.write(n1().getRaftServer());

    assertThat(write).succeedsWithin(Duration.ofSeconds(10)).matches(RaftClientReply::isSuccess);
    assertThat(hasFailed).isTrue();
    assertThat(isTreatedAsNew).isFalse();
  }

  @Slow
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aJoiningServerKeepsRunningIfTheEntryThatAddsItIsLate(boolean checked) throws Exception {
    startAsJoiner(checked);
    appendAndAwait(entries(1, 0, 1));

    startElection();

    DivisionInfo info = n1().getInfo();
    await().until(() -> info.isFollower() || !info.isAlive());
    assertThat(info.isAlive()).isEqualTo(checked);
  }

  @Slow
  @Test
  void aJoiningServerVotesOnceInATermAsSoonAsItHasALog() throws Exception {
    startAsJoiner(true);
    assertThat(votesFor("n3", 1, 5)).as("without a log").isFalse();
    appendAndAwait(entries(1, 0, 2).setInitializing(true));

    assertThat(votesFor("n3", 2, 0)).as("for a shorter log").isFalse();
    assertThat(votesFor("n3", 2, 1)).isTrue();
    assertThat(votesFor("n2", 2, 1)).as("for a second candidate").isFalse();

    assertThat(n1().getRaftLog().loadMetadata().getVotedFor()).hasToString("n3");
    send(entries(1, 2, 1));
    assertThat(reply()).isEqualTo(AppendResult.NOT_LEADER);
  }

  @Slow
  @Test
  void aLeaderThatHasCommittedItsRemovalStepsDownInsteadOfClosingUnderItsLock() throws Exception {
    start(true, 3);
    LogEntryProto.Builder removal = LogEntryProto.newBuilder().setTerm(1).setIndex(1);
    for (RaftPeer peer : n1().getGroup().getPeers()) {
      removal.getConfigurationEntryBuilder().addOldPeers(peer.getRaftPeerProto());
      if (!peer.getId().equals(n1().getId())) {
        removal.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
      }
    }
    appendAndAwait(entries(1, 0, 1).addEntries(removal));
    assertThat(Standing.of(n1())).isEqualTo(Standing.OLD_HALF);

    RatisInternals.call(n1(), "changeToCandidate", false);

    // Before it closes, Ratis sleeps for an election timeout, which here is ten minutes.
    awaitThreadIn("checkAndUpdateConfiguration", "sleep").interrupt();
    await().until(n1().getInfo()::isFollower);
    assertThat(Standing.of(n1())).isEqualTo(Standing.REMOVED);
    assertThat(n1().getInfo().isAlive()).isTrue();
  }

  @Slow
  @Test
  void aJoiningServerKeepsRunningIfASnapshotReplacesTheEntryThatAddsIt() throws Exception {
    startAsJoiner(true);
    appendAndAwait(entries(1, 0, 1).addEntries(members(1, "n1", "n2").setTerm(1)));
    installAndAwait(chunk(true).setLastRaftConfigurationLogEntryProto(members(3, "n2")));
    appendAndAwait(entries(2, 6, 1).setLeaderCommit(6));

    startElection();

    DivisionInfo info = n1().getInfo();
    await().until(() -> info.isFollower() || !info.isAlive());
    assertThat(info.isAlive()).isTrue();
  }

  private static LogEntryProto.Builder members(long index, String... ids) {
    LogEntryProto.Builder entry = LogEntryProto.newBuilder().setIndex(index);
    for (String id : ids) {
      RaftPeer peer = RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:1").build();
      entry.getConfigurationEntryBuilder().addPeers(peer.getRaftPeerProto());
    }
    return entry;
  }

  /** Waits until n1's election thread waits for its votes, and returns it. */
  private Thread awaitElectionThread() throws IOException {
    return awaitThreadIn("waitForResults", "poll");
  }

  private Thread awaitThreadIn(String caller, String callee) throws IOException {
    String name = n1().getMemberId().toString();
    return await()
        .until(
            () ->
                Thread.getAllStackTraces().keySet().stream()
                    .filter(thread ->
                        thread.getName().startsWith(name)
                            && isIn(thread, caller)
                            && isIn(thread, callee))
                    .findAny(),
            Optional::isPresent)
        .orElseThrow();
  }

  private static boolean isIn(Thread thread, String method) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals(method));
  }
}
