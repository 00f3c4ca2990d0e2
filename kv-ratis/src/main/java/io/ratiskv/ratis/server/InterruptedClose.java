package io.ratiskv.ratis.server;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Completes a close of a division that an {@link Error} has interrupted. Ratis closes a division by
 * itself when its applying thread fails, even in a full heap, and then counts it as closed although
 * it still has its threads and its lock on the storage. No other server could start in this JVM.
 */
final class InterruptedClose {
  private InterruptedClose() {}

  /** Closes a division again if necessary. It must have been started, and then closed. */
  static void complete(RaftServer.Division division) throws IOException {
    if (division.getInfo().getLifeCycleState() != LifeCycle.State.CLOSED
        || ((CountDownLatch) RatisInternals.get(division, "closeFinishedLatch")).getCount() == 0) {
      return;
    }
    Object lifeCycle = RatisInternals.get(division, "lifeCycle");
    try {
      @SuppressWarnings("unchecked") // This is the field's declared type.
      var state =
          (AtomicReference<LifeCycle.State>)
              RatisInternals.read(LifeCycle.class, "current", lifeCycle);
      // In this state a division serves nothing, and can be closed.
      requireNonNull(state).set(LifeCycle.State.EXCEPTION);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot access LifeCycle.current", e);
    }
    division.close();
    // The applying thread does this, unless it has died.
    division.getStateMachine().close();
  }
}
