package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.leader.Tuning;

/**
 * The time for which the recipes of a client wait for their releases during an outage. Releases
 * that follow each other share one timeout, so that a shutdown does not take a timeout per lock.
 * The client's close counts that time too. Guarded by the engine's lock.
 */
final class ReleaseWait {
  /** The longest wait in periods of {@link Tuning#silenceNanos}: a minute. */
  private static final int MAX_SILENCES = 30;

  /** The longest wait of an application that has asked for a quick close: one failover. */
  private static final int BRIEF_SILENCES = 2;

  private final long maxNanos;
  private boolean hasBegun;
  private long beganNanos;
  private long askedNanos;
  private long askedTimeoutNanos;

  ReleaseWait(Tuning tuning, boolean isBrief) {
    maxNanos = (isBrief ? BRIEF_SILENCES : MAX_SILENCES) * tuning.silenceNanos();
  }

  void leaderReached() {
    hasBegun = false;
  }

  /** Returns whether a release with this timeout may keep waiting for a leader. */
  boolean hasTimeLeft(long timeoutNanos, long now) {
    long limit = Math.min(timeoutNanos, maxNanos);
    if (!continuesWait(timeoutNanos, now)) {
      hasBegun = true;
      beganNanos = now;
    }
    askedNanos = now;
    askedTimeoutNanos = timeoutNanos;
    return now - beganNanos < limit;
  }

  /** Returns how long releases have just waited in the current outage. */
  long waitedNanos(long now) {
    return continuesWait(askedTimeoutNanos, now) ? askedNanos - beganNanos : 0;
  }

  /** A release that comes much later in a long outage belongs to no earlier shutdown. */
  private boolean continuesWait(long timeoutNanos, long now) {
    return hasBegun && (now - askedNanos) / 2 <= timeoutNanos;
  }
}
