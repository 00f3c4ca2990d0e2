package io.ratiskv.client;

import io.ratiskv.protocol.v1.Condition;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a second at which key each thread has last lost a compare-and-set. Its gets of that
 * key then wait for the pending writes, because a value that is about to be replaced would only
 * make it lose again. Correctness never depends on it, so threads may share a slot. Thread-safe.
 */
final class RecentConflicts {
  private static final int SLOTS = 256;
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Conflict(int thread, int keyHash, long nanos) {}

  private final AtomicReferenceArray<@Nullable Conflict> slots = new AtomicReferenceArray<>(SLOTS);

  /** Records a failed condition if it has expected a version or value of an existing key. */
  void add(Thread caller, Condition failed, long now) {
    if (failed.getKind() == Condition.Kind.VALUE_IS
        || (failed.getKind() == Condition.Kind.VERSION_IS && failed.getNumber() != 0)) {
      int thread = System.identityHashCode(caller);
      slots.set(
          Math.floorMod(thread, SLOTS), new Conflict(thread, failed.getKey().hashCode(), now));
    }
  }

  /** Returns whether the current thread has just lost at one of these keys. */
  boolean includeAny(List<ByteString> keys, long now) {
    int thread = System.identityHashCode(Thread.currentThread());
    Conflict last = slots.get(Math.floorMod(thread, SLOTS));
    return last != null
        && last.thread == thread
        && now - last.nanos < MEMORY_NANOS
        && keys.stream().anyMatch(key -> key.hashCode() == last.keyHash);
  }
}
