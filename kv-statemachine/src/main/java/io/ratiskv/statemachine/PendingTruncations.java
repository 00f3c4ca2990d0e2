package io.ratiskv.statemachine;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.statemachine.StateMachine;

/**
 * Tracks log truncations that Ratis has queued but not executed. Until then the log's flush index
 * still counts the entries that are being replaced, so it does not prove that the new entries at
 * those indices are on disk.
 *
 * <p>A state machine returns this object from {@link StateMachine#data}. Thread-safe.
 */
public class PendingTruncations implements StateMachine.DataApi {
  // Truncations are numbered from 1, and Ratis executes them in order.
  private final AtomicLong queued = new AtomicLong();
  private final AtomicLong executed = new AtomicLong();
  private final AtomicLong settled = new AtomicLong();

  /**
   * Records a truncation. Ratis calls {@code truncate} under the log's lock, and its log worker
   * calls {@code get()} on the result just before it lowers the flush index.
   */
  @Override
  public CompletableFuture<Void> truncate(long logIndex) {
    long number = queued.incrementAndGet();
    CompletableFuture<Void> done =
        new CompletableFuture<>() {
          @Override
          public Void get() throws InterruptedException, ExecutionException {
            executed.set(number);
            return super.get();
          }
        };
    done.complete(null);
    return done;
  }

  /** Records that the log worker starts a flush, so it has finished its earlier truncations. */
  @Override
  public CompletableFuture<Void> flush(long logIndex) {
    settled.accumulateAndGet(executed.get(), Math::max);
    return CompletableFuture.completedFuture(null);
  }

  /** Records a snapshot installation, which discards the log worker's queue. */
  void discard() {
    settled.accumulateAndGet(queued.get(), Math::max);
  }

  /** Returns whether the flush index may still count replaced entries. */
  public boolean isAnyPending() {
    return settled.get() < queued.get();
  }
}
