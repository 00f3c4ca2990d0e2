package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.stream.WatchCall;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The watches that start with the next change, until a server has fixed their position. They use
 * another connection than writes, so the writes called after them wait. Guarded by the engine's
 * lock.
 */
final class StartingWatches {
  /** A watch that was opened at a time, after the call with a ticket. */
  private record Start(WatchCall watch, long ticket, long nanos) {}

  private final ArrayDeque<Start> starts = new ArrayDeque<>();
  private long connectedNanos = System.nanoTime();

  void add(WatchCall watch, long lastTicket, long now) {
    starts.add(new Start(watch, lastTicket, now));
  }

  /** Records that the client has reached a leader, which gives each watch a new chance. */
  void connected(long now) {
    connectedNanos = now;
  }

  /** Returns the ticket of the last write that may be sent. */
  long lastFreeTicket() {
    while (!starts.isEmpty() && !starts.element().watch.isStarting()) {
      starts.remove();
    }
    return starts.isEmpty() ? Long.MAX_VALUE : starts.element().ticket;
  }

  /**
   * Returns the watches that hold back the first write of a queue, although they have had a leader
   * since before a time. Also forgets those that have started.
   */
  List<WatchCall> overdue(CallQueue<PendingWrite> writes, boolean isConnected, long before) {
    starts.removeIf(start -> !start.watch.isStarting());
    if (!isConnected || writes.isEmpty() || connectedNanos - before > 0) {
      return List.of();
    }
    return starts.stream()
        .filter(start -> start.nanos - before <= 0 && !writes.holdsUpTo(start.ticket))
        .map(Start::watch)
        .toList();
  }
}
