package io.ratiskv.client.internal.stream;

import io.ratiskv.protocol.v1.WatchReply;
import java.lang.ref.SoftReference;
import org.jspecify.annotations.Nullable;

/**
 * Merges the replies of one version of a watch. A large state is only softly reachable until it is
 * complete. If it exceeds the heap, the JVM therefore discards it, instead of throwing an {@link
 * OutOfMemoryError} in whichever thread allocates next. Not thread-safe.
 */
final class PartialReply {
  /** Less than this is never discarded. Small entries take several times their size in the heap. */
  private static final long SMALL_BYTES = Runtime.getRuntime().maxMemory() / 32;

  private SoftReference<WatchReply.Builder> merged = new SoftReference<>(null);

  /** Keeps the merged replies reachable while they are small. */
  @SuppressWarnings("UnusedVariable")
  private WatchReply.@Nullable Builder pinned;

  private boolean isState;
  private long bytes;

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
    pinned = bytes < SMALL_BYTES ? all : null;
    if (!isLast) {
      return null;
    }
    WatchReply whole = all.build();
    clear();
    return whole;
  }

  void clear() {
    merged.clear();
    pinned = null;
    isState = false;
    bytes = 0;
  }
}
