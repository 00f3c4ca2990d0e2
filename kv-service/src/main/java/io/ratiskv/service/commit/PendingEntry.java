package io.ratiskv.service.commit;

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
 * The requests that share one log entry: writes, which are its commands, and reads. A read is
 * answered from the state after the commands that came before it, and before those that came later.
 *
 * <p>{@link CommitQueue} fills it. Then its requests are either answered, by the thread that
 * applies the entry, or refused. Both can happen at once: a leader that loses its leadership
 * refuses entries that it is still applying. Each request then gets whichever comes first.
 *
 * <p>The lock is this object. The applying thread takes it while it holds the state machine's lock.
 * Clients are answered, and the lock of {@link CommitQueue} is taken, while it is held. So a thread
 * that holds it must not call {@link Raft#readAt}, which takes the state machine's lock.
 */
final class PendingEntry implements EntryListener, CommitQueue.Step {
  private final CommitQueue queue;
  private final long createdNanos;
  private final LogEntry.Builder logEntry = LogEntry.newBuilder();
  private final List<Request> requests = new ArrayList<>();

  /** How many of {@link #requests} are answered, from the first on. Guarded by this. */
  private int answered;

  /** Creates an entry without requests, of a leader with this digest. */
  PendingEntry(CommitQueue queue, KvState.DigestAt digest, long now) {
    this.queue = queue;
    this.createdNanos = now;
    if (digest.index() > 0) {
      logEntry.setCheck(
          DigestCheck.newBuilder().setIndex(digest.index()).setDigest(digest.digest()));
    }
  }

  void add(Request request) {
    requests.add(request);
    if (request instanceof Request.Write write) {
      logEntry.addCommands(write.command());
    }
  }

  int size() {
    return requests.size();
  }

  int writes() {
    return logEntry.getCommandsCount();
  }

  long createdNanos() {
    return createdNanos;
  }

  /** The entry, but for what {@link ClusterClock#stamp} adds. */
  LogEntry.Builder logEntry() {
    return logEntry;
  }

  @Override
  public synchronized void started(KvState state) {
    answerReads(state);
  }

  @Override
  public synchronized void replied(KvState state, int position, Reply reply) {
    if (answered < requests.size() && next() instanceof Request.Write write) {
      write.replied(reply);
      answerReads(state);
    }
  }

  /** Answers the reads that came before the next command. */
  private void answerReads(KvState state) {
    while (answered < requests.size() && requests.get(answered) instanceof Request.ReadOnly read) {
      next();
      read.answered(state);
    }
  }

  /** Refuses the requests that are not answered yet. */
  synchronized void refuse(Refusal.Builder refusal) {
    while (answered < requests.size()) {
      next().refused(refusal.clone());
    }
  }

  /** The next request, which is answered or refused now. */
  private Request next() {
    Request request = requests.get(answered);
    answered++;
    queue.release(request);
    if (answered == requests.size()) {
      queue.finished(this);
    }
    return request;
  }
}
