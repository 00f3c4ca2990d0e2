package io.ratiskv.ratis.server;

import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;

/** Takes snapshots for operators, for backups, and when the server is idle. */
public final class Snapshots {
  private static final Duration TIMEOUT = Duration.ofMinutes(5);
  private static final Duration WAKE_TIMEOUT = Duration.ofMillis(200);

  /** The server counts as idle after this many consecutive checks without a new entry. */
  static final int IDLE_CHECKS = 4;

  private final ClientId clientId = ClientId.randomId();
  private final Executor waker = DaemonThreads.pool("kv-snapshot-request", 1);
  private final RatisRaft raft;
  private final RaftServer.Division division;
  private final KvStateMachine machine;

  /** A request for a snapshot that contains at least the entry at {@code index}. */
  private record Request(long index, CompletableFuture<Long> taken) {}

  /** Each check removes the requests that have completed or timed out. */
  private final Queue<Request> waiting = new ConcurrentLinkedQueue<>();

  /** The applied index at the last check. Only the checking thread uses this field and the next. */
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
   * @return a cancellable future of the snapshot's index. If nothing was applied since the last
   *     snapshot, that snapshot is used
   */
  public CompletableFuture<Long> take() {
    long last = raft.snapshotIndex();
    long needed = Math.max(0, division.getInfo().getLastAppliedIndex());
    if (last >= needed) {
      return CompletableFuture.completedFuture(last);
    }
    // Copy the future, because other callers may be waiting for the same snapshot.
    CompletableFuture<Long> taken = machine.snapshots().request().copy();
    waiting.add(new Request(needed, taken));
    wakeUpdater();
    return taken.orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Completes pending requests, and takes a snapshot when the server has been idle for a while. A
   * restart then has few entries to replay, which is slow in a cold JVM. Call it a few times a
   * second, from one thread.
   */
  public void check() {
    long applied = division.getInfo().getLastAppliedIndex();
    if (applied != lastApplied) {
      lastApplied = applied;
      idleChecks = 0;
    } else if (idleChecks < IDLE_CHECKS
        && ++idleChecks == IDLE_CHECKS
        && applied + 1 == division.getRaftLog().getNextIndex()
        && machine.snapshots().isDueWhenIdle()) {
      var _ = take();
    }
    // If a snapshot already in progress covers the last entry, Ratis never starts another, so
    // complete the requests here.
    long latest = raft.snapshotIndex();
    for (Request request : waiting) {
      if (latest >= request.index()) {
        request.taken().complete(latest);
      }
    }
    waiting.removeIf(request -> request.taken().isDone());
    // Ratis starts no snapshot while another is being written, and does not retry until the next
    // entry is applied.
    if (machine.snapshots().isRequested()) {
      wakeUpdater();
    }
  }

  /**
   * Sends Ratis a snapshot request, only to wake the apply thread, which asks the state machine.
   */
  private void wakeUpdater() {
    SnapshotManagementRequest request =
        SnapshotManagementRequest.newCreate(
            clientId,
            division.getId(),
            division.getMemberId().getGroupId(),
            CallId.getAndIncrement(),
            // After this timeout Ratis fails whichever request is pending, possibly a later one.
            WAKE_TIMEOUT.toMillis(),
            1);
    // Use another thread: the call waits for Ratis's lock, whose holder may be writing.
    var _ =
        TaskMonitor.runAsync(
            () -> {
              var _ = division.getRaftServer().snapshotManagementAsync(request);
            },
            waker);
  }
}
