package io.ratiskv.service.commit;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.DigestCheck;
import io.ratiskv.protocol.v1.LogEntry;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Raft;
import io.ratiskv.statemachine.core.EntryListener;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Reply;
import java.util.ArrayList;
import java.util.List;

/**
 * The requests that share one log entry: writes, which are its commands, and reads. A read sees the
 * commands that arrived before it, and none that arrived later.
 *
 * <p>{@link CommitQueue} fills it. Its requests are then either completed by the apply thread or
 * rejected. The two can race, because a leader that steps down rejects entries that it is still
 * applying. Each request gets whichever outcome comes first.
 *
 * <p>Guarded by this object's lock, which the apply thread takes while holding the state machine's
 * lock. Responses are sent, and the lock of {@link CommitQueue} is taken, under this lock. Its
 * holder must therefore not call {@link Raft#readAt}, which takes the state machine's lock.
 */
final class PendingEntry implements EntryListener, CommitQueue.Step {
  /** The maximum encoding overhead of one command in an entry. */
  private static final int COMMAND_OVERHEAD_BYTES = 8;

  private final CommitQueue queue;
  private final long createdNanos;
  private final LogEntry.Builder logEntry = LogEntry.newBuilder();
  private final List<Request> requests = new ArrayList<>();

  /** For each request, its position among all requests that have entered an entry. */
  private final List<Long> tickets = new ArrayList<>();

  private int writeBytes;
  private int urgentRequests;

  /**
   * How many leading elements of {@link #requests} have a response or are postponed. Guarded by
   * this.
   */
  private int completed;

  /**
   * Creates an empty entry that carries the leader's digest, for replicas to compare with theirs.
   */
  PendingEntry(CommitQueue queue, KvState.DigestAt digest, long now) {
    this.queue = queue;
    this.createdNanos = now;
    if (digest.index() > 0) {
      logEntry.setCheck(
          DigestCheck.newBuilder().setIndex(digest.index()).setDigest(digest.digest()));
    }
  }

  boolean hasRoomFor(Request request) {
    int overhead = (writes() + 1) * COMMAND_OVERHEAD_BYTES;
    return size() < CommitQueue.MAX_ENTRY_REQUESTS
        && (request instanceof Request.ReadOnly
            || writeBytes + request.bytes() + overhead <= CommitQueue.MAX_COMMAND_BYTES);
  }

  void add(Request request, long ticket) {
    requests.add(request);
    tickets.add(ticket);
    urgentRequests += request.lingerNanos() == 0 ? 1 : 0;
    if (request instanceof Request.Write write) {
      logEntry.addCommands(write.command());
      writeBytes += write.bytes();
    }
  }

  int size() {
    return requests.size();
  }

  /** Returns the number of requests that may not linger. The others come from idle clients. */
  int urgentRequests() {
    return urgentRequests;
  }

  int writes() {
    return logEntry.getCommandsCount();
  }

  int writeBytes() {
    return writeBytes;
  }

  long createdNanos() {
    return createdNanos;
  }

  /** Returns the log entry, still without the fields that {@link ClusterClock#stamp} adds. */
  LogEntry.Builder logEntry() {
    return logEntry;
  }

  @Override
  public synchronized void started(KvState state) {
    serveReads(state);
  }

  @Override
  public synchronized void replied(KvState state, int position, Reply reply) {
    if (completed < requests.size() && requests.get(completed) instanceof Request.Write write) {
      boolean isPostponed = reply instanceof Reply.Refused why && why.code() == Code.OVERLOADED;
      if (isPostponed && queue.postpone(tickets.get(completed), write)) {
        advance();
      } else {
        next();
        write.replied(reply);
      }
      serveReads(state);
    }
  }

  /** Serves the reads that arrived before the next command. */
  private void serveReads(KvState state) {
    while (completed < requests.size()
        && requests.get(completed) instanceof Request.ReadOnly read) {
      next();
      read.serve(state);
    }
  }

  /** Rejects the requests that have no response yet. */
  synchronized void refuse(Refusal.Builder refusal) {
    while (completed < requests.size()) {
      next().refused(refusal.clone());
    }
  }

  /** Marks the next request as completed and returns it. The caller must send its response. */
  private Request next() {
    Request request = requests.get(completed);
    queue.release(request);
    advance();
    return request;
  }

  private void advance() {
    completed++;
    if (completed == requests.size()) {
      queue.finished(this);
    }
  }
}
