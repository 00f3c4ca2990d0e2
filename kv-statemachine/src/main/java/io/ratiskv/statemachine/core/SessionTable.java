package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Batch;
import io.ratiskv.protocol.v1.BatchResult;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.ExpireSession;
import io.ratiskv.protocol.v1.Fence;
import io.ratiskv.statemachine.core.Session.StoredReply;
import io.ratiskv.statemachine.core.map.Bytes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The sessions of all clients. They make a retried write take effect only once (Ongaro's
 * dissertation, section 6.3).
 *
 * <p>A session keeps the replies to several batches, because a client may have several in flight.
 * Session ids come from a counter. The index of the opening entry cannot serve as the id, because
 * one entry can open several.
 *
 * <p>One thread writes. Any thread may read {@link #all} and the counts.
 */
public final class SessionTable {
  /** The sessions by id. Iteration order differs between replicas, so snapshots sort them. */
  private final Map<Long, Session> sessions = new ConcurrentHashMap<>();

  private final Map<Opener, Long> openers = new HashMap<>();
  private final Map<String, Integer> perPrincipal = new HashMap<>();

  /** Whether sessions track the outcomes of writes whose replies were dropped. */
  private boolean remembers;

  /** This limit and the next are those of the entry that is being applied. */
  private int maxSessions = Limits.MAX_SESSIONS;

  private int maxPerPrincipal = Limits.MAX_SESSIONS_PER_PRINCIPAL;

  /** The id of the session opened last. Ids are never reused. */
  private long lastId;

  /** This counter and the next are local to this object and not replicated. */
  private final AtomicLong duplicates = new AtomicLong();

  private final AtomicLong expired = new AtomicLong();

  private record Opener(String principal, Bytes nonce) {}

  /**
   * Identifies a batch, or the batch that a fence targets.
   *
   * @param firstUnanswered the client has received the replies to all lower sequence numbers
   * @param fingerprint a hash of the batch's operations; 0 if a fence does not know it
   */
  private record Numbers(
      long session, long sequence, long firstUnanswered, long fingerprint, boolean isFence) {}

  /**
   * Creates a table without sessions.
   *
   * @param lastId the next session gets the id after it
   */
  public SessionTable(long lastId) {
    this.lastId = lastId;
  }

  /**
   * Starts tracking write outcomes. Called once the cluster has reached {@link
   * io.ratiskv.statemachine.core.decode.ReplayRules#PAST_WRITES}.
   */
  void remember() {
    remembers = true;
    sessions.replaceAll((id, session) -> session.remembering());
  }

  /** Sets the limits that an entry carries. The sessions beyond them stay open. */
  void setLimits(int inCluster, int ofPrincipal) {
    maxSessions = Math.max(Limits.MAX_SESSIONS, inCluster);
    maxPerPrincipal = Math.max(Limits.MAX_SESSIONS_PER_PRINCIPAL, ofPrincipal);
  }

  /** Opens a session, or returns the one that the same nonce opened. */
  Reply open(long index, String principal, Bytes nonce) {
    Long known = openers.get(new Opener(principal, nonce));
    if (known != null) {
      sessions.computeIfPresent(known, (id, session) -> session.touch(index, 1));
      return new Reply.Opened(known);
    }
    if (sessions.size() >= maxSessions) {
      return new Reply.Refused(Code.TOO_MANY_SESSIONS, sessions.size(), maxSessions);
    }
    int ofPrincipal = perPrincipal.getOrDefault(principal, 0);
    if (!principal.isEmpty() && ofPrincipal >= maxPerPrincipal) {
      return new Reply.Refused(Code.TOO_MANY_SESSIONS, ofPrincipal, maxPerPrincipal);
    }
    lastId++;
    Session opened = new Session(lastId, principal, nonce, 1, List.of(), index, null);
    add(remembers ? opened.remembering() : opened);
    return new Reply.Opened(lastId);
  }

  /** Closes a session at its client's request. */
  Reply close(String principal, long id) {
    Session session = sessions.get(id);
    if (session != null) {
      if (!session.principal().equals(principal)) {
        return new Reply.Refused(Code.DENIED, 0, 0);
      }
      remove(session);
    }
    return new Reply.Closed(id);
  }

  /**
   * Decides whether to execute a batch.
   *
   * @param fingerprint detects a sequence number that is reused for different operations
   * @return null if the caller must execute the batch now and then call {@link #executed};
   *     otherwise the reply
   */
  @Nullable Reply admit(long index, String principal, Batch batch, long fingerprint) {
    return replyTo(
        index,
        principal,
        new Numbers(
            batch.getSession(),
            batch.getSequence(),
            batch.getFirstUnanswered(),
            fingerprint,
            false));
  }

  /**
   * Returns the reply to a batch if it was applied. Otherwise consumes its sequence number, so that
   * it never will be.
   */
  Reply fence(long index, String principal, Fence fence) {
    Numbers request =
        new Numbers(
            fence.getSession(),
            fence.getSequence(),
            fence.getFirstUnanswered(),
            fence.getFingerprint(),
            true);
    Reply reply = replyTo(index, principal, request);
    if (reply != null) {
      return reply;
    }
    sessions.computeIfPresent(request.session(), (id, session) -> session.fenced());
    return new Reply.Fenced(request.session(), request.sequence());
  }

  /**
   * Returns the reply to a batch or a fence; null if it has the session's next sequence number and
   * fits in the window.
   */
  private @Nullable Reply replyTo(long index, String principal, Numbers request) {
    Session known = sessions.get(request.session());
    if (known == null) {
      return new Reply.Refused(Code.SESSION_EXPIRED, 0, 0);
    }
    if (!known.principal().equals(principal)) {
      return new Reply.Refused(Code.DENIED, 0, 0);
    }
    Session session = known.touch(index, request.firstUnanswered());
    sessions.put(session.id(), session);
    if (request.sequence() < session.firstKept()) {
      return past(session, request);
    }
    if (request.sequence() < session.next()) {
      return stored(session, request);
    }
    if (request.sequence() > session.next()) {
      return new Reply.Refused(Code.OUT_OF_ORDER, request.sequence(), session.next());
    }
    int waiting = session.replies().size();
    int window = request.isFence() ? Limits.SESSION_FENCE_WINDOW : Limits.SESSION_WINDOW;
    return waiting < window ? null : new Reply.Refused(Code.WINDOW_EXCEEDED, waiting + 1, window);
  }

  /**
   * Returns the outcome of a batch whose reply was dropped. Its fingerprint can no longer be
   * compared, but only the client that already received the reply would send one.
   */
  private static Reply past(Session session, Numbers request) {
    long sequence = request.sequence();
    PastWrites past = session.past();
    if (!request.isFence() || request.fingerprint() != 0 || past == null || !past.knows(sequence)) {
      return new Reply.Refused(Code.STALE, sequence, session.firstKept());
    }
    return past.isFenced(sequence)
        ? new Reply.Fenced(session.id(), sequence)
        : new Reply.Applied(session.id(), sequence, true, past.result(sequence));
  }

  private Reply stored(Session session, Numbers request) {
    long sequence = request.sequence();
    StoredReply reply = session.reply(sequence);
    if (reply.isFenced()) {
      return request.isFence()
          ? new Reply.Fenced(session.id(), sequence)
          : new Reply.Refused(Code.FENCED, sequence, session.next());
    }
    boolean isAnyBatch = request.isFence() && request.fingerprint() == 0;
    if (!isAnyBatch && reply.fingerprint() != request.fingerprint()) {
      return new Reply.Refused(Code.SEQUENCE_REUSED, sequence, session.next());
    }
    if (!request.isFence()) {
      duplicates.incrementAndGet();
    }
    return new Reply.Applied(session.id(), sequence, true, reply.result());
  }

  /** Expires a session, unless it was used after the last index that the leader saw for it. */
  Reply expire(ExpireSession command) {
    Session session = sessions.get(command.getSession());
    if (session == null || session.lastIndex() > command.getLastIndex()) {
      return new Reply.Expired(command.getSession(), false);
    }
    remove(session);
    expired.incrementAndGet();
    return new Reply.Expired(session.id(), true);
  }

  /** Stores the result of a batch that {@link #admit} accepted, and returns it encoded. */
  ByteString executed(long id, long fingerprint, BatchResult result) {
    StoredReply reply = new StoredReply(fingerprint, result.toByteString());
    sessions.computeIfPresent(id, (same, session) -> session.executed(reply, result));
    return reply.result();
  }

  /** Adds a new session, or one from a snapshot. */
  public void add(Session session) {
    sessions.put(session.id(), session);
    openers.put(new Opener(session.principal(), session.nonce()), session.id());
    perPrincipal.merge(session.principal(), 1, Integer::sum);
  }

  private void remove(Session session) {
    sessions.remove(session.id());
    openers.remove(new Opener(session.principal(), session.nonce()));
    perPrincipal.computeIfPresent(session.principal(), (p, count) -> count == 1 ? null : count - 1);
  }

  /** Returns the open sessions by id. */
  public Map<Long, Session> all() {
    return sessions;
  }

  long lastId() {
    return lastId;
  }

  /** Returns the number of sessions that expired. */
  long expired() {
    return expired.get();
  }

  /** Returns the number of duplicate batches, which got their stored reply. */
  long duplicates() {
    return duplicates.get();
  }
}
