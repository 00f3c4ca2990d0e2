package io.ratiskv.protocol;

import java.util.concurrent.TimeUnit;

/**
 * Detects that an inbound message is still arriving after a long time, so that moving bytes can
 * count as progress. Used by the one thread that reads a stream.
 */
public final class SlowMessage {
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private long sinceNanos = System.nanoTime();

  /** The first bytes of a message have arrived. */
  public void started() {
    sinceNanos = System.nanoTime();
  }

  /** More bytes have arrived. Returns whether to report that: at most four times a second. */
  public boolean continued() {
    long now = System.nanoTime();
    boolean isDue = now - sinceNanos >= INTERVAL_NANOS;
    if (isDue) {
      sinceNanos = now;
    }
    return isDue;
  }
}
