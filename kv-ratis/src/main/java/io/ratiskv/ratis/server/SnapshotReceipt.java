package io.ratiskv.ratis.server;

import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.LongSteps;
import io.ratiskv.statemachine.SnapshotFile;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows a snapshot that arrives from the leader: it has the state machine check the snapshot's
 * size after the first chunk, and reports the progress. Not thread-safe.
 */
final class SnapshotReceipt implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceipt.class);

  private LongSteps.@Nullable Step step;

  /**
   * Counts a chunk that Ratis has handled.
   *
   * @param directory where Ratis stores the transfer. It has no file if Ratis rejected the chunk
   */
  void received(SnapshotChunkProto chunk, Path directory, KvStateMachine machine) {
    if (chunk.getDone()) {
      close();
      return;
    }
    if (chunk.getRequestIndex() == 0) {
      begin(directory, machine);
    }
    if (step != null) {
      step.advance(chunk.getFileChunksList().stream().mapToLong(c -> c.getData().size()).sum());
    }
  }

  private void begin(Path directory, KvStateMachine machine) {
    try {
      for (SnapshotFile partial : SnapshotFile.list(directory)) {
        machine.admitSnapshot(partial);
        close();
        step = machine.longSteps().begin("receiving a snapshot", partial.estimateLength());
      }
    } catch (IOException e) {
      // The installation verifies the whole file.
      LOG.debug("cannot read the header of the snapshot in {}", directory, e);
    }
  }

  @Override
  public void close() {
    if (step != null) {
      step.close();
      step = null;
    }
  }
}
