package io.ratiskv.service.config;

/**
 * The limits of one server. They decide which requests wait or are refused, never what a request
 * does.
 *
 * @param pendingRequests the most unanswered requests of all clients; further ones are refused
 * @param pendingBytes the most bytes in them
 * @param streamRequests the most unanswered requests of one client; further ones aren't read
 * @param entriesInFlight the most log entries that are submitted and not yet applied
 * @param scans the most scans of all clients at a time; further ones are refused
 * @param watches the most watches of all clients at a time; further ones are refused
 * @param dataBytes the most bytes of data, as {@link
 *     io.ratiskv.statemachine.core.KvState#dataBytes} counts; what would make it larger is refused
 */
public record ServiceLimits(
    int pendingRequests,
    long pendingBytes,
    int streamRequests,
    int entriesInFlight,
    int scans,
    int watches,
    long dataBytes) {
  private static final long PENDING_BYTES = 64L << 20;

  /** In a smaller heap no server runs. */
  private static final long MIN_DATA_BYTES = 1L << 20;

  /** For the only server in this JVM. */
  public static final ServiceLimits DEFAULT = forEachOf(1);

  /**
   * For each of several servers that share the heap of this JVM.
   *
   * <p>Half of the heap beyond a gigabyte is for data, or a third if the heap is small. The garbage
   * collector needs room, replaced values stay in memory while a snapshot is written, and a server
   * that fell far behind receives all data again while it still holds the old.
   *
   * <p>A client sends up to {@link io.ratiskv.protocol.Limits#SESSION_WINDOW} batches at once, and
   * a few reads. With 32 entries in flight, a write waits a 32nd of a round trip at most. A hundred
   * slow scans have 50 MiB of unread replies.
   */
  public static ServiceLimits forEachOf(int servers) {
    long heap = Runtime.getRuntime().maxMemory() / servers;
    long pendingBytes = Math.min(PENDING_BYTES, heap / 16);
    long dataBytes = Math.max((heap - (1L << 30)) / 2, (heap - (64L << 20)) / 3);
    return new ServiceLimits(
        16_384, pendingBytes, 64, 32, 100, 20_000, Math.max(MIN_DATA_BYTES, dataBytes));
  }

  public ServiceLimits withDataBytes(long bytes) {
    return new ServiceLimits(
        pendingRequests, pendingBytes, streamRequests, entriesInFlight, scans, watches, bytes);
  }

  public ServiceLimits {
    check("pendingRequests", pendingRequests);
    check("pendingBytes", pendingBytes);
    check("streamRequests", streamRequests);
    check("entriesInFlight", entriesInFlight);
    check("scans", scans);
    check("watches", watches);
    check("max-data", dataBytes);
  }

  private static void check(String name, long value) {
    if (value < 1) {
      throw new IllegalArgumentException(name + " must be at least 1, got " + value);
    }
  }
}
