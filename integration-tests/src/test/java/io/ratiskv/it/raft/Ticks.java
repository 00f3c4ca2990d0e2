package io.ratiskv.it.raft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/**
 * Counts the rounds of periodic checks that all servers have completed while the machine was
 * responsive. A stalled cluster keeps ticking, and a slow or paused machine does not. Not
 * thread-safe.
 */
final class Ticks {
  private static final Duration POLL = Duration.ofMillis(10);

  /** A thread or an fsync that is this late can fail an election. */
  private static final Duration LATE = Cluster.ELECTION_TIMEOUT.dividedBy(2);

  private final Map<Node, Long> seen = new HashMap<>();
  private final Path file;
  private boolean wasLate;

  /** Creates a counter that tests the disk of this directory. */
  Ticks(Path directory) {
    this.file = directory.resolve("tick");
  }

  /** Waits briefly, and returns whether these servers have completed a round that counts. */
  boolean poll(List<Node> servers) throws IOException {
    long startNanos = System.nanoTime();
    LockSupport.parkNanos(POLL.toNanos());
    servers.forEach(node -> seen.putIfAbsent(node, node.ticks.get()));
    boolean isComplete = servers.stream().allMatch(node -> node.ticks.get() > seen.get(node));
    if (isComplete) {
      seen.clear();
      Files.write(file, new byte[1], StandardOpenOption.CREATE, StandardOpenOption.SYNC);
    }
    boolean isLate = wasLate || System.nanoTime() - startNanos > LATE.toNanos();
    wasLate = isLate && !isComplete;
    return isComplete && !isLate;
  }
}
