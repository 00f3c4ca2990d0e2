package io.ratiskv.ratis.server;

import io.ratiskv.statemachine.KvStateMachine;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;

/** Takes snapshots for operators, for backups, and when the server is idle. */
public final class Snapshots {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration WAKE_TIMEOUT = Duration.ofMillis(200);

  /** This many checks in a row without a new entry: the server is idle. */
  static final int IDLE_CHECKS = 4;

  private final ClientId clientId = ClientId.randomId();
  private final RatisRaft raft;
  private final RaftServer.Division division;
  private final KvStateMachine machine;

  /** A request for a snapshot that contains at least the entry at {@code index}. */
  private record Request(long index, CompletableFuture<Long> taken) {}

  /** Each check removes the requests that have completed or timed out. */
  private final Queue<Request> waiting = new ConcurrentLinkedQueue<>();

  /** What the checks saw last. Used by their thread alone, as is the field below. */
  private long lastApplied = -1;

  private int idleChecks;

  public Snapshots(RatisRaft raft) {
    this.raft = raft;
    this.division = raft.division;
    this.machine = raft.machine();
  }

  /**
   * Takes a snapshot that contains at least what is applied now.
   *
   * @return its index; that of the last snapshot if nothing was applied since. May be cancelled
   */
  public CompletableFuture<Long> take() {
    long last = raft.snapshotIndex();
    long needed = Math.max(0, division.getInfo().getLastAppliedIndex());
    if (last >= needed) {
      return CompletableFuture.completedFuture(last);
    }
    // A copy, because others may wait for the same snapshot.
    CompletableFuture<Long> taken = machine.requestSnapshot().copy();
    waiting.add(new Request(needed, taken));
    wakeUpdater();
    return taken.orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * To be called a few times a second by one thread. Takes a snapshot when the server has been idle
   * for a while, so that a restart has few entries to apply: that is slow in a JVM that has just
   * started.
   */
  public void check() {
    long applied = division.getInfo().getLastAppliedIndex();
    if (applied != lastApplied) {
      lastApplied = applied;
      idleChecks = 0;
    } else if (idleChecks < IDLE_CHECKS
        && ++idleChecks == IDLE_CHECKS
        && applied + 1 == division.getRaftLog().getNextIndex()
        && machine.isSnapshotDueWhenIdle()) {
      var unused = take();
    }
    // If the snapshot that was being written has the last entry, Ratis never starts another.
    long latest = raft.snapshotIndex();
    for (Request request : waiting) {
      if (latest >= request.index()) {
        request.taken().complete(latest);
      }
    }
    waiting.removeIf(request -> request.taken().isDone());
    // Ratis starts none while another is being written, and doesn't try again by itself until an
    // entry is applied.
    if (machine.awaitsSnapshot()) {
      wakeUpdater();
    }
  }

  /** Ratis's request only wakes the thread that applies entries; that asks the state machine. */
  private void wakeUpdater() {
    SnapshotManagementRequest request =
        SnapshotManagementRequest.newCreate(
            clientId,
            division.getId(),
            division.getMemberId().getGroupId(),
            CallId.getAndIncrement(),
            // After this time Ratis ends the request that is pending then, perhaps a later one.
            WAKE_TIMEOUT.toMillis(),
            1);
    // On another thread: it waits for Ratis's lock, whose holder may be writing.
    var unused =
        CompletableFuture.completedFuture(request)
            .thenComposeAsync(division.getRaftServer()::snapshotManagementAsync);
  }
}
