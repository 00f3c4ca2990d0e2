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
import java.util.function.Consumer;

/**
 * The writes that share one log entry. The entry also completes the {@link PendingReads} that wait
 * for its commit or for one of its writes.
 *
 * <p>{@link WriteQueue} fills it. Its requests are then either completed by the apply thread or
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
  private final LogEntry.Builder logEntry;
  private final List<Request.Write> writes = new ArrayList<>();

  /** For each write, its position among all writes that have entered an entry. */
  private final List<Long> tickets = new ArrayList<>();

  private final long lastRead;
  private int writeBytes;
  private int urgentWrites;

  /**
   * How many leading elements of {@link #writes} have a response or are postponed. Guarded by this,
   * as are the fields below.
   */
  private int completed;

  private int completedReads;

  /** Whether the reads up to {@link #lastRead} were confirmed or rejected. */
  private boolean hasOutcome;

  /**
   * Creates an entry without writes.
   *
   * @param lastRead the number of the last read that has arrived
   */
  PendingEntry(CommitQueue queue, KvState.DigestAt digest, long lastRead, long now) {
    this.lastRead = lastRead;
    this.queue = queue;
    this.createdNanos = now;
    this.logEntry = withCheck(digest);
  }

  /**
   * Begins a log entry with the leader's digest, which every entry carries. Replicas compare it
   * with theirs. After a crash, it also proves that the entries up to its index were committed.
   */
  static LogEntry.Builder withCheck(KvState.DigestAt digest) {
    LogEntry.Builder entry = LogEntry.newBuilder();
    if (digest.index() > 0) {
      entry.setCheck(DigestCheck.newBuilder().setIndex(digest.index()).setDigest(digest.digest()));
    }
    return entry;
  }

  boolean hasRoomFor(Request.Write write) {
    int overhead = (size() + 1) * COMMAND_OVERHEAD_BYTES;
    return size() < CommitQueue.MAX_ENTRY_REQUESTS
        && writeBytes + write.bytes() + overhead <= CommitQueue.MAX_COMMAND_BYTES;
  }

  void add(Request.Write write, long ticket) {
    writes.add(write);
    tickets.add(ticket);
    urgentWrites += write.lingerNanos() == 0 ? 1 : 0;
    logEntry.addCommands(write.command());
    writeBytes += write.bytes();
  }

  void forEachWrite(Consumer<Request.Write> action) {
    writes.forEach(action);
  }

  /** Returns the number of writes. */
  int size() {
    return writes.size();
  }

  /** Returns the number of writes that may not linger. The others come from idle clients. */
  int urgentWrites() {
    return urgentWrites;
  }

  /** Returns the number of writes, and of the reads that this entry has completed. */
  synchronized int requests() {
    return size() + completedReads;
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
    complete(takeReads(/* isCommitted= */ true), read -> read.serve(state));
  }

  @Override
  public synchronized void replied(KvState state, int position, Reply reply) {
    if (completed == size()) {
      return;
    }
    Request.Write write = writes.get(completed);
    boolean isPostponed = reply instanceof Reply.Refused why && why.code() == Code.OVERLOADED;
    List<Request.ReadOnly> ready =
        isPostponed ? queue.postpone(tickets.get(completed), write) : null;
    if (ready != null) {
      advance();
    } else {
      ready = end(write, /* isApplied= */ true);
      write.replied(reply);
    }
    complete(ready, read -> read.serve(state));
  }

  /** Rejects the requests that have no response yet. */
  synchronized void refuse(Refusal.Builder refusal) {
    complete(takeReads(/* isCommitted= */ false), read -> read.refused(refusal.clone()));
    while (completed < size()) {
      Request.Write write = writes.get(completed);
      List<Request.ReadOnly> followers = end(write, /* isApplied= */ false);
      write.refused(refusal.clone());
      complete(followers, read -> read.refused(refusal.clone()));
    }
  }

  private List<Request.ReadOnly> takeReads(boolean isCommitted) {
    if (hasOutcome) {
      return List.of();
    }
    hasOutcome = true;
    List<Request.ReadOnly> reads = queue.takeReads(lastRead, isCommitted);
    if (writes.isEmpty()) {
      queue.finished(this);
    }
    return reads;
  }

  private void complete(List<Request.ReadOnly> reads, Consumer<Request.ReadOnly> response) {
    completedReads += reads.size();
    for (Request.ReadOnly read : reads) {
      queue.release(read);
      response.accept(read);
    }
  }

  /** Ends the next write, and returns its followers. The caller must respond to all of them. */
  private List<Request.ReadOnly> end(Request.Write write, boolean isApplied) {
    List<Request.ReadOnly> followers = queue.takeFollowers(write, isApplied);
    queue.release(write);
    advance();
    return followers;
  }

  private void advance() {
    completed++;
    if (completed == size()) {
      queue.finished(this);
    }
  }
}
