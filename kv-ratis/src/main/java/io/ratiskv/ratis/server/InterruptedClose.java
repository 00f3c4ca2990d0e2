package io.ratiskv.ratis.server;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.LifeCycle;

/**
 * Completes a close of a division that an {@link Error} has interrupted. Ratis closes a division by
 * itself when its applying thread fails, even in a full heap, and then counts it as closed although
 * it still has its threads and its lock on the storage. No other server could start in this JVM.
 */
final class InterruptedClose {
  private InterruptedClose() {}

  /** Closes what a closed server has left open. Does nothing after an ordinary close. */
  static void complete(RaftServer server, RaftGroupId group) throws IOException {
    RaftServer.Division division;
    RaftStorage storage;
    try {
      division = server.getDivision(group);
      storage = division.getRaftStorage();
    } catch (IOException | IllegalStateException e) {
      // The division has not got as far as locking its storage.
      return;
    }
    // The change from CLOSING to CLOSED allocates, so a full heap can prevent it too.
    if (division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING
        && isAnyThreadClosing(division)) {
      return;
    }
    if (((CountDownLatch) RatisInternals.get(division, "closeFinishedLatch")).getCount() > 0) {
      if (division.getInfo().getLifeCycleState().isClosingOrClosed()) {
        reopen(division);
      }
      division.close();
      // The applying thread does this, unless it has died.
      division.getStateMachine().close();
    }
    if (division.getInfo().getLifeCycleState().isClosingOrClosed()) {
      // Ratis swallows an error in the first step, and skips the second after an earlier one.
      storage.close();
      server.getServerRpc().close();
    }
  }

  /** Returns whether a thread is closing this division or another one, and may still write. */
  private static boolean isAnyThreadClosing(RaftServer.Division division) {
    String name = division.getClass().getName();
    return Thread.getAllStackTraces().values().stream()
        .flatMap(Arrays::stream)
        .anyMatch(
            frame -> frame.getClassName().equals(name) && frame.getMethodName().equals("close"));
  }

  private static void reopen(RaftServer.Division division) {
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
  }
}
