package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.LogSource.State;
import io.ratiskv.cli.continuous.LogSource.Status;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Finds how far a backup must copy before it stops. A follower can lack an acknowledged write, so
 * every server that has been responding is asked once more. Not thread-safe.
 */
final class CatchUp {
  private final long startNanos;

  /** The applied index in each server's first reply since the start; -1 for a failure. */
  private final Map<String, Long> applied = new HashMap<>();

  CatchUp(long startNanos) {
    this.startNanos = startNanos;
  }

  /** Returns the last entry to copy; -1 if no server responds, and empty while replies are due. */
  OptionalLong target(Map<String, Status> servers) {
    List<State> awaited = new ArrayList<>();
    servers.forEach((endpoint, status) -> {
      if (status.state() != State.NOT_ASKED && status.askedNanos() - startNanos >= 0) {
        applied.putIfAbsent(endpoint, status.appliedIndex());
      } else {
        awaited.add(status.state());
      }
    });
    long target = applied.values().stream().mapToLong(Long::longValue).max().orElse(-1);
    boolean waits =
        target < 0
            ? !awaited.isEmpty()
            : awaited.contains(State.SERVING) || awaited.contains(State.NOT_ASKED);
    return waits ? OptionalLong.empty() : OptionalLong.of(target);
  }
}
