package io.ratiskv.client.internal.engine;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.leader.Backoff;
import io.ratiskv.client.internal.leader.Connection;
import io.ratiskv.client.internal.leader.Tuning;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.CloseSession;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.OpenSession;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.SessionOpened;
import java.security.SecureRandom;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Sends the writes: gathers waiting ones into numbered batches of a session, and sends each batch
 * again until it is answered. Guarded by the engine's lock.
 */
final class Writes {
  private static final ClientLog LOG = ClientLog.of(Writes.class);
  private static final SecureRandom RANDOM = new SecureRandom();

  /** Numbers the batches, so that the servers recognize one that is sent again. */
  private static final class Session {
    private final ByteString nonce;

    /** In the order of their numbers. */
    private final ArrayDeque<WriteBatch> unanswered = new ArrayDeque<>();

    /** 0 until it is known. */
    private long id;

    /** The epoch of the cluster in which it was opened. */
    private long epoch;

    private long nextSequence = 1;

    /** The servers have it, and it was in use since they said so. */
    private boolean isConfirmed;

    /** It was opened again because the servers missed a batch; none was answered since. */
    private boolean isDoubted;

    /** Whether somebody may want to resolve a write of it. Written by any thread. */
    private final AtomicBoolean isResolvable = new AtomicBoolean();

    Session() {
      byte[] random = new byte[Limits.NONCE_BYTES];
      RANDOM.nextBytes(random);
      nonce = UnsafeByteOperations.unsafeWrap(random);
    }

    long firstUnanswered() {
      WriteBatch first = unanswered.peek();
      return first == null ? nextSequence : first.sequence();
    }
  }

  final CallQueue<PendingWrite> queue = new CallQueue<>();
  final Backoff pause;
  private final Completions completions;
  private final Resolves resolves;
  private Session session = new Session();

  Writes(Completions completions, Resolves resolves, Tuning tuning) {
    this.completions = completions;
    this.resolves = resolves;
    this.pause = new Backoff(tuning);
  }

  void add(PendingWrite write) {
    if (write.isUrgent()) {
      // The first ticket says whether any write waits that a read has to follow.
      write.setTicket(0);
      queue.addFirst(write);
    } else {
      queue.add(write);
    }
  }

  boolean hasSession() {
    return session.id != 0;
  }

  /** Whether all batches were sent on this stream. Reads must not overtake them. */
  boolean areUnderWay(Connection on) {
    for (WriteBatch batch : session.unanswered) {
      if (!on.awaits(batch)) {
        return false;
      }
    }
    return true;
  }

  /** Whether a write that was called before still waits. */
  boolean holdBack(PendingRead read) {
    return queue.holdsUpTo(read.ticket());
  }

  /** The session that reads have to name; 0 if there are no writes that a read could miss. */
  long sessionForReads() {
    return session.isConfirmed ? session.id : 0;
  }

  long lastSequence() {
    return session.nextSequence - 1;
  }

  /** There is a new stream, on which nothing was sent yet. */
  void connected(Connection to) {
    pause.stop();
    if (session.id != 0 && session.epoch != to.epoch()) {
      // Another session may have its number.
      String epochs = Resolves.epochs(session.epoch, to);
      abandon("the cluster was restored: session " + session.id + " is " + epochs, to);
    }
    // An idle session may have expired. So it is opened once more, with the same nonce.
    session.isConfirmed &= !session.unanswered.isEmpty();
  }

  void pump(Connection to, long now) {
    if (pause.isOn(now)) {
      return;
    }
    if (!session.isConfirmed) {
      open(to, now);
      return;
    }
    // Refused batches are sent again, and all that follow one: the servers refuse those as out of
    // order.
    boolean gap = false;
    for (WriteBatch batch : session.unanswered) {
      gap |= !to.awaits(batch);
      if (gap) {
        batch.send(to, session.firstUnanswered(), now);
      }
    }
    while (session.nextSequence - session.firstUnanswered() < Limits.SESSION_WINDOW
        && queue.isDue(session.unanswered.size(), oldestSentNanos(now), to.latencyNanos(), now)) {
      List<PendingWrite> writes = queue.take(write -> true, now);
      writes.removeIf(write -> failsBelow(to.featureLevel(), write));
      if (!writes.isEmpty()) {
        number(writes, now).send(to, session.firstUnanswered(), now);
      }
    }
  }

  private long oldestSentNanos(long now) {
    WriteBatch oldest = session.unanswered.peek();
    return oldest == null ? now : oldest.sentNanos();
  }

  private void open(Connection to, long now) {
    if ((hasSession() || !queue.isEmpty()) && !to.awaits(session)) {
      OpenSession open = OpenSession.newBuilder().setNonce(session.nonce).build();
      to.send(session, now, () -> ClientMessage.newBuilder().setOpen(open).build());
    }
  }

  /** Fails a write that some server of the cluster doesn't know yet. */
  private boolean failsBelow(int level, PendingWrite write) {
    if (write.featureLevel() > level) {
      completions.fail(write, Refusals.levelTooLow(level, write.featureLevel()));
    }
    return write.isSettled();
  }

  private WriteBatch number(List<PendingWrite> writes, long now) {
    BatchId id = new BatchId(session.epoch, session.id, session.nextSequence++);
    for (int i = 0; i < writes.size(); i++) {
      writes.get(i).numbered(new WriteId(id, i), session.isResolvable, now);
    }
    WriteBatch batch = new WriteBatch(id, writes);
    session.unanswered.add(batch);
    return batch;
  }

  void opened(SessionOpened answer, Connection by) {
    long id = answer.getSession();
    boolean isLower = session.epoch == by.epoch() && Long.compareUnsigned(id, session.id) < 0;
    if (!answer.getNonce().equals(session.nonce) || (isLower && !by.awaits(session))) {
      // Ids ascend: a lower one is of an earlier session, which has ended, and comes late.
      return;
    }
    by.end(session);
    pause.reset();
    if (isLower) {
      LOG.warn(
          "The cluster has lost data: it had opened session {}, but now assigned the lower ID {}",
          session.id,
          id);
    }
    if (id != session.id && !session.unanswered.isEmpty()) {
      abandon(isLower ? lostData() : expired(), by);
      return;
    }
    if (id != session.id) {
      // It had expired while it was idle.
      session.id = id;
      session.nextSequence = 1;
    }
    session.epoch = by.epoch();
    session.isConfirmed = true;
  }

  void openRefused(Refusal refusal, Connection by, long now) {
    if (!refusal.getNonce().equals(session.nonce)) {
      return;
    }
    by.end(session);
    if (Refusals.isRetryable(refusal.getCode())) {
      pause.start(now);
      return;
    }
    abandon("cannot reopen the session: " + Refusals.describe(refusal), by);
    Failure failure = Refusals.failure(refusal);
    while (!queue.isEmpty()) {
      queue.take(write -> true, now).forEach(write -> completions.fail(write, failure));
    }
  }

  void answered(BatchId id, BatchAnswer answer, Connection by) {
    WriteBatch batch = find(id);
    if (batch != null) {
      pause.reset();
      end(batch, by);
      batch.answered(answer, completions, resolves);
    }
  }

  private void end(WriteBatch batch, Connection by) {
    by.end(batch);
    session.isDoubted = false;
    session.unanswered.remove(batch);
  }

  /** An unanswered batch; null if there is none with this id. */
  @Nullable WriteBatch find(BatchId id) {
    for (WriteBatch batch : session.unanswered) {
      if (isOwn(id) && batch.sequence() == id.sequence()) {
        return batch;
      }
    }
    return null;
  }

  private boolean isOwn(BatchId id) {
    return id.session() == session.id && id.epoch() == session.epoch;
  }

  long firstUnanswered() {
    return session.firstUnanswered();
  }

  /** Whether the id belongs to a batch that has yet to be sent. */
  boolean isYetToUse(BatchId id) {
    return isOwn(id) && id.sequence() >= session.nextSequence;
  }

  void refused(BatchId id, Refusal refusal, Connection by, long now) {
    WriteBatch batch = find(id);
    if (batch == null) {
      return;
    }
    if (!Refusals.isRetryable(refusal.getCode())) {
      refusedForever(batch, refusal, by);
      return;
    }
    boolean isMissing =
        refusal.getCode() == Code.OUT_OF_ORDER
            && by.awaits(batch)
            && id.sequence() == session.firstUnanswered();
    by.end(batch);
    pause.start(now);
    if (isMissing && session.isDoubted) {
      abandon(lostData(), by);
    } else if (isMissing) {
      // The servers miss a batch that they have answered. Perhaps this is another client's session.
      session.isDoubted = true;
      session.isConfirmed = false;
    }
  }

  /** Ends the session, because nothing can follow a number that is missing. */
  private void refusedForever(WriteBatch batch, Refusal refusal, Connection by) {
    end(batch, by);
    Failure failure = Refusals.failure(refusal);
    boolean isUnknown = refusal.getUnknown() || batch.wasRepeated();
    batch.fail(isUnknown ? failure.asUnknown() : failure, completions);
    if (!isUnknown && session.unanswered.isEmpty()) {
      close(by);
    }
    abandon(
        "the session was abandoned: batch "
            + batch.sequence()
            + " was "
            + Refusals.describe(refusal),
        by);
  }

  private String expired() {
    return "session " + session.id + " has expired";
  }

  private String lostData() {
    return "the cluster has lost data of session " + session.id;
  }

  /** The servers don't know that session any more. */
  void expire(long id, Connection by) {
    if (id == session.id) {
      abandon(expired(), by);
    }
  }

  /** Sent writes fail, as unknown. Writes that wait go on in a new session. */
  private void abandon(String why, Connection on) {
    Failure failure = new Failure(Kind.SESSION_EXPIRED, why).asUnknown();
    Session last = session;
    session = new Session();
    on.end(last);
    for (WriteBatch batch : last.unanswered) {
      on.end(batch);
      batch.fail(failure, completions);
    }
  }

  /**
   * Ends the session on the servers, unless somebody may need it to resolve an outcome. Returns
   * whether there is an answer to wait for.
   */
  boolean close(Connection to) {
    if (session.id == 0 || session.isResolvable.get()) {
      return false;
    }
    CloseSession close = CloseSession.newBuilder().setSession(session.id).build();
    to.send(() -> ClientMessage.newBuilder().setClose(close).build());
    return true;
  }
}
