package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.runtime.Writeback;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto.SnapshotChunkProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows a snapshot that arrives from the leader: it has the state machine check the snapshot's
 * size after the first chunk, syncs the file, and reports the progress. Not thread-safe.
 */
public final class SnapshotReceipt implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SnapshotReceipt.class);

  private static final long CHECK_MILLIS = 10;

  private LongSteps.@Nullable Step step;
  private @Nullable Writeback writeback;

  /**
   * Waits up to half an election timeout for an install in progress, and returns whether there is
   * none. Ratis would fail a transfer during an install only at its last chunk. The wait paces the
   * leader's attempts, between which it sends heartbeats.
   */
  public static boolean awaitPrevious(RaftServer.@Nullable Division server)
      throws InterruptedException {
    if (server == null || !(server.getStateMachine() instanceof KvStateMachine machine)) {
      return true;
    }
    long endNanos = System.nanoTime() + Timeouts.of(server).election().toNanos() / 2;
    while (machine.isInstalling() && System.nanoTime() - endNanos < 0) {
      LogWorkarounds.backlog(machine).awaitProgress(CHECK_MILLIS);
    }
    return !machine.isInstalling();
  }

  /** Delays a chunk by up to a heartbeat interval if the disk is slower than the transfer. */
  public void pace(RaftServer.@Nullable Division server) throws InterruptedException {
    if (writeback != null && server != null) {
      writeback.pace(Timeouts.of(server).heartbeat());
    }
  }

  /**
   * Must precede Ratis's handling of a chunk. The last chunk may block on the disk.
   *
   * @throws IOException if earlier chunks could not be written to disk
   */
  public void checkStored(SnapshotChunkProto next) throws IOException, InterruptedException {
    if (writeback != null) {
      writeback.check(next.getDone());
    }
  }

  /**
   * Counts a chunk that Ratis has handled.
   *
   * @param directory where Ratis stores the transfer. It has no file if Ratis rejected the chunk
   */
  public void received(SnapshotChunkProto chunk, Path directory, KvStateMachine machine) {
    if (chunk.getDone()) {
      close();
      return;
    }
    if (chunk.getRequestIndex() == 0) {
      begin(directory, machine);
    }
    long bytes = chunk.getFileChunksList().stream().mapToLong(c -> c.getData().size()).sum();
    if (step != null) {
      step.advance(bytes);
    }
    if (writeback != null) {
      writeback.written(bytes);
    }
  }

  private void begin(Path directory, KvStateMachine machine) {
    try {
      for (SnapshotFile partial : SnapshotFile.list(directory)) {
        machine.snapshots().admit(partial);
        close();
        step = machine.longSteps().begin("receiving a snapshot", partial.estimateLength());
        writeback = Writeback.ofTransfer(partial.file());
      }
    } catch (IOException e) {
      // The installation verifies the whole file.
      LOG.debug("cannot read the header of the snapshot in {}", directory, e);
    }
  }

  @Override
  public void close() {
    writeback = null;
    if (step != null) {
      step.close();
      step = null;
    }
  }
}
