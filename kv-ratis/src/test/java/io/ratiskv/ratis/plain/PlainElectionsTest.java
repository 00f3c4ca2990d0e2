package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;

/** Shows that Ratis can elect a leader that lacks a committed entry, or a quorum of votes. */
class PlainElectionsTest extends PlainRatis {
  /** With n1's help, n2 commits entry 1, and n3 wins the next term without it. */
  @Test
  void aFollowerAcknowledgesAnEntryAfterItHasVotedForACandidateThatLacksIt() throws Exception {
    CompletableFuture<Void> disk = gate();
    var unused = stallDisk(disk);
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

  @Test
  void aCandidateLeadsALaterTermWithTheVotesOfAnEarlierOne() throws Exception {
    start("n1", "n2");
    append(entries(1, 0, 1));
    CompletableFuture<Void> secondTerm = gate();
    CompletableFuture<Void> laterTerms = gate();
    CodeInjectionForTesting.put(
        SEND_REQUEST,
        (from, to, args) -> {
          if (args[0] instanceof RequestVoteRequestProto vote) {
            (vote.getCandidateTerm() == 2 ? secondTerm : laterTerms).join();
          }
          return true;
        });
    startElection("n1");
    eventually(() -> threadThatWaitsForVotes().isPresent());
    Thread election = threadThatWaitsForVotes().orElseThrow();

    // The server's lock delays that thread between winning term 2 and becoming the leader.
    RaftServer.Division n1 = member("n1");
    synchronized (n1) {
      secondTerm.complete(null);
      eventually(
          () ->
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

  private Optional<Thread> threadThatWaitsForVotes() throws IOException {
    String name = member("n1").getMemberId().toString();
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(name) && isIn(thread, "waitForResults"))
        .findAny();
  }

  private static boolean isIn(Thread thread, String method) {
    return Arrays.stream(thread.getStackTrace())
        .anyMatch(frame -> frame.getMethodName().equals(method));
  }
}
