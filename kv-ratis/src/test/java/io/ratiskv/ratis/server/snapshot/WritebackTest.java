package io.ratiskv.ratis.server.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.SnapshotFile;
import io.ratiskv.statemachine.SnapshotPolicy;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.FutureTask;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WritebackTest {
  private final Queue<Runnable> syncs = new ArrayDeque<>();
  private Path file;
  private Writeback writeback;

  @BeforeEach
  void create(@TempDir Path directory) throws IOException {
    file = Files.createFile(directory.resolve("snapshot"));
    writeback = new Writeback(file, syncs::add);
  }

  @Test
  void oneSyncAtATimeStartsAfterEachStepAndDelaysNoChunk() throws Exception {
    writeback.written(Writeback.STEP_BYTES - 1);
    assertThat(syncs).isEmpty();
    writeback.written(1);
    writeback.written(Writeback.STEP_BYTES);
    writeback.check(false);

    syncs.remove().run();
    assertThat(syncs).isEmpty();
    writeback.written(1);
    assertThat(syncs).hasSize(1);
  }

  @Test
  void chunksWaitForTheDiskOnlyWhileItIsFarBehind() throws Exception {
    Duration forever = Duration.ofDays(1);
    writeback.written(Writeback.STEP_BYTES);
    writeback.written(Writeback.PACED_BYTES - 1);
    writeback.pace(forever);
    writeback.written(1);
    writeback.pace(Duration.ofMillis(1));

    FutureTask<Boolean> paced =
        new FutureTask<>(
            () -> {
              writeback.pace(forever);
              return true;
            });
    Thread receiver = new Thread(paced);
    receiver.start();
    await().until(() -> receiver.getState() == Thread.State.TIMED_WAITING);
    syncs.remove().run();

    assertThat(paced.get()).isTrue();
  }

  @Test
  void aFailedSyncIsNotHiddenByALaterOne() throws IOException {
    Files.delete(file);
    writeback.written(Writeback.STEP_BYTES);
    syncs.remove().run();
    Files.createFile(file);
    writeback.written(Writeback.STEP_BYTES);
    syncs.forEach(Runnable::run);

    assertThatThrownBy(() -> writeback.check(false))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("cannot sync the snapshot " + file);
  }

  @Test
  void aReceiptRejectsTheLastChunkOfAFileThatCouldNotBeSynced() throws IOException {
    Path partial = file.resolveSibling(SnapshotFile.name(1, 5));
    try (OutputStream out = Files.newOutputStream(partial)) {
      SnapshotWriter.write(KvState.empty(0, FeatureLevel.NEWEST).view(1, 5), out);
    }
    KvStateMachine machine =
        new KvStateMachine(
            SnapshotPolicy.DEFAULT,
            (reason, message, cause) -> {
              throw new AssertionError(message, cause);
            });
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

  @Test
  void theLastChunkWaitsForTheResultOfASyncInProgress() throws IOException {
    writeback.written(Writeback.STEP_BYTES);
    FutureTask<Boolean> last =
        new FutureTask<>(
            () -> {
              writeback.check(true);
              return true;
            });
    Thread receiver = new Thread(last);
    receiver.start();
    await().until(() -> receiver.getState() == Thread.State.WAITING);

    Files.delete(file);
    syncs.remove().run();

    assertThatThrownBy(last::get).hasCauseInstanceOf(IOException.class);
  }
}
