package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.LogListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.runtime.Writeback;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotReceiptTest {
  @Test
  void aReceiptRejectsTheLastChunkOfAFileThatCouldNotBeSynced(@TempDir Path directory)
      throws IOException {
    Path partial = directory.resolve(SnapshotFile.name(1, 5));
    try (OutputStream out = Files.newOutputStream(partial)) {
      SnapshotWriter.write(KvState.empty(0, FeatureLevel.NEWEST).view(1, 5), out);
    }
    KvStateMachine machine =
        new KvStateMachine(
            SnapshotPolicy.DEFAULT,
            StorageConfig.DEFAULT,
            LongSteps.logged(),
            (reason, message, cause) -> {
              throw new AssertionError(message, cause);
            },
            new LogListener() {},
            entry -> {},
            () -> {});
    SnapshotChunkProto.Builder chunk = SnapshotChunkProto.newBuilder();
    ByteString step = ByteString.copyFrom(new byte[(int) Writeback.STEP_BYTES]);
    try (SnapshotReceipt receipt = new SnapshotReceipt()) {
      receipt.received(chunk.build(), partial.getParent(), machine);
      Files.delete(partial);
      chunk.setRequestIndex(1).addFileChunks(FileChunkProto.newBuilder().setData(step));
      receipt.received(chunk.build(), partial.getParent(), machine);

      assertThatThrownBy(() -> receipt.checkStored(chunk.setDone(true).build()))
          .hasMessageContaining("cannot sync the snapshot " + partial);
    }
  }
}
