package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.RatisInternals;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.function.CheckedRunnable;

/**
 * Records that a leader has confirmed a server's removal, and leaves the stop to the server's
 * owner.
 *
 * <p>In Ratis, a leader that has committed its own removal closes itself under the server's lock,
 * and waits for threads that may need that lock ({@code
 * LeaderStateImpl.checkAndUpdateConfiguration}). This class takes the place of the server's life
 * cycle, so that such a leader only steps down. Thread-safe.
 */
final class Removal extends LifeCycle {
  private static final String FIELD = "lifeCycle";

  private final RaftServer.Division server;
  private volatile boolean isConfirmed;

  private Removal(RaftServer.Division server) {
    super(server.getId());
    this.server = server;
  }

  /** Returns the record of a server. The first call installs it. */
  static synchronized Removal of(RaftServer.Division server) {
    Object original = RatisInternals.get(server, FIELD);
    if (original instanceof Removal installed) {
      return installed;
    }
    Removal removal = new Removal(server);
    try {
      // Both share one state, because another thread may be using the original.
      RatisInternals.write(
          LifeCycle.class, "current", removal, RatisInternals.get(original, "current"));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot access LifeCycle.current", e);
    }
    RatisInternals.set(server, FIELD, removal);
    return removal;
  }

  boolean isConfirmed() {
    return isConfirmed;
  }

  void confirm() {
    isConfirmed = true;
  }

  @Override
  public <T extends Throwable> State checkStateAndClose(CheckedRunnable<T> close) throws T {
    boolean hasRemovedItself =
        Thread.holdsLock(server)
            && server.getInfo().isAlive()
            && server.getInfo().isLeader()
            && !Standing.of(server).stands();
    if (!hasRemovedItself) {
      return super.checkStateAndClose(close);
    }
    confirm();
    Elections.follow(server, server.getInfo().getCurrentTerm(), "removed");
    return getCurrentState();
  }
}
