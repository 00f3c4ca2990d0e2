package io.ratiskv.client.internal.stream;

import io.ratiskv.protocol.v1.WatchReply;
import java.lang.ref.SoftReference;
import org.jspecify.annotations.Nullable;

/**
 * Merges the replies of one version of a watch. An incomplete state that keeps growing in a nearly
 * full heap is only softly reachable. If it exceeds the heap, the JVM therefore discards it,
 * instead of throwing an {@link OutOfMemoryError} in whichever thread allocates next. While the
 * heap has room it is held strongly, because ZGC also clears soft references when it merely falls
 * behind. Not thread-safe.
 */
final class PartialReply {
  /**
   * How much may arrive after the heap last had room, before the replies may be discarded. Small
   * entries take several times their size in the heap.
   */
  private static final long SMALL_BYTES = Runtime.getRuntime().maxMemory() / 32;

  private SoftReference<WatchReply.Builder> merged = new SoftReference<>(null);

  /** Keeps the merged replies reachable until they may be discarded. */
  @SuppressWarnings("UnusedVariable")
  private WatchReply.@Nullable Builder pinned;

  private boolean isState;
  private long bytes;

  /** The value of {@link #bytes} when a quarter of the heap was last free. */
  private long bytesWithRoom;

  /** Returns the serialized size of the replies that wait for the rest of their version. */
  long bytes() {
    return bytes;
  }

  /**
   * Adds a reply. Returns the whole version if this reply completes it, and otherwise null.
   *
   * @throws OutOfMemoryError if the replies do not fit into the heap
   */
  @Nullable WatchReply add(WatchReply reply) {
    if (reply.getIsState() && !isState) {
      // A state supersedes the changes received before it.
      clear();
    }
    // Version 0 marks a partial reply, except for the empty state of a cluster without any write.
    boolean isLast =
        reply.getVersion() != 0 || reply.getStateCount() + reply.getChangesCount() == 0;
    if (bytes == 0 && isLast) {
      return reply;
    }
    WatchReply.Builder all = bytes == 0 ? WatchReply.newBuilder() : merged.get();
    if (all == null) {
      throw new OutOfMemoryError("the JVM has discarded an incomplete state");
    }
    if (bytes == 0) {
      merged = new SoftReference<>(all);
    }
    bytes += reply.getSerializedSize();
    isState = all.mergeFrom(reply).getIsState();
    if (heapHasRoom()) {
      bytesWithRoom = bytes;
    }
    pinned = bytes - bytesWithRoom < SMALL_BYTES ? all : null;
    if (!isLast) {
      return null;
    }
    WatchReply whole = all.build();
    clear();
    return whole;
  }

  private static boolean heapHasRoom() {
    Runtime heap = Runtime.getRuntime();
    return heap.totalMemory() - heap.freeMemory() < heap.maxMemory() / 4 * 3;
  }

  void clear() {
    merged.clear();
    pinned = null;
    isState = false;
    bytes = 0;
    bytesWithRoom = 0;
  }
}
