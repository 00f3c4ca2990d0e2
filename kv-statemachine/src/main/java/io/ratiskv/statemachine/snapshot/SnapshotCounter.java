package io.ratiskv.statemachine.snapshot;

import java.util.concurrent.atomic.LongAdder;

/** Counts the snapshots that a server takes. Thread-safe. */
public final class SnapshotCounter {
  private final LongAdder taken = new LongAdder();
  private final LongAdder failed = new LongAdder();
  private final LongAdder nanos = new LongAdder();
  private volatile long lastMillis;

  /** Counts a snapshot that began at a {@link System#nanoTime}, and returns its duration in ms. */
  public long taken(long beginNanos) {
    long took = System.nanoTime() - beginNanos;
    taken.increment();
    nanos.add(took);
    lastMillis = System.currentTimeMillis();
    return took / 1_000_000;
  }

  public void failed() {
    failed.increment();
  }

  public SnapshotCounts counts() {
    return new SnapshotCounts(taken.sum(), failed.sum(), nanos.sum(), lastMillis);
  }
}
