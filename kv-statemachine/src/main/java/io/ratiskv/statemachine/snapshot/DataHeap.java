package io.ratiskv.statemachine.snapshot;

import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.MemoryShare;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the data of the memory engine with a heap. A server may run with much more data than its
 * {@link MemoryShare#DATA}, so only data that exceeds the whole heap is rejected in advance.
 *
 * @param dataBytes the size of the data as {@link KvState#dataBytes} counts it, or a lower bound
 * @param heapBytes the maximum size of the heap
 */
public record DataHeap(long dataBytes, long heapBytes) {
  private static final Logger LOG = LoggerFactory.getLogger(DataHeap.class);

  /** The advised heap is a multiple of this size. */
  private static final long STEP_BYTES = 64 << 20;

  /** Static like the heap itself, whose exhaustion can strike any thread first. */
  private static volatile @Nullable String lastWarning;

  /** Takes the number of keys, and the total size of the keys and values. */
  public static DataHeap of(long keys, long bytes, long heapBytes) {
    return new DataHeap(bytes + KvState.KEY_OVERHEAD_BYTES * keys, heapBytes);
  }

  /**
   * Checks that the heap is at least as large as the data. Logs a warning if the data may not fit
   * nevertheless.
   *
   * @throws IOException if it is smaller
   */
  public void check() throws IOException {
    if (dataBytes > heapBytes) {
      throw new IOException(advice());
    }
    if (isTight() && !advice().equals(lastWarning)) {
      lastWarning = advice();
      LOG.warn("the server may run out of memory: {}", lastWarning);
    }
  }

  /**
   * Returns the advice of the last warning of {@link #check} in this JVM; null if there is none.
   */
  public static @Nullable String lastWarning() {
    return lastWarning;
  }

  /** Returns whether the data is so far beyond its share that it can explain a full heap. */
  boolean isTight() {
    return dataBytes > MemoryShare.DATA_AND_VIEWS.of(heapBytes);
  }

  /** The data has not fitted into the heap. The message is the {@link #advice}. */
  static final class Exceeded extends OutOfMemoryError {
    private static final long serialVersionUID = 1;

    Exceeded(DataHeap heap) {
      super(heap.advice());
    }

    /** Omits the class name, because Ratis makes this text the message of the failed start. */
    @Override
    @SuppressWarnings("OverrideThrowableToString")
    public String toString() {
      return String.valueOf(getMessage());
    }
  }

  /** Returns a message with both sizes, the heap that the data needs, and the remedy. */
  String advice() {
    long needed = STEP_BYTES;
    while (MemoryShare.DATA.of(needed) <= dataBytes) {
      needed += STEP_BYTES;
    }
    return String.format(
        "the data takes at least %s MiB, and needs a heap of %s MiB, but the heap has only %s MiB."
            + " Start the server with -Xmx%sm (in KV_JAVA_OPTS for kv), or use the rocksdb engine",
        dataBytes >> 20, needed >> 20, heapBytes >> 20, needed >> 20);
  }
}
