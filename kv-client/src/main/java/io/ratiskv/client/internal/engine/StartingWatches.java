package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.client.internal.stream.WatchStart;
import java.util.ArrayList;
import java.util.List;

/**
 * The watches of the next change that a later write can still overtake. A leader before release
 * 0.7.0 does not keep the changes for such a watch, so one large write would end it. Only there,
 * the watch gets a short head start. Guarded by the engine's lock.
 */
final class StartingWatches {
  /** No write waits while any call is this close to its deadline. */
  private static final long MIN_TIME_LEFT_NANOS = 1_000_000_000;

  /** A watch that was opened at a time, after the call with a ticket. */
  private record Start(WatchStart watch, long ticket, long nanos) {}

  private final List<Start> starts = new ArrayList<>();
  private final long headStartNanos;
  private long connectedNanos;
  private boolean needsHeadStart;

  StartingWatches(Tuning tuning) {
    headStartNanos = tuning.stallNanos() / 2;
  }

  void add(WatchStart watch, long lastTicket) {
    starts.add(new Start(watch, lastTicket, System.nanoTime()));
  }

  void removeStarted() {
    starts.removeIf(start -> start.watch.precedesNewBatches());
  }

  void connected(boolean leaderKeepsChanges) {
    needsHeadStart = !leaderKeepsChanges;
    connectedNanos = System.nanoTime();
  }

  /** Returns the ticket of the last write that may be sent, given the earliest deadline. */
  long lastFreeTicket(long deadlineNanos, long now) {
    if (needsHeadStart && deadlineNanos - now > MIN_TIME_LEFT_NANOS) {
      for (Start start : starts) {
        if (Math.min(now - start.nanos, now - connectedNanos) < headStartNanos
            && !start.watch.precedesNewBatches()) {
          return start.ticket;
        }
      }
    }
    return Long.MAX_VALUE;
  }

  /** Records a new batch by its last ticket, and returns the watches that it may overtake. */
  List<WatchStart> raceWith(long ticket) {
    removeStarted();
    List<WatchStart> racing = new ArrayList<>();
    for (Start start : starts) {
      if (start.ticket < ticket && start.watch.racesWithBatch()) {
        racing.add(start.watch);
      }
    }
    return racing;
  }
}
