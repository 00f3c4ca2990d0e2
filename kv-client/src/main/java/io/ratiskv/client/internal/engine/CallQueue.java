package io.ratiskv.client.internal.engine;

import io.ratiskv.protocol.Limits;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * Calls that wait to be sent, in the order of the calls. A lone call is sent at once. Under load,
 * few large requests cost the servers less than many small ones: the more requests are unanswered,
 * the more calls have to wait before the next is sent.
 *
 * <p>If the cluster is distant, waiting for a response costs a round trip. Then the requests that
 * may be in flight are spread evenly over the response time. Guarded by the engine's lock.
 */
final class CallQueue<C extends PendingCall<?>> {
  /** The least number of waiting calls, while 0, 1, 2 … requests are unanswered. */
  private static final int[] LEAST_CALLS = {1, 1, 16, 64, 256};

  /** Large values fill a request sooner. */
  private static final long ENOUGH_BYTES = 128 << 10;

  /** A cluster is distant if even its fastest responses take this long. */
  private static final long DISTANT_NANOS = TimeUnit.MILLISECONDS.toNanos(8);

  private final ArrayDeque<C> calls = new ArrayDeque<>();
  private long bytes;
  private long takenNanos;

  /** The time between two requests to a distant cluster; 0 for a near one. */
  private long intervalNanos;

  void add(C call) {
    calls.add(call);
    bytes += call.bytes();
  }

  void addFirst(C call) {
    calls.addFirst(call);
    bytes += call.bytes();
  }

  boolean isEmpty() {
    return calls.isEmpty();
  }

  /**
   * Whether to send the next request while so many are unanswered.
   *
   * @param latencyNanos of the fastest recent requests
   */
  boolean isDue(int unanswered, long latencyNanos, long now) {
    intervalNanos = latencyNanos < DISTANT_NANOS ? 0 : latencyNanos / Limits.SESSION_WINDOW;
    if (intervalNanos == 0 || unanswered <= 1) {
      return isFull(unanswered);
    }
    return isLarge() || (!calls.isEmpty() && now - takenNanos >= intervalNanos);
  }

  /**
   * When waiting calls become due; the given moment if that is earlier, or if no timer is needed.
   */
  long dueOr(long moment, long now) {
    long due = takenNanos + intervalNanos;
    boolean isPaced = intervalNanos > 0 && !calls.isEmpty();
    return isPaced && due - now > 0 && due - moment < 0 ? due : moment;
  }

  private boolean isFull(int unanswered) {
    int least = LEAST_CALLS[Math.min(unanswered, LEAST_CALLS.length - 1)];
    return !calls.isEmpty() && (calls.size() >= least || bytes >= ENOUGH_BYTES);
  }

  /** Whether enough calls wait to be sent without gathering more. */
  boolean isLarge() {
    return isFull(Integer.MAX_VALUE);
  }

  /** Whether a call up to that ticket still waits. */
  boolean holdsUpTo(long ticket) {
    C first = calls.peek();
    return first != null && first.ticket() <= ticket;
  }

  /** Takes the next request: the first call and those after it that match and fit. */
  List<C> take(Predicate<? super C> test) {
    List<C> taken = new ArrayList<>();
    int operations = 0;
    long size = 0;
    for (C call = calls.peek(); call != null && test.test(call); call = calls.peek()) {
      operations += call.weight();
      size += call.bytes();
      if (operations > Limits.MAX_BATCH_OPERATIONS || size > Limits.MAX_BATCH_BYTES) {
        break;
      }
      taken.add(calls.remove());
      bytes -= call.bytes();
    }
    if (!taken.isEmpty()) {
      takenNanos = System.nanoTime();
    }
    return taken;
  }

  void removeSettled() {
    if (calls.removeIf(PendingCall::isSettled)) {
      bytes = calls.stream().mapToLong(PendingCall::bytes).sum();
    }
  }
}
