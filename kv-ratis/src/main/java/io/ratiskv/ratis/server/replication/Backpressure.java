package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.server.log.ApplyBacklog;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.statemachine.KvStateMachine;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.server.RaftServer;

/**
 * Stops reading entries while a follower's {@link ApplyBacklog} is full. Flow control then slows
 * the leader down, and nothing has to be resent. Heartbeats have their own stream.
 *
 * <p>A leader up to release 0.2.0 sends no heartbeats while flow control blocks its entries. If the
 * leader falls silent, the waiting request therefore also serves as a heartbeat, so that the
 * follower starts no election and the leader still gets responses.
 *
 * <p>One object serves all streams of a server. Thread-safe.
 */
public final class Backpressure {
  /** The maximum size of the backlog. Messages that are not committed yet may exceed it. */
  static final long MAX_BYTES = 2 * RaftSettings.WINDOW_BYTES;

  /** How soon a waiting request notices a closed stream or a new term. */
  private static final long CHECK_MILLIS = 10;

  /** When Ratis last received entries or a heartbeat. */
  private volatile long contactNanos = System.nanoTime();

  /**
   * Blocks until Ratis may handle a request. Returns false if its stream is closed first.
   *
   * @param heartbeats passes an additional request to Ratis, on the calling thread
   */
  public boolean await(
      AppendEntriesRequestProto request,
      RaftServer.Division follower,
      BooleanSupplier isOpen,
      Consumer<AppendEntriesRequestProto> heartbeats)
      throws InterruptedException {
    if (request.getEntriesCount() > 0 && follower.getStateMachine() instanceof KvStateMachine kv) {
      long start = System.nanoTime();
      while (mustWait(request, follower, LogWorkarounds.backlog(kv))) {
        if (!isOpen.getAsBoolean()) {
          return false;
        }
        long now = System.nanoTime();
        if (Math.min(now - start, now - contactNanos) > silenceNanos(follower)) {
          contactNanos = now;
          heartbeats.accept(request.toBuilder().clearEntries().clearPreviousLog().build());
        }
        LogWorkarounds.backlog(kv).awaitProgress(CHECK_MILLIS);
      }
    }
    contactNanos = System.nanoTime();
    return true;
  }

  private static long silenceNanos(RaftServer.Division follower) {
    return Timeouts.of(follower).election().toNanos() / 2;
  }

  private static boolean mustWait(
      AppendEntriesRequestProto request, RaftServer.Division follower, ApplyBacklog backlog) {
    return backlog.bytes() > MAX_BYTES
        // Uncommitted entries may need further entries to commit, so waiting could deadlock.
        && follower.getInfo().getLastAppliedIndex() < follower.getRaftLog().getLastCommittedIndex()
        // Ratis rejects a former leader, which then steps down.
        && request.getLeaderTerm() >= follower.getInfo().getCurrentTerm()
        && follower.getInfo().isAlive();
  }
}
