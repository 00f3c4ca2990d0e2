package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.internal.ClientLog;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Since when and why a client has no leader, for the errors of its calls and for the log. Guarded
 * by the engine's lock, except for the public methods.
 */
public final class Outage {
  private static final ClientLog LOG = ClientLog.of(Outage.class);

  private record TimedFailure(Failure failure, long nanos) {
    static @Nullable Failure since(long nanos, @Nullable TimedFailure past) {
      return past != null && past.nanos - nanos >= 0 ? past.failure : null;
    }
  }

  /** The most recent reason why calls have no response. */
  volatile Failure lastFailure = new Failure(Kind.UNAVAILABLE, "no server has responded yet");

  private volatile @Nullable TimedFailure refusal;
  private volatile @Nullable TimedFailure fatalFailure;

  /** When the leader was lost; null while the client has one, and before its first. */
  private @Nullable Long startNanos;

  private boolean isFatal;
  private boolean isLogged;

  /** Returns the last fatal failure since the given time, or null if calls may keep retrying. */
  public @Nullable Failure fatalFailureSince(long nanos) {
    return TimedFailure.since(nanos, fatalFailure);
  }

  /**
   * Returns why a call that has waited since the given time has no response. A rejection takes
   * precedence, because it is more informative than what follows it, such as a redirect.
   */
  public Failure lastFailureSince(long nanos) {
    Failure refused = TimedFailure.since(nanos, refusal);
    return refused == null ? lastFailure : refused;
  }

  /** Records a rejection. A fatal one fails the pending calls. */
  void rejected(Failure why, boolean failsCalls, long now) {
    if (failsCalls) {
      fatalFailure = new TimedFailure(why, now);
      isFatal = true;
    } else {
      refusal = new TimedFailure(why, now);
    }
  }

  boolean isFatal() {
    return isFatal;
  }

  void begin(long now) {
    startNanos = now;
  }

  long nanos(long now) {
    return startNanos == null ? 0 : now - startNanos;
  }

  /** Logs the outage once, if it has lasted this long. */
  void warnAfter(long limitNanos, long now) {
    if (!isLogged && nanos(now) > limitNanos) {
      isLogged = true;
      LOG.warn(
          "The client has had no contact with a leader for {} s, and keeps trying. Its watches and"
              + " mirrors are stale, and its leases may expire. Last error: {}",
          TimeUnit.NANOSECONDS.toSeconds(nanos(now)),
          lastFailureSince(now - limitNanos).text());
    }
  }

  void end(Endpoint leader, long now) {
    if (isLogged) {
      long seconds = TimeUnit.NANOSECONDS.toSeconds(nanos(now));
      LOG.info("The client has reached a leader again, at {}, after {} s", leader, seconds);
    }
    startNanos = null;
    refusal = null;
    isFatal = false;
    isLogged = false;
  }
}
