package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;

/** Shows that Ratis can elect a leader that lacks a committed entry, or a quorum of votes. */
class PlainElectionsTest extends PlainRatis {
  /** With n1's help, n2 commits entry 1, and n3 wins the next term without it. */
  @Test
  void aFollowerAcknowledgesAnEntryAfterItHasVotedForACandidateThatLacksIt() throws Exception {
    CompletableFuture<Void> disk = gate();
    var _ = stallDisk(disk);
    start("n1");
    var first = send(entries(1, 0, 1));
    eventually(() -> log().getNextIndex() == 1);
    var second = send(entries(1, 1, 1));

    assertThat(votesFor(candidate(2, TermIndex.valueOf(1, 0)))).isTrue();
    disk.complete(null);

    assertThat(resultOf(first).getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(resultOf(second).getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(resultOf(second).getTerm()).isEqualTo(1);
    assertThat(resultOf(second).getMatchIndex()).isEqualTo(1);
  }

  /** Here the append waits for the thread of the election that it has ended. */
  @Test
  void withoutComposedAppendsAVoteStillOvertakesAnAppend() throws Exception {
    settings =
        properties -> RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    start("n1");
    append(entries(1, 0, 1));
    TermIndex last = TermIndex.valueOf(1, 0);
    CompletableFuture<Void> election = gate();
    holdVoteRequests(election, gate());
    startElection("n1");
    eventually(() -> threadThatWaitsForVotes().isPresent());
    var reply =
        new FutureTask<>(() -> resultOf(send(entries(2, 1, 1).setPreviousLog(last.toProto()))));
    new Thread(reply).start();
    eventually(member("n1").getInfo()::isFollower);

    assertThat(votesFor(candidate(3, last))).isTrue();
    election.complete(null);

    assertThat(reply.get().getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(reply.get().getTerm()).isEqualTo(2);
    assertThat(reply.get().getMatchIndex()).isEqualTo(1);
  }

  @Test
  void aCandidateLeadsALaterTermWithTheVotesOfAnEarlierOne() throws Exception {
    start("n1", "n2");
    append(entries(1, 0, 1));
    CompletableFuture<Void> secondTerm = gate();
    CompletableFuture<Void> laterTerms = gate();
    holdVoteRequests(secondTerm, laterTerms);
    startElection("n1");
    eventually(() -> threadThatWaitsForVotes().isPresent());
    Thread election = threadThatWaitsForVotes().orElseThrow();

    // The server's lock delays that thread between winning term 2 and becoming the leader.
    RaftServer.Division n1 = member("n1");
    synchronized (n1) {
      secondTerm.complete(null);
      eventually(() ->
          election.getState() == Thread.State.BLOCKED
              && isIn(election, "runImpl")
              && !isIn(election, "askForVotes"));
      // A request that does not match the log ends the election without waiting for its thread.
      assertThat(send(entries(2, 9, 0))).isNotDone();
      append(entries(2, 1, 1).setPreviousLog(TermIndex.valueOf(1, 0).toProto()));
      startElection("n1");
    }

    eventually(n1.getInfo()::isLeader);
    assertThat(n1.getInfo().getCurrentTerm()).isEqualTo(3);
    assertThat(laterTerms).as("no vote request of term 3 was sent").isNotDone();
  }

  private static void holdVoteRequests(
      CompletableFuture<Void> secondTerm, CompletableFuture<Void> laterTerms) {
    CodeInjectionForTesting.put(
        SEND_REQUEST,
        (from, to, args) -> {
          if (args[0] instanceof RequestVoteRequestProto vote) {
            (vote.getCandidateTerm() == 2 ? secondTerm : laterTerms).join();
          }
          return true;
        });
  }

  private Optional<Thread> threadThatWaitsForVotes() throws IOException {
    String name = member("n1").getMemberId().toString();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread ->
            thread.getName().startsWith(name)
                && isIn(thread, "waitForResults")
                && isIn(thread, "poll"))
        .findAny();
  }

  private static boolean isIn(Thread thread, String method) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals(method));
  }
}
