package io.ratiskv.service.readindex;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.RatisRaft.Voter;
import io.ratiskv.service.StubbedRaft;
import io.ratiskv.service.commit.LeadershipCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The leader is in term 7, and its commit index is 42. */
class ReadIndexTest {
  private static final long TERM = 7;
  private static final long COMMITTED = 42;

  private final List<Long> told = new ArrayList<>();
  private LongConsumer answers = answer -> {};

  @Test
  void theLeadershipCheckSucceedsIfAMajorityIsInNoLaterTerm() {
    check(3);
    assertThat(told).isEmpty();

    answers.accept(TERM);
    assertThat(told).containsExactly(COMMITTED);

    // Later answers don't matter.
    answers.accept(TERM + 1);
    assertThat(told).hasSize(1);
  }

  @Test
  void aServerInAnEarlierTermCountsForTheMajority() {
    check(3);
    answers.accept(TERM - 2);
    assertThat(told).containsExactly(COMMITTED);
  }

  /** It may have voted for another leader. */
  @Test
  void aServerInALaterTermDoesNotCount() {
    check(5);
    answers.accept(TERM);
    answers.accept(TERM + 1);
    answers.accept(TERM + 1);
    assertThat(told).isEmpty();
    answers.accept(TERM);
    assertThat(told).containsExactly(COMMITTED);
  }

  @Test
  void moreThanHalfOfTwoOrFourServersMustAnswer() {
    check(2);
    assertThat(told).isEmpty();
    answers.accept(TERM);
    assertThat(told).containsExactly(COMMITTED);

    told.clear();
    check(4);
    answers.accept(TERM);
    assertThat(told).isEmpty();
    answers.accept(TERM);
    assertThat(told).containsExactly(COMMITTED);
  }

  @Test
  void aSingleServerNeedsNobody() {
    check(1);
    assertThat(told).containsExactly(COMMITTED);
  }

  @Test
  void theLeadershipCheckFailsIfTheServerDoesNotBelieveThatItLeads() {
    StubbedRaft follower =
        new StubbedRaft("n1")
            .answer("getCurrentTerm", TERM)
            .answer("isLeaderReady", false)
            .answer("getLastCommittedIndex", COMMITTED);
    new ReadIndex(follower.raft(), null, new PeerGate()).begin(told::add);
    assertThat(told).containsExactly(LeadershipCheck.FAILED);
  }

  private void check(int members) {
    List<Voter> others =
        IntStream.rangeClosed(2, members)
            .mapToObj(i -> new Voter("n" + i, "n" + i + ":7001"))
            .toList();
    answers = ReadIndex.proof(new RatisRaft.Lead(TERM, COMMITTED, others), told::add);
  }
}
