package io.ratiskv.ratis.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;

/** Tests the commit index that a follower reports while entry 3 waits for its disk. */
class ReportedCommitTest extends ScriptedLeader {
  @Test
  void aFollowerReportsOnlyWhatIsOnItsDiskAsCommitted() throws Exception {
    start(true);

    assertThat(replyToAHeartbeatThatCommitsEntry3()).isEqualTo(2L);
  }

  private Object replyToAHeartbeatThatCommitsEntry3() throws Exception {
    append(1, 5);
    assertThat(reply()).isEqualTo(AppendResult.SUCCESS);
    RaftServers.stallTruncations(n1(), disk);
    send(entries(2, 3, 1).setPreviousLog(TermIndex.valueOf(1, 2).toProto()));
    await().until(() -> TermIndex.valueOf(2, 3).equals(n1().getRaftLog().getLastEntryTermIndex()));

    RaftServerProtocolServiceGrpc.newStub(channel)
        .appendEntries(observer(AppendEntriesReplyProto::getFollowerCommit))
        .onNext(entries(2, 4, 0).setLeaderCommit(3).setServerRequest(to("n1")).build());
    return reply();
  }
}
