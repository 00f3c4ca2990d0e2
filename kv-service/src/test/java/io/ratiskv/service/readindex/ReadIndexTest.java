package io.ratiskv.service.readindex;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.RatisRaft.Voter;
import io.ratiskv.service.commit.LeadershipCheck;
import io.ratiskv.service.commit.StubbedRaft;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the quorum rule for a leader in term 7 whose commit index is 42. */
class ReadIndexTest {
  private static final long TERM = 7;
  private static final long COMMITTED = 42;

  private final List<Long> results = new ArrayList<>();
  private LongConsumer terms = term -> {};

  @Test
  void theLeadershipCheckSucceedsIfAMajorityIsInNoLaterTerm() {
    check(3);
    assertThat(results).isEmpty();

    terms.accept(TERM);
    assertThat(results).containsExactly(COMMITTED);

    // Later responses are ignored.
    terms.accept(TERM + 1);
    assertThat(results).hasSize(1);
  }

  @Test
  void aServerInAnEarlierTermCountsForTheMajority() {
    check(3);
    terms.accept(TERM - 2);
    assertThat(results).containsExactly(COMMITTED);
  }

  /** A server in a later term may have voted for another leader. */
  @Test
  void aServerInALaterTermDoesNotCount() {
    check(5);
    terms.accept(TERM);
    terms.accept(TERM + 1);
    terms.accept(TERM + 1);
    assertThat(results).isEmpty();
    terms.accept(TERM);
    assertThat(results).containsExactly(COMMITTED);
  }

  @Test
  void moreThanHalfOfTwoOrFourServersMustRespond() {
    check(2);
    assertThat(results).isEmpty();
    terms.accept(TERM);
    assertThat(results).containsExactly(COMMITTED);

    results.clear();
    check(4);
    terms.accept(TERM);
    assertThat(results).isEmpty();
    terms.accept(TERM);
    assertThat(results).containsExactly(COMMITTED);
  }

  @Test
  void aSingleServerConfirmsItsLeadershipWithoutQueries() {
    check(1);
    assertThat(results).containsExactly(COMMITTED);
  }

  @Test
  void theLeadershipCheckFailsOnAFollower() {
    StubbedRaft follower =
        new StubbedRaft("n1")
            .answer("getCurrentTerm", TERM)
            .answer("isLeaderReady", false)
            .answer("getLastCommittedIndex", COMMITTED);
    new ReadIndex(follower.raft(), null, new PeerGate()).begin(results::add);
    assertThat(results).containsExactly(LeadershipCheck.FAILED);
  }

  private void check(int members) {
    List<Voter> others =
        IntStream.rangeClosed(2, members)
            .mapToObj(i -> new Voter("n" + i, "n" + i + ":7001"))
            .toList();
    terms = ReadIndex.quorumCounter(new RatisRaft.Lead(TERM, COMMITTED, others), results::add);
  }
}
