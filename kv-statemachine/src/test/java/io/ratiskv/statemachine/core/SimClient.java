package io.ratiskv.statemachine.core;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.statemachine.core.SimCoverage.Event;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/**
 * A client that follows the rules of the real one: it numbers its batches, resends each with the
 * same bytes and sequence number until it gets a reply, and abandons all of them when it loses its
 * session.
 */
final class SimClient {
  private static final int MAX_WRITES = 3;
  private static final int LONG_IDLE_STEPS = 40;

  enum Kind {
    HONEST,
    /** A client that acknowledges replies late. */
    FORGETFUL,
    /** One of two processes that use the same session. */
    TWIN
  }

  /** A client's name, principal and kind. */
  record Identity(int id, String principal, Kind kind) {}

  private final SimRun run;
  private final int id;
  private final String principal;
  private final Kind kind;
  private final SimNetwork network;
  private final SimCluster cluster;
  private final SimHistory history;
  private final SimSettling settling;

  private SimSession session;
  private int sessions;
  private int server;
  private boolean connected;
  private int idleUntil;

  SimClient(
      SimRun run,
      Identity identity,
      SimSession session,
      SimNetwork network,
      SimCluster cluster,
      SimHistory history) {
    this.run = run;
    this.id = identity.id();
    this.principal = identity.principal();
    this.kind = identity.kind();
    this.session = session;
    this.network = network;
    this.cluster = cluster;
    this.history = history;
    this.settling = new SimSettling(run, this, history);
  }

  /** Performs a random action, or none. */
  void act() {
    if (run.step() < idleUntil) {
      return;
    }
    if (run.percent(8)) {
      reconnect();
    }
    if (!session.isConfirmed()) {
      open();
      return;
    }
    resend();
    int dice = run.below(100);
    if (dice < 60) {
      write();
    } else if (dice < 72 && kind != Kind.TWIN) {
      fence();
    } else if (dice < 75) {
      close();
    } else if (dice < 81) {
      idle();
    }
  }

  /** Resends the pending batches; called repeatedly until their outcomes are known. */
  void finish() {
    if (!session.unanswered().isEmpty()) {
      reconnect();
      resend();
    }
  }

  boolean isDone() {
    return session.unanswered().isEmpty();
  }

  private void reconnect() {
    server = cluster.guessLeader();
    connected = true;
    session.disconnected();
  }

  private void idle() {
    run.say(() -> this + " is idle");
    idleUntil = run.step() + run.below(LONG_IDLE_STEPS);
    if (run.oneIn(2)) {
      connected = false;
      session.disconnected();
    }
  }

  private void open() {
    if (!session.isOpening()) {
      session.openSent();
      send(Entries.open(principal, session.nonce()));
    }
  }

  /**
   * Resends from the first batch that is not in flight, because all batches after a rejected one
   * are rejected too.
   */
  private void resend() {
    boolean gap = false;
    for (SimBatch batch : session.unanswered()) {
      gap |= !batch.isInFlight();
      if (gap) {
        send(batch);
      }
    }
  }

  private void write() {
    for (int batches = 1 + run.below(4); batches > 0 && session.hasRoom(); batches--) {
      SimBatch batch = new SimBatch(session.next(), makeWrites());
      session.add(batch);
      send(batch);
    }
  }

  private List<SimWrite> makeWrites() {
    if (run.oneIn(8)) {
      return List.of(history.makeReading(id, sessions));
    }
    List<SimWrite> writes = new ArrayList<>();
    for (int i = 1 + run.below(MAX_WRITES); i > 0; i--) {
      writes.add(history.make(id, sessions));
    }
    return Collections.unmodifiableList(writes);
  }

  private void send(SimBatch batch) {
    boolean again = batch.wasSent();
    batch.sent();
    if (batch.isFenced() && (run.isHealed() || run.oneIn(2))) {
      sendFence(batch);
    } else {
      long first = kind == Kind.FORGETFUL && !again ? 1 : session.firstUnanswered();
      send(Entries.batch(principal, session.id(), batch.sequence, first, batch.operations));
    }
  }

  private void fence() {
    for (SimBatch batch : session.unanswered()) {
      if (run.oneIn(3)) {
        batch.fence(true);
        sendFence(batch);
        return;
      }
    }
  }

  private void sendFence(SimBatch batch) {
    send(
        Entries.fence(
            Entries.batch(
                principal,
                session.id(),
                batch.sequence,
                session.firstUnanswered(),
                batch.operations)));
  }

  private void close() {
    if (session.unanswered().isEmpty()) {
      abandon();
    }
  }

  /** Closes the session. Its batches in flight are never resent. */
  void abandon() {
    send(Entries.close(principal, session.id()));
    loseSession();
  }

  /** Continues with a new session. The outcome of the batches in flight stays unknown. */
  void loseSession() {
    run.say(() -> this + " gives its session up");
    session.unanswered().forEach(batch -> batch.settled(SimWrite.Outcome.UNKNOWN));
    session = new SimSession(history.newNonce());
    sessions++;
  }

  private void send(Command command) {
    network.send(SimMessage.request(id, server, command));
  }

  /** Handles a response from a server. */
  void receive(SimMessage response) {
    switch (response.command().getKindCase()) {
      case OPEN -> opened(response);
      case BATCH -> settle(response, response.command().getBatch().getSession());
      case FENCE -> settle(response, response.command().getFence().getSession());
      default -> {}
    }
  }

  private void opened(SimMessage response) {
    if (!response.command().getOpen().getNonce().equals(Entries.nonce(session.nonce()))) {
      return;
    }
    if (!(response.reply() instanceof Reply.Opened opened)) {
      session.disconnected();
      server = cluster.guessLeader();
      return;
    }
    if (opened.session() < session.id()) {
      return; // a late reply for an earlier session, since ids only increase
    }
    if (session.id() != 0 && session.id() != opened.session()) {
      run.count(Event.SESSION_REOPENED_AS_ANOTHER);
      if (!session.unanswered().isEmpty()) {
        loseSession();
        return;
      }
      sessions++;
    }
    session.opened(opened.session());
  }

  private void settle(SimMessage response, long ofSession) {
    boolean fence = response.command().hasFence();
    long sequence =
        fence
            ? response.command().getFence().getSequence()
            : response.command().getBatch().getSequence();
    SimBatch batch = session.find(ofSession, sequence);
    if (batch == null) {
      run.count(Event.REPLY_TO_WHAT_IS_SETTLED);
      return;
    }
    settling.settle(batch, response);
  }

  /** Removes a batch whose outcome is known from the pending batches. */
  void answered(SimBatch batch) {
    for (Iterator<SimBatch> all = session.unanswered().iterator(); all.hasNext(); ) {
      if (all.next() == batch) {
        all.remove();
      }
    }
  }

  /** Guesses the leader again, which may select another server. */
  void retarget() {
    server = cluster.guessLeader();
  }

  int inFlight() {
    return session.unanswered().size();
  }

  Kind kind() {
    return kind;
  }

  /** Returns whether this client owns the session and has a stream to the server. */
  boolean streams(long of, int asked) {
    return of == session.id() && connected && server == asked;
  }

  String principal() {
    return principal;
  }

  /** Returns the sequence number up to which this client has all replies; 0 if there is none. */
  long lastAnswered() {
    return session.firstUnanswered() - 1;
  }

  long sessionId() {
    return session.id();
  }

  /** Returns whether this client's session has expired in the committed log. */
  boolean hasExpired() {
    return cluster.log().model().hasExpired(session.id());
  }

  @Override
  public String toString() {
    return "client " + id;
  }
}
