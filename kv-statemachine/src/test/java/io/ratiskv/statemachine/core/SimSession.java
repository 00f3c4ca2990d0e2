package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.Limits;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** What a client knows about its session. It follows the rules of the real client. */
final class SimSession {
  private final String nonce;
  private final ArrayDeque<SimBatch> unanswered = new ArrayDeque<>();
  private long id;
  private long next = 1;
  private boolean confirmed;
  private boolean opening;

  SimSession(String nonce) {
    this.nonce = nonce;
  }

  String nonce() {
    return nonce;
  }

  /** Returns the session id; 0 until it is known. */
  long id() {
    return id;
  }

  boolean isConfirmed() {
    return confirmed;
  }

  boolean isOpening() {
    return opening;
  }

  void openSent() {
    opening = true;
  }

  /**
   * Confirms the session. A new id means that the old session expired while idle, so sequence
   * numbers restart at 1.
   */
  void opened(long session) {
    if (session < id) {
      return;
    }
    if (session != id) {
      id = session;
      next = 1;
    }
    confirmed = true;
    opening = false;
  }

  /**
   * Handles a lost connection. An idle session must then be reopened before use, because it may
   * have expired.
   */
  void disconnected() {
    opening = false;
    confirmed = confirmed && !unanswered.isEmpty();
    unanswered.forEach(SimBatch::stopped);
  }

  ArrayDeque<SimBatch> unanswered() {
    return unanswered;
  }

  boolean hasRoom() {
    return next - firstUnanswered() < Limits.SESSION_WINDOW;
  }

  long next() {
    return next;
  }

  void add(SimBatch batch) {
    next++;
    unanswered.add(batch);
  }

  long firstUnanswered() {
    SimBatch first = unanswered.peek();
    return first == null ? next : first.sequence;
  }

  @Nullable SimBatch find(long session, long sequence) {
    if (session != id) {
      return null;
    }
    for (SimBatch batch : unanswered) {
      if (batch.sequence == sequence) {
        return batch;
      }
    }
    return null;
  }
}
