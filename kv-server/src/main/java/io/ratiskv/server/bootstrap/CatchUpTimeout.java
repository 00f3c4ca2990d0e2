package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.v1.ServerStatus;
import java.time.Duration;
import java.util.List;

/** Expires when a new member has not come closer to its leader for a while. Not thread-safe. */
final class CatchUpTimeout {
  private final long timeoutNanos;
  private final RepeatedSteps repeated = new RepeatedSteps();
  private long progressNanos;
  private List<Long> position;

  CatchUpTimeout(Duration timeout, ServerStatus member, long nowNanos) {
    this.timeoutNanos = timeout.toNanos();
    this.progressNanos = nowNanos;
    this.position = position(member);
  }

  private static List<Long> position(ServerStatus member) {
    return List.of(member.getStepDoneBytes(), member.getLastIndex(), member.getAppliedIndex());
  }

  /**
   * Returns whether the member has advanced since the last call, and if so restarts the timeout.
   */
  boolean restartIfAdvanced(ServerStatus member, long nowNanos) {
    repeated.record(member.getStep(), member.getStepDoneBytes());
    if (repeated.isOverLimit() || position.equals(position(member))) {
      return false;
    }
    position = position(member);
    progressNanos = nowNanos;
    return true;
  }

  boolean hasExpired(long nowNanos) {
    return nowNanos - progressNanos > timeoutNanos;
  }
}
