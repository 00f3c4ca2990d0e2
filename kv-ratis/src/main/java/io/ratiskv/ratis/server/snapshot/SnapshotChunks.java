package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.settings.RaftSettings;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.com.google.common.collect.Iterables;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * The buffers in which a leader sends snapshots to one follower.
 *
 * <p>Ratis 3.3.0 keeps each request in a timer until its timeout, even after it was acknowledged
 * ({@code StreamObserverWithTimeout}), so a transfer would put the whole snapshot on the heap. Here
 * the requests share a few buffers. A buffer is reused only after the follower has acknowledged its
 * chunk, or the transfer has failed.
 *
 * <p>Ratis also puts the configuration into every request, and the follower writes and syncs {@code
 * raft-meta.conf} for each one. Here only the first and the last request have it.
 *
 * <p>Used only by the thread of the log appender.
 */
public final class SnapshotChunks {
  /** One buffer for each chunk in flight, one for the chunk waiting to be sent, and a spare. */
  private final byte[][] buffers = new byte[RaftSettings.SNAPSHOT_WINDOW + 2][0];

  /** Returns the same requests, with their data in this object's buffers. */
  public Iterable<InstallSnapshotRequestProto> of(Iterable<InstallSnapshotRequestProto> requests) {
    return Iterables.transform(requests, this::inBuffer);
  }

  private InstallSnapshotRequestProto inBuffer(InstallSnapshotRequestProto request) {
    InstallSnapshotRequestProto.Builder copy = request.toBuilder();
    // Ratis puts exactly one chunk into each request.
    FileChunkProto.Builder chunk = copy.getSnapshotChunkBuilder().getFileChunksBuilder(0);
    ByteString data = chunk.getData();
    int slot = request.getSnapshotChunk().getRequestIndex() % buffers.length;
    if (buffers[slot].length < data.size()) {
      buffers[slot] = new byte[data.size()];
    }
    data.copyTo(buffers[slot], 0);
    chunk.setData(UnsafeByteOperations.unsafeWrap(buffers[slot], 0, data.size()));
    if (request.getSnapshotChunk().getRequestIndex() > 0 && !request.getSnapshotChunk().getDone()) {
      copy.clearLastRaftConfigurationLogEntryProto();
    }
    return copy.build();
  }
}
