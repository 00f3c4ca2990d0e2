package io.ratiskv.ratis.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.util.Map;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class ApplyBacklogTest {
  private final KvStateMachine machine =
      new KvStateMachine(
          SnapshotPolicy.DEFAULT,
          StorageConfig.DEFAULT,
          LongSteps.logged(),
          (reason, message, cause) -> {},
          new LogWorkarounds(),
          entry -> {},
          () -> {});
  private final ApplyBacklog backlog = LogWorkarounds.backlog(machine);

  @Test
  void theEntriesThatASnapshotSkipsAreNoLongerCounted() {
    append(1, 1, "skipped");
    append(1, 2, "next");

    backlog.skip(1);

    assertThat(backlog.bytes()).isEqualTo(ApplyBacklog.ENTRY_BYTES + 4);
  }

  @Test
  void aReplacedEntryIsNoLongerCounted() {
    append(1, 1, "replaced");
    append(2, 1, "new");

    assertThat(backlog.bytes()).isEqualTo(ApplyBacklog.ENTRY_BYTES + 3);
  }

  @Test
  void theOldestUnappliedEntriesAreListedUpToASize() {
    append(1, 1, "applied");
    append(1, 2, "two");
    append(1, 3, "three");
    append(1, 4, "four");
    backlog.release(1);

    assertThat(machine.logListener().unapplied(11))
        .containsExactly(
            Map.entry(2L, ByteString.copyFromUtf8("two")),
            Map.entry(3L, ByteString.copyFromUtf8("three")));
  }

  private void append(long term, long index, String data) {
    var _ =
        machine.startTransaction(
            LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(
                    StateMachineLogEntryProto.newBuilder()
                        .setLogData(ByteString.copyFromUtf8(data)))
                .build(),
            RaftPeerRole.FOLLOWER);
  }
}
