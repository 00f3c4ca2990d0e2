package io.ratiskv.cli.continuous;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Which servers have shown that they continue the {@link KnownHistory}. Thread-safe. */
final class Confirmations {
  /** Much longer than a ready follower needs to learn what is committed. */
  private static final Duration MAX_LAG = Duration.ofSeconds(5);

  private final BackupClock clock;
  private final Set<String> confirming = new HashSet<>();

  /** Since when each server has been ready but behind, while no other server has confirmed. */
  private final Map<String, Long> behindNanos = new HashMap<>();

  private long index = -1;

  Confirmations(BackupClock clock) {
    this.clock = clock;
  }

  synchronized void confirmed(String server, long appliedIndex) {
    confirming.add(server);
    behindNanos.clear();
    index = Math.max(index, appliedIndex);
  }

  synchronized void behind(String server, boolean isReady) {
    confirming.remove(server);
    if (isReady) {
      behindNanos.putIfAbsent(server, clock.nanos());
    } else {
      behindNanos.remove(server);
    }
  }

  /** Forgets a server that has failed or is no longer asked. It may return with another disk. */
  synchronized void forget(String server) {
    confirming.remove(server);
    behindNanos.remove(server);
  }

  synchronized boolean isConfirmed() {
    return !confirming.isEmpty();
  }

  /**
   * Returns whether the cluster seems to have lost entries. Only a linearizable read can prove it.
   */
  synchronized boolean isInDoubt() {
    return !isConfirmed()
        && behindNanos.values().stream().anyMatch(start -> clock.hasPassed(MAX_LAG, start));
  }

  /** Returns the highest applied index that was confirmed since {@link #resetIndex}; -1 if none. */
  synchronized long index() {
    return index;
  }

  synchronized void resetIndex() {
    index = -1;
  }
}
