package io.ratiskv.internal;

import java.time.Duration;

/**
 * How the recipes release a lease; not part of the API. Both methods wait even on an interrupted
 * thread, and throw the client's exception if their request fails meanwhile. Without a leader, all
 * such waits of a client share one timeout, after which the requests continue in the background. A
 * release that is given up logs a warning.
 *
 * @param <T> the client's transaction type
 */
public interface Releasable<T> {
  /** Commits a transaction that closes the lease. */
  void releaseBy(T transaction);

  /** Closes the lease, unless it is closed or lost. */
  void release(Duration maxWait);
}
