package io.ratiskv.ratis.storage;

import static org.assertj.core.api.Assertions.assertThat;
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
import java.util.ArrayList;
import java.util.List;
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
  void createDirectory() throws IOException {
    try (DataDirectory directory =
        DataDirectory.open(temp.resolve("data"), new ServerIdentity("c", "n1"))) {
      raft = directory.raftDirectory();
    }
    Files.createDirectories(raft.snapshots());
  }

  private void writeSnapshot(int keys, int valueBytes) throws IOException {
    KvState state = KvState.empty();
    for (int i = 1; i <= keys; i++) {
      state.apply(1, i, entry(i, valueBytes), EntryListener.NONE);
    }
    Path file = raft.snapshots().resolve(SnapshotFile.name(1, keys));
    try (OutputStream out = Files.newOutputStream(file)) {
      SnapshotWriter.write(state.view(1, keys), out);
    }
  }

  private static byte[] entry(int sequence, int valueBytes) {
    Operation put =
        Operation.newBuilder()
            .setKind(Operation.Kind.PUT)
            .setKey(ByteString.copyFrom(new byte[] {(byte) sequence}))
            .setValue(ByteString.copyFrom(new byte[valueBytes]))
            .build();
    Batch batch =
        Batch.newBuilder()
            .setSession(1)
            .setSequence(sequence)
            .setFirstUnanswered(sequence)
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
    writeSnapshot(1, 1_000);
    raft.checkHeap(DATA);
    assertThatThrownBy(() -> raft.checkHeap(DATA - 1))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("but the heap has only");
  }

  /** Loads the snapshot in a directory into a heap of 128 MiB that is mostly taken. */
  static final class Load {
    static final List<byte[]> TAKEN = new ArrayList<>();

    private Load() {}

    public static void main(String[] arguments) throws IOException {
      for (int i = 0; i < 900; i++) {
        TAKEN.add(new byte[100_000]);
      }
      try {
        var _ = SnapshotFile.list(Path.of(arguments[0])).get(0).load();
      } catch (OutOfMemoryError e) {
        System.out.println(e.getMessage());
      }
    }
  }

  @Test
  void aLoadThatFillsTheHeapReportsTheSizeOfTheDataAndTheHeapThatItNeeds() throws IOException {
    writeSnapshot(100, 1 << 19);

    try (ChildProcess child = ChildProcess.start(Load.class, raft.snapshots().toString())) {
      assertThat(child.readLine()).contains("at least 50 MiB", "-Xmx256m");
    }
  }
}
