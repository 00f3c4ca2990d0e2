package io.ratiskv.ratis.server.snapshot;

import io.ratiskv.ratis.server.settings.RaftSettings;
import java.time.Duration;
import java.util.Iterator;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;

/**
 * Packs the chunks of a snapshot into the requests that a leader sends to one follower. On a fast
 * link, a request takes several chunks: see {@link ChunkRate}.
 *
 * <p>Ratis keeps each request in a timer until its timeout, even after it was acknowledged ({@code
 * StreamObserverWithTimeout}), so a transfer would put the whole snapshot on the heap. Here the
 * requests share a few buffers. A buffer is reused only after the follower has acknowledged its
 * chunk, or the transfer has failed.
 *
 * <p>Ratis also puts the configuration into every request, and the follower writes and syncs {@code
 * raft-meta.conf} for each one. Here only the first and the last request have it.
 *
 * <p>Used only by the thread of the log appender.
 */
public final class SnapshotChunks {
  /** One buffer for each chunk in flight or in the request that waits to be sent, and a spare. */
  private final byte[][] buffers =
      new byte[RaftSettings.SNAPSHOT_WINDOW_CHUNKS + ChunkRate.MAX_PER_REQUEST + 1][0];

  private final Duration electionTimeout;
  private final BooleanSupplier hasOtherQuorum;
  private final LongSupplier nanoTime;

  /**
   * Creates the buffers for one follower.
   *
   * @param hasOtherQuorum returns whether a quorum responds to the leader without that follower
   */
  public SnapshotChunks(
      Duration electionTimeout, BooleanSupplier hasOtherQuorum, LongSupplier nanoTime) {
    this.hasOtherQuorum = hasOtherQuorum;
    this.electionTimeout = electionTimeout;
    this.nanoTime = nanoTime;
  }

  /**
   * Returns requests with the same data, in this object's buffers.
   *
   * @param chunks the requests for one file, with one chunk each
   */
  public Iterable<InstallSnapshotRequestProto> of(Iterable<InstallSnapshotRequestProto> chunks) {
    return () -> new Requests(chunks.iterator());
  }

  private final class Requests implements Iterator<InstallSnapshotRequestProto> {
    private final Iterator<InstallSnapshotRequestProto> chunks;
    private final ChunkRate rate =
        new ChunkRate(electionTimeout, hasOtherQuorum, nanoTime.getAsLong());
    private int index;

    Requests(Iterator<InstallSnapshotRequestProto> chunks) {
      this.chunks = chunks;
    }

    @Override
    public boolean hasNext() {
      return chunks.hasNext();
    }

    @Override
    public InstallSnapshotRequestProto next() {
      int count = rate.nextRequest(nanoTime.getAsLong());
      InstallSnapshotRequestProto last = chunks.next();
      long offset = file(last).getOffset();
      ByteString data = inBuffer(last);
      // An empty chunk stands for a heartbeat, and must leave now.
      for (int i = 1; i < count && !file(last).getDone() && !file(last).getData().isEmpty(); i++) {
        last = chunks.next();
        data = data.concat(inBuffer(last));
      }
      // The last chunk says whether the file is complete, and has its digest.
      InstallSnapshotRequestProto.Builder request = last.toBuilder();
      request
          .getSnapshotChunkBuilder()
          .setRequestIndex(index)
          .getFileChunksBuilder(0)
          .setChunkIndex(index)
          .setOffset(offset)
          .setData(data);
      if (index > 0 && !last.getSnapshotChunk().getDone()) {
        request.clearLastRaftConfigurationLogEntryProto();
      }
      index++;
      return request.build();
    }
  }

  private static FileChunkProto file(InstallSnapshotRequestProto chunk) {
    return chunk.getSnapshotChunk().getFileChunks(0);
  }

  private ByteString inBuffer(InstallSnapshotRequestProto chunk) {
    ByteString data = file(chunk).getData();
    int slot = chunk.getSnapshotChunk().getRequestIndex() % buffers.length;
    if (buffers[slot].length < data.size()) {
      buffers[slot] = new byte[data.size()];
    }
    data.copyTo(buffers[slot], 0);
    return UnsafeByteOperations.unsafeWrap(buffers[slot], 0, data.size());
  }
}
