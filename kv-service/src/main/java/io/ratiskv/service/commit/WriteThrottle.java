package io.ratiskv.service.commit;

import static java.util.Objects.requireNonNull;

import io.ratiskv.protocol.Pacing;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Limits the rate of writes while a disk is nearly full. A write beyond the rate is held back, and
 * so are all later writes of its client. Such clients take turns.
 *
 * <p>The small writes of other clients, such as deletions and lease renewals, do not wait as long
 * as those take at most half of the rate.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class WriteThrottle {
  /** The size up to which a request is small. */
  static final int SMALL_BYTES = 4 << 10;

  /** How far small writes may run ahead of their half of the rate. */
  private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /**
   * The committer's thread can wake up later than a held write was due. Up to this much of that
   * delay is subtracted from the wait of the following writes, so that they still reach the rate.
   */
  private static final long SLACK_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The held requests by client, in round-robin order. */
  private final Map<Object, Queue<Request.Write>> held = new LinkedHashMap<>();

  private volatile long bytesPerSecond = Long.MAX_VALUE;
  private int heldRequests;
  private long heldBytes;

  /**
   * When the rate has covered all writes so far, and when half of it has covered the small ones.
   */
  private long coveredNanos;

  private long smallCoveredNanos;

  WriteThrottle(long now) {
    coveredNanos = now;
    smallCoveredNanos = now;
  }

  /** Sets a positive rate; {@link Long#MAX_VALUE} for no limit. */
  void setRate(long rate) {
    bytesPerSecond = rate;
  }

  /** Returns whether the rate is limited. Needs no lock. */
  boolean isOn() {
    return bytesPerSecond != Long.MAX_VALUE;
  }

  /** Holds a request back, or returns false if it may proceed now. */
  boolean hold(Request.Write request, long now) {
    if ((held.isEmpty() || !held.containsKey(request.client())) && tryPass(request, now)) {
      return false;
    }
    held.computeIfAbsent(request.client(), client -> new ArrayDeque<>()).add(request);
    heldRequests++;
    heldBytes += request.bytes();
    return true;
  }

  private boolean tryPass(Request.Write request, long now) {
    if (!isOn()) {
      return true;
    }
    if (request.bytes() <= SMALL_BYTES && smallCoveredNanos - now < BURST_NANOS) {
      smallCoveredNanos = later(smallCoveredNanos, now) + 2 * nanosFor(request);
    } else if (!held.isEmpty() || coveredNanos - now > 0) {
      return false;
    }
    coveredNanos = later(coveredNanos, now) + nanosFor(request);
    return true;
  }

  /** Passes on the requests that are due. */
  void release(long now, Consumer<Request.Write> to) {
    while (waitNanos(now) <= 0) {
      Object client = held.keySet().iterator().next();
      Queue<Request.Write> requests = requireNonNull(held.remove(client));
      coveredNanos = later(coveredNanos, now - SLACK_NANOS) + nanosFor(requests.element());
      do {
        heldRequests--;
        heldBytes -= requests.element().bytes();
        to.accept(requests.remove());
      } while (!requests.isEmpty() && tryPass(requests.element(), now));
      if (!requests.isEmpty()) {
        held.put(client, requests);
      }
    }
  }

  /** Removes the requests of disconnected clients, which would double the cost of their resends. */
  List<Request.Write> removeAbandoned() {
    List<Request.Write> abandoned = new ArrayList<>();
    held.values()
        .removeIf(requests -> requests.element().isAbandoned() && abandoned.addAll(requests));
    heldRequests -= abandoned.size();
    heldBytes -= abandoned.stream().mapToLong(Request::bytes).sum();
    return abandoned;
  }

  /** Returns the time until a held request is due; zero or less if one is. */
  long waitNanos(long now) {
    return held.isEmpty() ? Pacing.UNTIL_ACKNOWLEDGED : coveredNanos - now;
  }

  private long nanosFor(Request write) {
    return TimeUnit.SECONDS.toNanos(write.bytes()) / bytesPerSecond;
  }

  private static long later(long first, long second) {
    return first - second > 0 ? first : second;
  }

  int heldRequests() {
    return heldRequests;
  }

  long heldBytes() {
    return heldBytes;
  }

  /** Removes and returns all held requests. */
  List<Request.Write> drain() {
    List<Request.Write> rest = held.values().stream().flatMap(Queue::stream).toList();
    held.clear();
    heldRequests = 0;
    heldBytes = 0;
    return rest;
  }
}
