package io.ratiskv.service.http;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Bounds the heap that large request bodies use. An upload starts while any memory is free, and
 * otherwise waits for those before it. Confined to the port's event loop.
 */
final class UploadMemory {
  /** The bytes that are not reserved; negative once the last upload has exceeded the limit. */
  final AtomicLong free;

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
    free = new AtomicLong(maxBytes);
  }

  /** Returns whether too many uploads wait, so that the last one must be rejected. */
  boolean isOverfull() {
    return waiting.size() > maxUploads;
  }

  /**
   * Reserves memory for a body.
   *
   * @param resume runs when the memory is granted, if that does not happen immediately
   */
  Reservation reserve(long bytes, Runnable resume) {
    Reservation reservation = new Reservation(bytes, resume);
    if (waiting.isEmpty() && free.get() > 0) {
      reservation.grant();
    } else {
      waiting.add(reservation);
    }
    return reservation;
  }

  /** The memory of one upload. */
  final class Reservation {
    private final long bytes;
    private final Runnable resume;
    private boolean isGranted;

    private Reservation(long bytes, Runnable resume) {
      this.bytes = bytes;
      this.resume = resume;
    }

    boolean isGranted() {
      return isGranted;
    }

    private void grant() {
      isGranted = true;
      free.addAndGet(-bytes);
    }

    /** Returns the memory, or stops waiting for it. Must be called exactly once. */
    void release() {
      if (isGranted) {
        free.addAndGet(bytes);
      } else {
        waiting.remove(this);
      }
      while (!waiting.isEmpty() && free.get() > 0) {
        Reservation next = waiting.remove();
        next.grant();
        next.resume.run();
      }
    }
  }
}
