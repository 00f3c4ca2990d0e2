package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

/** Shows that Ratis acknowledges or commits entries that it must not. */
class PlainAppendsTest extends PlainRatis {
  /** The leader counts three entries as replicated. */
  @Test
  void aFollowerAcknowledgesEntriesThatItNeverAppendsIfALongerRequestIsResent() throws Exception {
    CompletableFuture<Void> disk = gate();
    var _ = stallDisk(disk);
    start("n1");
    var original = send(entries(1, 0, 1));

    var resent = send(entries(1, 0, 3));
    disk.complete(null);

    assertThat(resultOf(original).getMatchIndex()).isZero();
    assertThat(resultOf(resent).getResult()).isEqualTo(AppendResult.SUCCESS);
    assertThat(resultOf(resent).getMatchIndex()).isEqualTo(2);
    assertThat(log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(1, 0));
  }

  @Test
  void withoutComposedAppendsAFollowerAcknowledgesAResentEntryBeforeItIsOnDisk() throws Exception {
    settings =
        properties -> RaftServerConfigKeys.Log.setAppendEntriesComposeEnabled(properties, false);
    var _ = stallDisk(gate());
    start("n1");
    var original = send(entries(1, 0, 1));

    append(entries(1, 0, 1));

    assertThat(original).isNotDone();
    assertThat(log().getFlushIndex()).isEqualTo(-1);
  }

  /** The leader of term 2 has committed another entry 0. */
  @Test
  void aHeartbeatWithoutAPreviousEntryCommitsAnEntryThatWasNeverCompared() throws Exception {
    start("n1");
    append(entries(1, 0, 1));

    append(entries(2, 0, 0).setLeaderCommit(0));

    assertThat(log().getLastCommittedIndex()).isZero();
    assertThat(log().getTermIndex(0)).isEqualTo(TermIndex.valueOf(1, 0));
  }

  @Test
  void aFollowerCommitsAnUnwrittenEntryWhileATruncationIsPending() throws Exception {
    start("n1");
    var replacement = replaceFiveEntriesWhileTheDiskHangs();

    append(entries(2, 1, 0).setLeaderCommit(0));

    assertThat(log().getLastCommittedIndex()).isZero();
    assertThat(replacement).isNotDone();
  }

  /** Only n2 has the committed entries on its disk. */
  @Test
  void aLeaderCountsItselfForUnwrittenEntriesWhileATruncationIsPending() throws Exception {
    start("n1", "n2");
    var replacement = replaceFiveEntriesWhileTheDiskHangs();

    startElection("n1");

    eventually(() -> log().getLastCommittedIndex() >= 1);
    assertThat(replacement).isNotDone();
  }

  /** Returns the reply to the new entry 0, which completes when that entry is on n1's disk. */
  private CompletableFuture<AppendEntriesReplyProto> replaceFiveEntriesWhileTheDiskHangs()
      throws Exception {
    append(entries(1, 0, 5));
    stateMachine().truncation = gate();
    var replacement = send(entries(2, 0, 1));
    eventually(() -> TermIndex.valueOf(2, 0).equals(log().getLastEntryTermIndex()));
    assertThat(log().getFlushIndex()).as("counts the replaced entries").isEqualTo(4);
    return replacement;
  }
}
