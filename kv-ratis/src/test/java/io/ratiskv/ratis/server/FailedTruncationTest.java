package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ratiskv.ratis.RatisInternals;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Tests a follower whose file system fails while it truncates its log. */
class FailedTruncationTest extends ScriptedLeader {
  @Test
  void theLogFailsAndGetsNoFurtherSegment() throws Exception {
    start(true);
    RaftServer.Division n1 = failToTruncate();

    await().until(() -> RaftServers.hasLogFailed(n1));
    Object worker = RatisInternals.get(n1.getRaftLog(), "fileLogWorker");
    assertThat(RatisInternals.get(worker, "running")).isEqualTo(false);
    n1.getRaftServer().close();
    assertThat(segment(n1, 2)).doesNotExist();
    assertThat(n1.getRaftLog().getFlushIndex()).isEqualTo(1);
  }

  @Test
  void noSnapshotIsInstalledBesideTheEntriesThatItContradicts() throws Exception {
    start(true);
    RaftServer.Division n1 = appendToABrokenSegment();

    var _ = install(true);

    assertThat(reply()).isEqualTo(Status.Code.INTERNAL);
    assertThat(RaftServers.hasLogFailed(n1)).isTrue();
    assertThat(n1.getRaftLog().getSnapshotIndex()).isEqualTo(-1);
  }

  @Test
  void aTruncationThatSucceedsIsNoFailure() throws Exception {
    start(true);
    RaftServer.Division n1 = replaceEntriesWhileTheDiskHangs();
    disk.countDown();

    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    assertThat(RaftServers.hasLogFailed(n1)).isFalse();
  }

  /** If this fails, Ratis now stops by itself: remove FailedTruncations. */
  @Test
  void ratisItselfCreatesASecondOpenSegment() throws Exception {
    start(false);
    RaftServer.Division n1 = failToTruncate();

    await().until(() -> Files.exists(segment(n1, 2)));
    assertThat(segment(n1, 0)).exists();
    assertThat(RaftServers.hasLogFailed(n1)).isFalse();
  }

  /** Replaces the entries from 2 on, as a new leader does. */
  private RaftServer.Division failToTruncate() throws Exception {
    RaftServer.Division n1 = appendToABrokenSegment();
    send(entries(2, 2, 1).setPreviousLog(TermIndex.valueOf(1, 1).toProto()));
    return n1;
  }

  private RaftServer.Division appendToABrokenSegment() throws Exception {
    RaftServer.Division n1 = servers.division(servers.running().get(0));
    append(1, 8);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    // Permissions would not stop root.
    Files.delete(segment(n1, 0));
    Files.createDirectory(segment(n1, 0));
    return n1;
  }

  private static Path segment(RaftServer.Division server, long first) {
    Path log = server.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    return log.resolve("log_inprogress_" + first);
  }
}
