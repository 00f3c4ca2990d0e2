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
   * <p>The data limit is half of the heap beyond 1 GiB, or a third of the heap beyond 64 MiB if that
   * is more. The rest is headroom for the garbage collector, and for overwritten values that a
   * snapshot or a scan still needs.
   *
   * <p>A client has up to {@link io.ratiskv.protocol.Limits#SESSION_WINDOW} write batches in flight,
   * and as many reads. With 32 entries in flight, a write waits for only a small part of the round
   * trip to distant followers. A hundred slow scans hold 50 MiB of unread responses.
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
