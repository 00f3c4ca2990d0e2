package io.ratiskv.statemachine.core;

import java.util.function.LongUnaryOperator;

/**
 * Divides the memory of a server. Each share is the most that one use may take. The shares add up
 * to more than there is, because a load that uses only one of them must be able to use it fully.
 *
 * <p>A share decides what waits or is cached, never the result of an entry. The Redis port also
 * runs without a server, so it has its own shares.
 */
public enum MemoryShare {
  /** The default of {@code max-data} with the memory engine. Beyond it, growth is rejected. */
  DATA(heap -> Math.max(1L << 20, Math.max((heap - (1L << 30)) / 2, (heap - (64L << 20)) / 3))),
  /** The data and the overwritten values that scans retain. Beyond it, scans are aborted. */
  DATA_AND_VIEWS(heap -> DATA.of(heap) / 2 * 3),
  /** Requests without a response. Beyond it, clients must retry. */
  PENDING_REQUESTS(heap -> Math.min(64L << 20, heap / 16)),
  /** The entries in flight to one follower. Further entries wait. */
  REPLICATION_WINDOW(heap -> Math.min(16L << 20, heap / 32)),
  /** The Raft log's index and cached segments. Near it, old entries are purged despite any hold. */
  LOG(heap -> heap / 3),
  /** The unsent changes of watches. Beyond it, the slowest watch loses its position. */
  UNSENT_CHANGES(heap -> Math.max(heap / 8, DATA.of(heap) / 4 * 3)),
  /** The maximum of {@code watch-history}. */
  WATCH_HISTORY(heap -> heap / 4),
  /** The changes at which the disk engine takes a snapshot. */
  UNSEALED_CHANGES(heap -> Math.min(64L << 20, heap / 16)),
  /** Each of the disk engine's caches of rows and of gaps. Beyond it, they evict entries. */
  DISK_CACHE(heap -> Math.min(16L << 20, heap / 64)),
  /** The large bodies of HTTP requests. Further uploads wait. */
  HTTP_UPLOADS(heap -> heap / 16),
  /** The responses to HTTP gets and key listings that are being built. Further reads wait. */
  HTTP_READS(heap -> heap / 4),
  /** The responses to HTTP listings with values that are being built. Further ones wait. */
  HTTP_LISTINGS(heap -> heap / 8),
  /** Of the direct memory: large HTTP responses that are unsent. Beyond it, requests get 503. */
  HTTP_UNSENT(direct -> direct / 4),
  /**
   * Of the direct memory: the client port's large requests that arrive without waiting their turn.
   */
  ARRIVING_REQUESTS(direct -> direct / 16),
  /** Of the direct memory: the client port's unsent replies. Near it, scans and watches wait. */
  UNSENT_REPLIES(direct -> direct / 2);

  /** The maximum size of this JVM's heap. By default, direct memory has the same limit. */
  public static final long HEAP_BYTES = Runtime.getRuntime().maxMemory();

  @SuppressWarnings("ImmutableEnumChecker") // The functions are pure.
  private final LongUnaryOperator share;

  MemoryShare(LongUnaryOperator share) {
    this.share = share;
  }

  /** Returns the share of this many bytes. */
  public long of(long totalBytes) {
    return share.applyAsLong(totalBytes);
  }

  /** Returns the share of {@link #HEAP_BYTES}. */
  public long bytes() {
    return of(HEAP_BYTES);
  }
}
