package io.ratiskv.ratis.plain;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.DataQueue;
import org.junit.jupiter.api.Test;

/** Shows that a snapshot install in Ratis leaves a wrong log, or a wrong vote. */
class PlainSnapshotsTest extends PlainRatis {
  @Test
  void aSnapshotKeepsALogThatContradictsIt() throws Exception {
    start("n1");
    append(entries(1, 0, 9));

    assertThat(install(snapshot())).isEqualTo(InstallSnapshotResult.SUCCESS);
    eventually(() -> stateMachine().getLatestSnapshot() != null);

    TermIndex contradicting = TermIndex.valueOf(1, 8);
    assertThat(log().getLastEntryTermIndex()).isEqualTo(contradicting);
    assertThat(votesFor(candidate(3, contradicting))).as("it lacks the snapshot").isTrue();
  }

  @Test
  void aSnapshotDropsTheQueuedWritesOfEntriesThatStayInTheLog() throws Exception {
    CompletableFuture<DataQueue<?>> writes = stallDisk(gate());
    start("n1");
    var _ = send(entries(2, 0, 9));
    eventually(() -> log().getNextIndex() == 9);
    assertThat(resultOf(writes).getNumElements()).isPositive();

    assertThat(install(snapshot())).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(resultOf(writes).getNumElements()).isZero();
    assertThat(log().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(2, 8));
  }

  @Test
  void aServerThatLoadsASnapshotVotesForACandidateThatLacksIt() throws Exception {
    start("n1");
    TermIndex older = TermIndex.valueOf(1, 4);
    stateMachine().load = gate();
    assertThat(install(snapshot())).isEqualTo(InstallSnapshotResult.SUCCESS);

    assertThat(votesFor(candidate(3, older))).isTrue();

    stateMachine().load.complete(null);
    eventually(() -> stateMachine().getLatestSnapshot() != null);
    assertThat(votesFor(candidate(4, older))).as("after the load").isFalse();
  }
}
