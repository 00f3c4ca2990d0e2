package io.ratiskv.it.chaos;

import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.chaos.Coverage.Event;
import java.util.HashMap;
import java.util.Map;

/** Polls the servers for the leader and for their counters, on its own thread. */
final class StatusWatch implements AutoCloseable {
  private static final long PERIOD_MILLIS = 150;

  private final ChaosCluster cluster;
  private final Coverage coverage;
  private final Thread thread = new Thread(this::run, "status-watch");

  /** Each server's count of expired sessions at the last poll. A restart resets the count to 0. */
  private final Map<String, Long> expired = new HashMap<>();

  private long term;
  private String leader = "";
  private volatile boolean over;

  /** When the last leader change was observed. Guarded by this. */
  private long leaderSinceNanos;

  private boolean awaitsRead;

  StatusWatch(ChaosCluster cluster, Coverage coverage) {
    this.cluster = cluster;
    this.coverage = coverage;
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  private void run() {
    while (!over) {
      for (String id : cluster.ids()) {
        cluster.status(id).ifPresent(status -> see(id, status));
      }
      Pause.millis(PERIOD_MILLIS);
    }
  }

  private void see(String id, ServerStatus status) {
    if (status.raft().role() == ServerStatus.Role.LEADER) {
      seeLeader(id, status.raft().term());
      // All servers count the same expiries, so take only the leader's count.
      long more = status.sessions().expired() - expired.getOrDefault(id, 0L);
      coverage.add(Event.SESSION_EXPIRED, Math.max(0, more));
    }
    expired.put(id, status.sessions().expired());
  }

  private synchronized void seeLeader(String id, long itsTerm) {
    if (itsTerm <= term) {
      return;
    }
    if (!leader.isEmpty() && !leader.equals(id)) {
      coverage.count(Event.LEADER_CHANGE);
      leaderSinceNanos = System.nanoTime();
      awaitsRead = true;
    }
    term = itsTerm;
    leader = id;
  }

  /** Records the success of a read that was called at {@code callNanos}. */
  synchronized void readAnswered(long callNanos) {
    if (awaitsRead && callNanos - leaderSinceNanos > 0) {
      coverage.count(Event.READ_AT_NEW_LEADER);
      awaitsRead = false;
    }
  }

  @Override
  public void close() {
    over = true;
    try {
      thread.join();
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }
}
