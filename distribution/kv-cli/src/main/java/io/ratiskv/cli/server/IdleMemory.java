package io.ratiskv.cli.server;

import io.ratiskv.protocol.v1.ServerStatus;
import java.time.Duration;
import java.util.List;

/**
 * Returns unused heap to the operating system once a burst of load has ended.
 *
 * <p>G1 shrinks the heap only after a marking cycle, which an idle process never starts. Its
 * periodic collection needs minutes to compact the heap, and then repeats forever. So this runs one
 * full collection, but only while there is so little data that the pause stays far below the
 * default election timeout. Not thread-safe.
 */
final class IdleMemory {
  /** The time between two calls of {@link #check}. */
  static final Duration PERIOD = Duration.ofSeconds(10);

  /** Fewer operations in a period count as idle; lease renewals never stop entirely. */
  private static final long IDLE_OPERATIONS = 1_000;

  /** Fewer operations since the last collection have not grown the heap much. */
  static final long BURST_OPERATIONS = 50_000;

  private static final long MAX_DATA_BYTES = 32 << 20;

  private final Runnable collect;
  private long lastOperations;
  private long busyOperations;

  IdleMemory(Runnable collect) {
    this.collect = collect;
  }

  /** Returns how many operations and reads of a key these servers have executed. */
  static long operations(List<ServerStatus> servers) {
    return servers.stream().mapToLong(s -> s.getOperations() + s.getKeysRead()).sum();
  }

  /** Collects if these servers, which are all that share the heap, have become idle. */
  void check(List<ServerStatus> servers) {
    long operations = operations(servers);
    long recent = operations - lastOperations;
    lastOperations = operations;
    if (recent >= IDLE_OPERATIONS) {
      busyOperations += recent;
    } else if (busyOperations >= BURST_OPERATIONS
        && servers.stream().mapToLong(ServerStatus::getDataBytes).sum() <= MAX_DATA_BYTES) {
      busyOperations = 0;
      collect.run();
    }
  }
}
