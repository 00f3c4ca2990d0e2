package io.ratiskv.server.http;

import io.ratiskv.protocol.Limits;
import io.ratiskv.service.security.Principal;
import io.ratiskv.service.security.SharedLimit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;

/**
 * Bounds the heap that large request bodies use. An upload starts while any memory is left for its
 * principal, and otherwise waits for those before it. Confined to the port's event loop.
 */
final class UploadMemory {
  /** The bytes of the granted reservations. */
  final SharedLimit granted;

  /**
   * How much of a body is read without a reservation. A chunked body must reserve the largest
   * value's size, so this keeps the shorter ones from waiting for memory that none of them uses.
   */
  volatile long unreservedBytes;

  private final int maxUploads;
  private final Deque<Reservation> waiting = new ArrayDeque<>();

  /**
   * Allows {@code maxBytes} for the reservations, and as much for the starts of {@code maxUploads}
   * uploads. That many may be read, and that many may wait.
   */
  UploadMemory(long maxBytes, int maxUploads) {
    unreservedBytes = Math.max(64 << 10, maxBytes / maxUploads);
    this.maxUploads = maxUploads;
    // The upload that reaches the limit can exceed it by a whole value.
    granted = new SharedLimit(maxBytes, maxBytes / 8 + Limits.MAX_VALUE_BYTES);
  }

  /** Returns whether too many uploads wait, so that the last one must be rejected. */
  boolean isOverfull() {
    return waiting.size() > maxUploads;
  }

  /**
   * Reserves memory for a body.
   *
   * @param resume runs when the memory is granted, if that does not happen immediately. It must not
   *     reserve or release memory
   */
  Reservation reserve(Principal caller, long bytes, Runnable resume) {
    Reservation reservation = new Reservation(caller, bytes, resume);
    if (!reservation.tryGrant()) {
      waiting.add(reservation);
    }
    return reservation;
  }

  /** The memory of one upload. */
  final class Reservation {
    private final Principal caller;
    private final long bytes;
    private final Runnable resume;
    private boolean isGranted;

    private Reservation(Principal caller, long bytes, Runnable resume) {
      this.caller = caller;
      this.bytes = bytes;
      this.resume = resume;
    }

    boolean isGranted() {
      return isGranted;
    }

    private boolean tryGrant() {
      isGranted = granted.tryAcquire(caller, bytes);
      return isGranted;
    }

    /** Returns the memory, or stops waiting for it. Must be called exactly once. */
    void release() {
      if (isGranted) {
        granted.release(caller, bytes);
      } else {
        waiting.remove(this);
      }
      for (Iterator<Reservation> each = waiting.iterator(); each.hasNext(); ) {
        Reservation next = each.next();
        if (next.tryGrant()) {
          each.remove();
          next.resume.run();
        }
      }
    }
  }
}
