package io.ratiskv.client.internal.stream;

import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Limits the scans that wait for their first reply. Further ones start in call order. Otherwise
 * thousands of threads would open a stream each, and the server would be busy rejecting them.
 *
 * <p>A scan that has a reply needs no turn, so a caller may start a scan while it reads another. A
 * rejected scan may be waiting for the end of that other one, so it moves to a second line.
 * Thread-safe.
 */
public final class ScanTurns {
  /** Above a server's limit on open scans, because a distant client has many on their way. */
  public static final int MAX_STARTING = 256;

  private final Set<ScanCall> starting = new HashSet<>();
  private final SequencedSet<ScanCall> waiting = new LinkedHashSet<>();

  private final @Nullable ScanTurns retries;

  public ScanTurns() {
    this(new ScanTurns(null));
  }

  private ScanTurns(@Nullable ScanTurns retries) {
    this.retries = retries;
  }

  /** Returns the line for the scans that a server has rejected; null if this is that line. */
  @Nullable ScanTurns retries() {
    return retries;
  }

  /** Adds a new scan, and returns whether it has its turn. */
  synchronized boolean enter(ScanCall scan) {
    boolean hasTurn = starting.size() < MAX_STARTING;
    (hasTurn ? starting : waiting).add(scan);
    return hasTurn;
  }

  /** Removes a scan if it is present. Returns the scan that gets its turn, if there is one. */
  synchronized @Nullable ScanCall leave(ScanCall scan) {
    waiting.remove(scan);
    if (!starting.remove(scan) || waiting.isEmpty()) {
      return null;
    }
    ScanCall next = waiting.removeFirst();
    starting.add(next);
    return next;
  }
}
