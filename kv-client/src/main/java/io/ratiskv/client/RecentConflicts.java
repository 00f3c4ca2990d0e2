package io.ratiskv.client;

import io.ratiskv.client.internal.engine.PendingRead;
import io.ratiskv.client.internal.engine.ReadOrder;
import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.ReadResult;
import io.ratiskv.protocol.v1.ScanRequest;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.LongSupplier;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Decides the order of each read from a client's conflicts of the last second. A read that may be a
 * retry waits for all pending writes, because a value that is about to be replaced would only cause
 * another conflict. Any other read keeps its usual order.
 *
 * <p>A <em>loss</em> is a conflict that the application has to retry, which it may do on any thread
 * and with any kind of read. A key is merely <em>contended</em> if the leader reports it so, or if
 * the library retries the conflict itself. That affects only gets. A key is <em>taken</em> if a
 * write expected it to be absent. That affects only scans and read views, with which a loop finds
 * the next free key. A view's keys are unknown, so it then follows only its own client's writes.
 *
 * <p>Thread-safe. Correctness never depends on this class, so keys may share a slot.
 */
final class RecentConflicts {
  static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int SLOTS = 512;

  private record Conflict(ByteString key, long nanos) {}

  private final AtomicReferenceArray<@Nullable Conflict> slots = new AtomicReferenceArray<>(SLOTS);
  private final AtomicReferenceArray<@Nullable Conflict> taken = new AtomicReferenceArray<>(SLOTS);
  private final LongSupplier nanoTime;
  private volatile long lastLossNanos;
  private volatile long lastTakenNanos;

  RecentConflicts(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.lastLossNanos = nanoTime.getAsLong() - MEMORY_NANOS;
    this.lastTakenNanos = lastLossNanos;
  }

  /** Returns the key if a condition expects what a read has found there; otherwise it is empty. */
  static ByteString comparedKey(Condition condition) {
    return switch (condition.getKind()) {
      case VALUE_IS -> condition.getKey();
      case VERSION_IS, LENGTH_IS ->
          condition.getNumber() == 0 ? ByteString.EMPTY : condition.getKey();
      default -> ByteString.EMPTY;
    };
  }

  /** Records the failed condition of a write that the application may retry. */
  void addFailed(Condition condition) {
    ByteString key = condition.getKey();
    if (!comparedKey(condition).isEmpty()) {
      addLoss(key);
    } else if (condition.getKind() == Condition.Kind.VERSION_IS) {
      long now = nanoTime.getAsLong();
      taken.set(Math.floorMod(key.hashCode(), SLOTS), new Conflict(key, now));
      lastTakenNanos = now;
    }
  }

  /** Records a lost compare-and-set. */
  void addLoss(ByteString key) {
    addContended(key, /* isBlocking= */ true);
    addContended(key, /* isBlocking= */ false);
    addLoss();
  }

  /** Records the conflict of an {@link OpenTx}. A failed commit has added its key as contended. */
  void addLoss() {
    lastLossNanos = nanoTime.getAsLong();
  }

  /** Makes either the blocking or the asynchronous gets of a key wait. */
  void addContended(ByteString key, boolean isBlocking) {
    slots.set(slot(key, isBlocking), new Conflict(key, nanoTime.getAsLong()));
  }

  /** Records the keys that the results of a read report as contended. */
  void addReported(List<ByteString> keys, List<ReadResult> results, boolean isBlocking) {
    for (int i = 0; i < results.size(); i++) {
      if (results.get(i).getContended()) {
        addContended(keys.get(i), isBlocking);
      }
    }
  }

  /** Sets the order of a get, and returns the get. */
  PendingRead ordered(PendingRead get, ReadOrder usual, boolean isBlocking) {
    if (usual != ReadOrder.AFTER_CONTINUED_WRITES || !includeAny(get.keys(), isBlocking)) {
      return get.inOrder(usual);
    }
    // Asynchronous gets must share one order, or they could overtake each other.
    return isBlocking ? get.inOrder(ReadOrder.AFTER_ALL_WRITES) : get.contended();
  }

  /** Returns the order of a scan, a count or a new read view. */
  ReadOrder orderOf(ScanRequest scan, ReadOrder usual) {
    if (usual != ReadOrder.AFTER_CONTINUED_WRITES) {
      return usual;
    }
    if (scan.hasOpenView()) {
      return orderOfBegin(isRecent(lastTakenNanos) ? ReadOrder.AFTER_OWN_WRITES : usual);
    }
    boolean mayBeRetry =
        (isRecent(lastLossNanos) && coversAny(scan, slots))
            || (isRecent(lastTakenNanos) && coversAny(scan, taken));
    return mayBeRetry ? ReadOrder.AFTER_ALL_WRITES : usual;
  }

  /** Returns the order of a new {@link OpenTx}. Like a read view, it may read any key. */
  ReadOrder orderOfBegin(ReadOrder usual) {
    return isRecent(lastLossNanos) ? ReadOrder.AFTER_ALL_WRITES : usual;
  }

  boolean includeAny(List<ByteString> keys, boolean isBlocking) {
    for (ByteString key : keys) {
      Conflict last = slots.get(slot(key, isBlocking));
      if (last != null && last.key.equals(key) && isRecent(last.nanos)) {
        return true;
      }
    }
    return false;
  }

  private boolean coversAny(ScanRequest scan, AtomicReferenceArray<@Nullable Conflict> conflicts) {
    KeyRange range = new KeyRange(scan.getFrom(), scan.getEnd());
    for (int i = 0; i < SLOTS; i++) {
      Conflict last = conflicts.get(i);
      if (last != null && range.contains(last.key) && isRecent(last.nanos)) {
        return true;
      }
    }
    return false;
  }

  private boolean isRecent(long nanos) {
    return nanoTime.getAsLong() - nanos < MEMORY_NANOS;
  }

  /** Separates the two kinds of call, because an asynchronous get that waits delays later gets. */
  private static int slot(ByteString key, boolean isBlocking) {
    return Math.floorMod(key.hashCode(), SLOTS / 2) + (isBlocking ? 0 : SLOTS / 2);
  }
}
