package io.ratiskv.server.bootstrap;

import java.util.HashMap;
import java.util.Map;

/**
 * Detects a new member that receives one snapshot after another, and so advances without ever
 * catching up. It sees only samples of the member's status, so it may miss a restart, but it never
 * counts one too many. Not thread-safe.
 */
public final class RepeatedSteps {
  /** A change of the leader or a lost connection also restarts a transfer. */
  private static final int MAX_RESTARTS = 3;

  /** By the name of the step. A server has only a few names. */
  private final Map<String, Long> lastDoneBytes = new HashMap<>();

  private final Map<String, Integer> restarts = new HashMap<>();

  /** Records the long step in a status of the member. */
  public void record(String step, long doneBytes) {
    Long before = lastDoneBytes.put(step, doneBytes);
    if (before != null && doneBytes < before) {
      restarts.merge(step, 1, Integer::sum);
    }
  }

  /** Returns whether a step has started again so often that nothing counts as progress any more. */
  public boolean isOverLimit() {
    return restarts.values().stream().anyMatch(count -> count > MAX_RESTARTS);
  }
}
