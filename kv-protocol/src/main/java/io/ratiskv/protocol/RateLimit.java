package io.ratiskv.protocol;

import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.util.concurrent.TimeUnit;

/**
 * A token bucket for {@code max-requests-per-second}, which servers enforce and clients follow. It
 * holds one second's tokens, and can be overdrawn, so that a request of any size can pass. Times
 * are those of {@link System#nanoTime}. Not thread-safe.
 */
public final class RateLimit {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final long nanosPerToken;

  /** When the bucket was empty, or when it will have paid off its debt. */
  private long emptyNanos;

  /** Creates a full bucket. The rate must be from 1 to 1,000,000,000. */
  public RateLimit(int perSecond, long now) {
    nanosPerToken = SECOND / perSecond;
    emptyNanos = now - SECOND;
  }

  /** Returns the tokens that an operation takes. A transaction takes those of its longer branch. */
  public static int cost(Operation operation) {
    if (operation.getKind() == Operation.Kind.RENEW_LEASE) {
      return 0;
    }
    Transaction parts = operation.getTransaction();
    return Math.max(1, Math.max(parts.getThenCount(), parts.getOtherwiseCount()));
  }

  /** Returns the number of tokens, which is negative while the bucket is overdrawn. */
  public long available(long now) {
    return Math.min(now - emptyNanos, SECOND) / nanosPerToken;
  }

  /** Takes tokens, even if fewer are available. */
  public void take(long tokens, long now) {
    emptyNanos += Math.max(0, now - emptyNanos - SECOND) + tokens * nanosPerToken;
  }
}
