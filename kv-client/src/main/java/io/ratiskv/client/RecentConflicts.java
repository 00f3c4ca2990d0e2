package io.ratiskv.client;

import io.ratiskv.protocol.v1.Condition;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a second at which keys a client has lost a compare-and-set. Its gets of those keys
 * then wait for the pending writes, because a value that is about to be replaced would only make it
 * lose again. The retry may run on any thread, as it does in the HTTP port. Correctness never
 * depends on this class, so keys may share a slot. Thread-safe.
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

  /** Returns whether a call of this kind has just lost at one of these keys. */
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
