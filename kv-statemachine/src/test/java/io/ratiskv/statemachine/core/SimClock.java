package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.statemachine.core.SimCoverage.Event;

/**
 * A leader's clock for the cluster time. Some clocks stop permanently, as if the machine had been
 * suspended.
 */
final class SimClock {
  private static final int STOPS_WITHIN_MILLIS = 2_000;

  private final SimRun run;
  private final long term;
  private final long base;
  private final long since;
  private final long stops;

  /** Creates a clock that starts at the cluster time of the leader's state. */
  SimClock(SimRun run, long term, long base) {
    this.run = run;
    this.term = term;
    this.base = base;
    this.since = run.millis();
    this.stops = run.oneIn(4) ? since + run.below(STOPS_WITHIN_MILLIS) : Long.MAX_VALUE;
  }

  /** Writes the time into an entry. */
  void stamp(LogEntry.Builder entry) {
    if (run.millis() > stops) {
      run.count(Event.CLOCK_STOPPED);
    }
    entry.setTerm(term).setTimeMillis(base + Math.min(run.millis(), stops) - since);
  }
}
