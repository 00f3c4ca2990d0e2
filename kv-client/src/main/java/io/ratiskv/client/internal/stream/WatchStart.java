package io.ratiskv.client.internal.stream;

import io.ratiskv.protocol.v1.WatchRequest;
import org.jspecify.annotations.Nullable;

/**
 * Decides where a watch of the next change starts. Writes use another stream and can overtake the
 * watch. So it starts where its server proposes, or just before the first such write if that is
 * earlier. Thread-safe; no other lock is taken under this one.
 */
public final class WatchStart {
  /** The point after a version of a cluster. */
  public record Position(long epoch, long version) {}

  private final WatchRequest range;
  private final Runnable onDecidable;

  /** The batches without a response that may have overtaken the watch. */
  private int racingBatches;

  private @Nullable Position beforeWrites;
  private @Nullable Position proposed;
  private boolean isCancelled;
  private volatile boolean isLost;

  /**
   * Creates an undecided start.
   *
   * @param onDecidable runs under the engine's lock when the last response has arrived that {@link
   *     #decision} was waiting for
   */
  WatchStart(WatchRequest range, Runnable onDecidable) {
    this.range = range;
    this.onDecidable = onDecidable;
  }

  /** Returns a request with the range of the watch. */
  public WatchRequest range() {
    return range;
  }

  /** Returns whether the watch cannot miss a batch that is sent from now on. */
  public synchronized boolean precedesNewBatches() {
    return isCancelled || proposed != null || beforeWrites != null;
  }

  /**
   * Records a batch that is about to be sent. Returns whether it can overtake the watch, in which
   * case {@link #batchEnded} or {@link #batchLost} must follow.
   */
  public synchronized boolean racesWithBatch() {
    if (precedesNewBatches()) {
      return false;
    }
    racingBatches++;
    return true;
  }

  /** Records the position before a racing batch; null if it was not applied. */
  public void batchEnded(@Nullable Position before) {
    boolean isDecidable;
    synchronized (this) {
      if (before != null && (beforeWrites == null || before.version < beforeWrites.version)) {
        beforeWrites = before;
      }
      isDecidable = --racingBatches == 0 && proposed != null;
    }
    if (isDecidable) {
      onDecidable.run();
    }
  }

  /** Records a racing batch whose outcome stays unknown, so that there is never a decision. */
  public void batchLost() {
    isLost = true;
    onDecidable.run();
  }

  boolean isLost() {
    return isLost;
  }

  synchronized void propose(Position byServer) {
    proposed = byServer;
  }

  synchronized void cancel() {
    isCancelled = true;
  }

  /** Returns where the watch starts; null while a response is missing. */
  synchronized @Nullable Position decision() {
    if (proposed == null || racingBatches > 0) {
      return null;
    }
    boolean isOvertaken =
        beforeWrites != null
            && (beforeWrites.epoch != proposed.epoch || beforeWrites.version < proposed.version);
    return isOvertaken ? beforeWrites : proposed;
  }

  synchronized boolean isProposed(Position position) {
    return position.equals(proposed);
  }
}
