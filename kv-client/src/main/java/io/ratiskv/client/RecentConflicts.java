package io.ratiskv.client;

import io.ratiskv.protocol.v1.Condition;
import io.ratiskv.protocol.v1.ReadResult;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a second at which keys a client has lost a compare-and-set, or which the leader has
 * reported as contended. Its gets of those keys then wait for the pending writes, because a value
 * that is about to be replaced would only cause another conflict. The retry may run on any thread,
 * as it does in the HTTP port. Correctness never depends on this class, so keys may share a slot.
 * Thread-safe.
 */
final class RecentConflicts {
  private static final int SLOTS = 256;
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Conflict(int hash, long nanos) {}

  private final AtomicReferenceArray<@Nullable Conflict> slots = new AtomicReferenceArray<>(SLOTS);

  /** Returns the hash of a condition that expects a version or value of an existing key, else 0. */
  static int hashOf(Condition condition, boolean isBlocking) {
    boolean compares =
        condition.getKind() == Condition.Kind.VALUE_IS
            || (condition.getKind() == Condition.Kind.VERSION_IS && condition.getNumber() != 0);
    return compares ? hash(condition.getKey(), isBlocking) : 0;
  }

  /** Records that the condition with this {@linkplain #hashOf hash} has failed. */
  void add(int hash, long now) {
    if (hash != 0) {
      slots.set(Math.floorMod(hash, SLOTS), new Conflict(hash, now));
    }
  }

  /** Records the keys that the results of a read report as contended. */
  void addReported(List<ByteString> keys, List<ReadResult> results, boolean isBlocking) {
    for (int i = 0; i < results.size(); i++) {
      if (results.get(i).getContended()) {
        add(hash(keys.get(i), isBlocking), System.nanoTime());
      }
    }
  }

  /** Returns whether a call of this kind has just met a conflict at one of these keys. */
  boolean includeAny(List<ByteString> keys, boolean isBlocking, long now) {
    for (ByteString key : keys) {
      int hash = hash(key, isBlocking);
      Conflict last = slots.get(Math.floorMod(hash, SLOTS));
      if (last != null && last.hash == hash && now - last.nanos < MEMORY_NANOS) {
        return true;
      }
    }
    return false;
  }

  /** Separates the two kinds of call, because an asynchronous get that waits delays later gets. */
  private static int hash(ByteString key, boolean isBlocking) {
    return isBlocking ? key.hashCode() : ~key.hashCode();
  }
}
