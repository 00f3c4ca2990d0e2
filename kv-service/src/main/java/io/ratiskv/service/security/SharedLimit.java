package io.ratiskv.service.security;

import java.util.HashMap;
import java.util.Map;

/**
 * Limits a resource that all principals share, such as connections or bytes, so that one principal
 * cannot lock out the others.
 *
 * <p>Any principal can acquire more until the limit is reached. Beyond the limit there is a
 * reserve, for the principals that hold less than a sixteenth of the limit. A single principal
 * therefore gets the whole limit and none of the reserve. Anonymous clients count as one principal.
 *
 * <p>Thread-safe.
 */
public final class SharedLimit {
  private static final int SMALL_SHARE_DIVISOR = 16;

  private final long limit;
  private final long reserve;

  /** What each principal holds; never 0. Guarded by this, as is the next field. */
  private final Map<Principal, Long> held = new HashMap<>();

  private long used;

  /** Takes a positive limit and the reserve beyond it, both in the unit of the amounts. */
  public SharedLimit(long limit, long reserve) {
    this.limit = limit;
    this.reserve = reserve;
  }

  /**
   * Counts a positive amount until its {@link #release}, or returns false if nothing is left for
   * the principal. The last amount may be more than is left.
   */
  public synchronized boolean tryAcquire(Principal principal, long amount) {
    if (used >= limit + (holdsLittle(principal) ? reserve : 0)) {
      return false;
    }
    used += amount;
    held.merge(principal, amount, Long::sum);
    return true;
  }

  private boolean holdsLittle(Principal principal) {
    return held.getOrDefault(principal, 0L) * SMALL_SHARE_DIVISOR < limit;
  }

  /** Returns an amount that the principal has acquired. */
  public synchronized void release(Principal principal, long amount) {
    used -= amount;
    held.computeIfPresent(principal, (same, own) -> own == amount ? null : own - amount);
  }

  /** Returns the amount that all principals hold together. */
  public synchronized long used() {
    return used;
  }
}
