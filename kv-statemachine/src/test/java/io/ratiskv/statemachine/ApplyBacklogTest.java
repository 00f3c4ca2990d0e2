package io.ratiskv.statemachine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ApplyBacklogTest {
  private final KvStateMachine machine =
      new KvStateMachine(SnapshotPolicy.DEFAULT, (reason, message, cause) -> {});
  private final ApplyBacklog backlog = machine.backlog();

  @Test
  void theTransactionsThatASnapshotSkipsKeepNoData() {
    TransactionContext skipped = append(1, 1, "skipped");
    TransactionContext next = append(1, 2, "next");

    backlog.release(1);

    assertThat(skipped.getLogEntry().getStateMachineLogEntry().getLogData()).isEmpty();
    assertThatThrownBy(() -> ApplyBacklog.dataOf(skipped)).hasMessageContaining("released");
    assertThat(ApplyBacklog.dataOf(next).toStringUtf8()).isEqualTo("next");
    assertThat(backlog.bytes()).isEqualTo(ApplyBacklog.ENTRY_BYTES + 4);
  }

  @Test
  void aReplacedEntryIsNoLongerCounted() {
    append(1, 1, "replaced");
    TransactionContext replacement = append(2, 1, "new");

    assertThat(backlog.bytes()).isEqualTo(ApplyBacklog.ENTRY_BYTES + 3);
    assertThat(ApplyBacklog.dataOf(replacement).toStringUtf8()).isEqualTo("new");
  }

  private TransactionContext append(long term, long index, String data) {
    return machine.startTransaction(
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setStateMachineLogEntry(
                StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFromUtf8(data)))
            .build(),
        RaftPeerRole.FOLLOWER);
  }
}
