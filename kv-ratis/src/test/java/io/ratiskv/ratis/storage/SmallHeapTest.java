package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Operations;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.decode.ReplayRules;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.testing.Slow;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server whose heap can't hold its data. */
@Slow
class SmallHeapTest {
  /** The data size of a 1-byte key with a 1000-byte value, plus 100 bytes of overhead. */
  private static final long DATA = 1_101;

  @TempDir Path temp;
  private RaftDirectory raft;

  @BeforeEach
  void write() throws IOException {
    try (DataDirectory directory =
        DataDirectory.open(temp.resolve("data"), new ServerIdentity("c", "n1"))) {
      raft = directory.raftDirectory();
    }
    KvState state = KvState.empty();
    state.apply(1, 1, entry(), EntryListener.NONE);
    Files.createDirectories(raft.snapshots());
    Path file = raft.snapshots().resolve(SnapshotFile.name(1, 1));
    try (OutputStream out = Files.newOutputStream(file)) {
      SnapshotWriter.write(state.view(1, 1), out);
    }
  }

  private static byte[] entry() {
    Operation put =
        Operation.newBuilder()
            .setKind(Operation.Kind.PUT)
            .setKey(ByteString.copyFromUtf8("k"))
            .setValue(ByteString.copyFrom(new byte[1_000]))
            .build();
    Batch batch =
        Batch.newBuilder()
            .setSession(1)
            .setSequence(1)
            .setFirstUnanswered(1)
            .setOperations(Operations.newBuilder().addOperation(put).build().toByteString())
            .build();
    OpenSession open = OpenSession.newBuilder().setNonce(ByteString.copyFrom(new byte[16])).build();
    return LogEntry.newBuilder()
        .setFeatureLevel(ReplayRules.BASIC)
        .addCommands(Command.newBuilder().setOpen(open))
        .addCommands(Command.newBuilder().setBatch(batch))
        .build()
        .toByteArray();
  }

  @Test
  void aServerDoesNotStartWithAHeapThatIsSmallerThanItsSnapshot() throws IOException {
    raft.checkHeap(DATA);
    assertThatThrownBy(() -> raft.checkHeap(DATA - 1))
        .isInstanceOf(IOException.class)
        .hasMessage(
            "the snapshot has 1101 bytes of data, but the heap has only 1100 bytes. Raise"
                + " -Xmx in KV_JAVA_OPTS");
  }
}
