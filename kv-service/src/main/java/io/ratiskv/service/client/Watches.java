package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.WatchReply;
import io.ratiskv.protocol.v1.WatchRequest;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.statemachine.core.watch.ChangeHistory;
import io.ratiskv.statemachine.core.watch.WatchedRanges;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.jspecify.annotations.Nullable;

/**
 * Serves the watches of all clients. One thread sorts each change into the {@link WatchedRanges},
 * and sends it to their watches. The apply thread only hands it the changes and wakes it, unless it
 * polls under heavy load. The public methods are thread-safe.
 */
public final class Watches extends RangeCalls<Watch> {
  /**
   * The default interval at which an idle watch is sent the server's current version. A watch is
   * closed if its client stops reading the initial state for four intervals, and changes are kept
   * for an ended watch for as long.
   */
  public static final Duration PROGRESS = Duration.ofSeconds(15);

  /** The polling interval while changes keep arriving, which saves the apply thread a wake-up. */
  private static final long POLL_MILLIS = 1;

  /** Fewer changes at a time suggest that a client waits for each, so polling would delay it. */
  private static final int POLL_CHANGES = 16;

  private final long maxBytes;
  final Duration progress;
  final AtomicLong changes = new AtomicLong();
  final AtomicLong restarts = new AtomicLong();

  /** The history that all open watches read. Confined to the watch thread, as are those below. */
  private @Nullable ChangeHistory history;

  /** The most heap that the data has used, in bytes. */
  private long peakHeapBytes;

  private boolean isPollScheduled;

  public Watches(
      ServerIdentity identity,
      Committer committer,
      Raft raft,
      RequestMetrics requests,
      int limit,
      long maxBytes,
      Duration progress) {
    super("watches", identity, committer, raft, requests, limit, progress.dividedBy(10));
    this.maxBytes = maxBytes;
    this.progress = progress;
  }

  /** Starts an unpaced watch, or rejects it. Called from the gRPC method handler. */
  void begin(WatchRequest request, Authorizer access, ServerCallStreamObserver<WatchReply> out) {
    Watch watch = new Watch(this, request, false, access, out);
    watch.listen();
    admit(watch, access);
  }

  /** Starts a watch, or rejects it. */
  void admit(Watch watch, Authorizer access) {
    Refusal.Builder full = checkCapacity();
    if (full == null) {
      begin(watch, access);
    } else {
      watch.refused(full);
    }
  }

  /** Places a new cursor of a change history. Called only by the watch thread. */
  void follow(ChangeHistory of) {
    if (of != history) {
      // A snapshot install replaced the history, so this server was a follower in between.
      closeAll();
      history = of;
    }
    dispatch();
  }

  /**
   * Sends each watch the current version, so that it needs little history on the next leader. Does
   * not wait for that.
   */
  public void reportVersion() {
    thread.execute(this::sendVersion);
  }

  private void sendVersion() {
    dispatch();
    open.forEach(watch -> watch.run(watch::sendVersion));
  }

  private void closeAll() {
    endAll(raft.notLeader());
    if (history != null) {
      history.watched().clear();
    }
  }

  /** Sends the new changes to the watches, and arranges to run again when there are more. */
  void dispatch() {
    ChangeHistory from = history;
    if (from == null || !from.watched().isActive()) {
      return;
    }
    if (from.watched().dispatch(System.nanoTime(), () -> freeHeapBytes(from)) < POLL_CHANGES) {
      from.await(from.watched().position(), () -> thread.execute(this::dispatch));
    } else if (!isPollScheduled) {
      isPollScheduled = true;
      var _ = thread.schedule(this::pollAgain, POLL_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Returns the limit on unsent changes, which lets a watch resume from all of the history. */
  long maxBytes(ChangeHistory of) {
    return Math.max(maxBytes, of.maxBytes());
  }

  /**
   * Returns the heap that unsent changes may use: the limit, plus what deletions have freed. The
   * old values of a deletion therefore fit however large they are.
   */
  private long freeHeapBytes(ChangeHistory of) {
    long used = raft.state().heapBytes();
    peakHeapBytes = Math.max(peakHeapBytes, used);
    return maxBytes(of) + peakHeapBytes - used;
  }

  private void pollAgain() {
    isPollScheduled = false;
    dispatch();
  }

  @Override
  void check() {
    if (!raft.isLeader() || raft.state().history() != history) {
      sendVersion();
      closeAll();
    }
    dispatch();
    if (history != null) {
      history.watched().expire(System.nanoTime() - 4 * progress.toNanos());
    }
    super.check();
  }

  /** Returns the total number of changes sent. */
  public long changes() {
    return changes.get();
  }

  /** Returns how often a watch resent the full state because it had lost its position. */
  public long restarts() {
    return restarts.get();
  }

  /** Returns false: {@code max-clients-per-principal} limits a principal's share of the watches. */
  @Override
  boolean hasOwnPlace(String principal) {
    return false;
  }
}
