package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the memory of a client's pending calls. Thread-safe, without the engine's lock.
 *
 * <p>An asynchronous call beyond a limit fails. Blocking calls are bounded by their threads, so
 * each is accepted, and waits for its turn in its {@link CallQueue}. They take no capacity from
 * asynchronous calls.
 */
final class Capacity {
  private final int maxOperations;
  private final long maxBytes;
  private final AtomicInteger operations = new AtomicInteger();
  private final AtomicLong bytes = new AtomicLong();

  /** Counted separately, so that resolve still works when the client is at its limit. */
  private final AtomicInteger resolves = new AtomicInteger();

  /** Counted separately too, so that writes that wait for a quorum do not displace them. */
  private final AtomicInteger staleGets = new AtomicInteger();

  private final AtomicLong staleBytes = new AtomicLong();
  private final AtomicLong blockingWriteBytes = new AtomicLong();

  /**
   * Creates the capacity of one client.
   *
   * @param maxOperations the limit on asynchronous calls whose futures are not yet completed
   * @param maxBytes the limit on the total size of those calls, and on the copies of the blocking
   *     writes that wait to be sent
   */
  Capacity(int maxOperations, long maxBytes) {
    this.maxOperations = maxOperations;
    this.maxBytes = maxBytes;
  }

  long maxBytes() {
    return maxBytes;
  }

  /** Returns the number of pending asynchronous writes and linearizable reads. */
  int operations() {
    return operations.get();
  }

  /**
   * Reserves capacity for a call, on the caller's thread. Returns a failure if a limit would be
   * exceeded. Such a call reserves nothing even briefly, so that it displaces no other.
   */
  @Nullable Failure acquire(PendingCall<?> call) {
    if (!call.isDirect()) {
      return acquireAsynchronous(call);
    }
    if (call instanceof PendingWrite write) {
      // Beyond the limit, the caller's arrays are copied only when the write is sent.
      if (blockingWriteBytes.get() + write.bytes() <= maxBytes) {
        write.encode();
      }
      blockingWriteBytes.addAndGet(write.bytes());
    }
    return null;
  }

  private @Nullable Failure acquireAsynchronous(PendingCall<?> call) {
    int size = call.bytes();
    int count;
    long total;
    // A release needs no lock, because it only makes room.
    synchronized (this) {
      count = counterOf(call).get() + 1;
      total = bytesOf(call).get() + size;
      if (count <= maxOperations && total <= maxBytes) {
        counterOf(call).incrementAndGet();
        bytesOf(call).addAndGet(size);
        return null;
      }
    }
    String what =
        count > maxOperations
            ? "too many pending operations: limit "
                + maxOperations
                + "; wait for earlier calls or raise maxPendingOperations"
            : "too many pending bytes: "
                + total
                + " with this call, limit "
                + maxBytes
                + "; wait for earlier calls or raise maxPendingBytes";
    return new Failure(Failure.Kind.OVERLOADED, what);
  }

  /** Frees the capacity of an accepted call. Must be called once for each. */
  void release(PendingCall<?> call) {
    if (!call.isDirect()) {
      bytesOf(call).addAndGet(-call.bytes());
      counterOf(call).decrementAndGet();
    } else if (call instanceof PendingWrite) {
      blockingWriteBytes.addAndGet(-call.bytes());
    }
  }

  /**
   * Adds the number of pending calls to a timeout, if they are so many that they may be its cause.
   */
  Failure explain(Failure timeout, int pending) {
    return pending > maxOperations
        ? timeout.withPrefix("waited among " + pending + " pending calls, and ")
        : timeout;
  }

  private AtomicInteger counterOf(PendingCall<?> call) {
    if (call.isStale()) {
      return staleGets;
    }
    return call instanceof PendingResolve ? resolves : operations;
  }

  private AtomicLong bytesOf(PendingCall<?> call) {
    return call.isStale() ? staleBytes : bytes;
  }
}
