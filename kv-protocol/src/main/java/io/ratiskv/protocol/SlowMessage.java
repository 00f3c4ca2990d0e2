package io.ratiskv.protocol;

import java.util.concurrent.TimeUnit;

/**
 * Detects that a large inbound message is still arriving, so that a slow transfer counts as
 * progress. Confined to the thread that reads the stream.
 */
public final class SlowMessage {
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private long sinceNanos = System.nanoTime();

  /** Records that the first bytes of a message have arrived. */
  public void started() {
    sinceNanos = System.nanoTime();
  }

  /**
   * Records that more bytes have arrived. Returns whether to report progress, which is at most four
   * times per second.
   */
  public boolean continued() {
    long now = System.nanoTime();
    boolean isDue = now - sinceNanos >= INTERVAL_NANOS;
    if (isDue) {
      sinceNanos = now;
    }
    return isDue;
  }
}
