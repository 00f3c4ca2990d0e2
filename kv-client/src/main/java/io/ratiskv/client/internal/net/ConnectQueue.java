package io.ratiskv.client.internal.net;

import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * Starts the connection attempts of one network thread, a few per turn of its event loop.
 *
 * <p>A handshake takes several turns. If a thousand started together, each turn would take seconds,
 * and all of them would time out together, as would the established connections. A started attempt
 * holds no place in this queue, so an unresponsive server does not delay attempts at other servers.
 *
 * <p>Holds at most one attempt per open stream. Used only by its network thread.
 */
final class ConnectQueue {
  static final int ATTEMPTS_PER_TURN = 16;

  private final Executor nextTurn;
  private final Set<Runnable> waiting = new LinkedHashSet<>();
  private final Set<Runnable> retries = new LinkedHashSet<>();

  /** The number of attempts that have started in this turn. */
  private int started;

  /**
   * Creates an empty queue.
   *
   * @param nextTurn runs a task on the network thread, after that has polled its connections
   */
  ConnectQueue(Executor nextTurn) {
    this.nextTurn = nextTurn;
  }

  /** Runs an attempt after those added before it; immediately if this turn has room for it. */
  void add(Runnable attempt) {
    waiting.add(attempt);
    startDue();
  }

  /** Like {@link #add}, but overtakes first attempts: its client has already waited for a turn. */
  void addRetry(Runnable attempt) {
    retries.add(attempt);
    startDue();
  }

  /** Drops an attempt, unless it has started. */
  void remove(Runnable attempt) {
    waiting.remove(attempt);
    retries.remove(attempt);
  }

  private void startDue() {
    while (started < ATTEMPTS_PER_TURN && !(retries.isEmpty() && waiting.isEmpty())) {
      if (started == 0) {
        nextTurn.execute(this::beginTurn);
      }
      started++;
      Runnable first = (retries.isEmpty() ? waiting : retries).iterator().next();
      remove(first);
      first.run();
    }
  }

  private void beginTurn() {
    started = 0;
    startDue();
  }
}
