package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;

/** Shows that neither of Ratis's two linearizable reads is linearizable. */
class PlainReadsTest extends PlainRatis {
  @Test
  void aPartitionedLeaderReturnsAnOverwrittenValueToALinearizableRead() throws Exception {
    settings =
        properties -> {
          RaftServerConfigKeys.Read.setOption(
              properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
          // A metadata entry would move the commit index at an unknown time after the write.
          RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        };
    start("n1", "n2", "n3");
    append(entries(1, 0, 1));
    elect("n1");
    write("n1", "old");
    assertThat(read("n1")).as("a quorum confirms this read").isEqualTo("old");
    eventually(() -> hasAllEntries("n2") && hasAllEntries("n3"));

    partition("n1");
    elect("n2");
    write("n2", "new");

    assertThat(read("n1")).isEqualTo("old");
  }

  /** A leader lease assumes that a follower refuses to vote for some time after a heartbeat. */
  @Test
  void aFollowerVotesRightAfterAHeartbeatThatRenewsItsLeadersLease() throws Exception {
    settings =
        properties -> {
          RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, true);
          RaftServerConfigKeys.Rpc.setTimeoutMin(properties, NEVER);
        };
    start("n1");
    append(entries(1, 0, 1));
    TermIndex last = TermIndex.valueOf(1, 0);
    append(entries(1, 1, 0));
    assertThat(votesFor(candidate(1, last).setPreVote(true))).as("the leader is alive").isFalse();

    // n3 has won its pre-vote before that heartbeat.
    assertThat(votesFor(candidate(2, last))).isTrue();
  }

  private boolean hasAllEntries(String id) throws IOException {
    return member(id).getRaftLog().getFlushIndex() == log().getNextIndex() - 1;
  }

  private static void partition(String id) {
    RaftPeerId isolated = RaftPeerId.valueOf(id);
    CodeInjectionForTesting.Code drop =
        (to, from, args) -> {
          if (isolated.equals(to) || isolated.equals(from)) {
            throw new IllegalStateException(id + " is partitioned");
          }
          return true;
        };
    CodeInjectionForTesting.put(RECEIVE_ENTRIES, drop);
    CodeInjectionForTesting.put(RECEIVE_VOTE_REQUEST, drop);
  }
}
