package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.server.snapshot.SnapshotInstaller;
import io.ratiskv.ratis.server.snapshot.SnapshotReceipt;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits the snapshot chunks of one call from a leader, and deletes the files of an incomplete
 * transfer when the call ends. Requests arrive sequentially.
 */
final class IncomingSnapshot {
  private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshot.class);

  private final PeerCall<?, ?> call;
  private final RaftServer server;
  private final AtomicLong leaderProgress;
  private final SnapshotReceipt receipt = new SnapshotReceipt();

  /** Where Ratis stores the snapshot that arrives on this call; null if none does. */
  private volatile @Nullable Path transfer;

  IncomingSnapshot(PeerCall<?, ?> call, RaftServer server, AtomicLong leaderProgress) {
    this.call = call;
    this.server = server;
    this.leaderProgress = leaderProgress;
  }

  /**
   * Returns whether Ratis may handle a chunk. If not, the call is closed. The first chunk blocks
   * while the previous snapshot is being loaded, and the others briefly if the disk is slow.
   */
  boolean admit(InstallSnapshotRequestProto request) throws InterruptedException {
    transfer = transfer == null ? transferDirectory(request) : transfer;
    if (division(request) != null) {
      leaderProgress.accumulateAndGet(
          request.getSnapshotChunk().getTermIndex().getIndex(), Math::max);
    }
    if (call.isClosed()) {
      return false;
    }
    if (request.getSnapshotChunk().getRequestIndex() == 0
        && !SnapshotReceipt.awaitPrevious(division(request))) {
      call.fail(Status.UNAVAILABLE, "the previous snapshot is still being loaded");
      return false;
    }
    receipt.pace(division(request));
    // The installer checks the last chunk, once no new term or transfer can invalidate it.
    return request.getSnapshotChunk().getDone() || isStored(request);
  }

  /** Returns whether the chunks before this one could be stored. If not, the call is closed. */
  private boolean isStored(InstallSnapshotRequestProto request) {
    try {
      receipt.checkStored(request.getSnapshotChunk());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      call.fail(Status.UNAVAILABLE, "the server is stopping");
      return false;
    } catch (IOException e) {
      LOG.warn("{}. The leader will send it again; check the disk", e.getMessage());
      call.fail(Status.UNAVAILABLE, "cannot store the snapshot");
      return false;
    }
    return true;
  }

  /** Passes an admitted chunk to Ratis, on the calling thread. */
  void handle(InstallSnapshotRequestProto request, Runnable ratis) {
    Context.current().withValue(SnapshotInstaller.IS_STORED, () -> isStored(request)).run(ratis);
    Path directory = transfer;
    if (directory != null) {
      RaftServer.Division division = division(request);
      if (division != null && division.getStateMachine() instanceof KvStateMachine machine) {
        receipt.received(request.getSnapshotChunk(), directory, machine);
      }
    }
  }

  /**
   * Deletes an incomplete snapshot. After a complete transfer Ratis has renamed the directory, so
   * nothing is deleted.
   */
  void ended() {
    receipt.close();
    Path directory = transfer;
    try {
      if (directory != null) {
        FileUtils.deleteFully(directory);
      }
    } catch (IOException e) {
      LOG.warn("Cannot delete the incomplete snapshot {}: {}", directory, e.toString());
    }
  }

  /**
   * Returns the temporary directory of a snapshot transfer; null if the request is not for this
   * cluster, or its id is not a plain file name.
   */
  private @Nullable Path transferDirectory(InstallSnapshotRequestProto request) {
    RaftServer.Division division = division(request);
    String id = request.getSnapshotChunk().getRequestId();
    if (division == null || !id.matches("[\\w-]+")) {
      return null;
    }
    Path temporary = division.getRaftStorage().getStorageDir().getTmpDir().toPath();
    return temporary.resolve("snapshot-" + id);
  }

  private RaftServer.@Nullable Division division(InstallSnapshotRequestProto request) {
    return PeerRequests.division(server, request.getServerRequest());
  }
}
