package io.ratiskv.redis;

import java.time.Duration;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lets large replies wait, in order, until other clients have read theirs. A waiting connection
 * keeps no reply: it executes its command again in its turn.
 *
 * <p>A client that reads slowly must neither be disconnected nor hold up the others. So one
 * <em>extra</em> reply may pass it, which does not count against the port's memory limit. It passes
 * after about a second, and only if all replies together fit in 7/16 of the heap.
 *
 * <p>Confined to the event loop.
 */
final class ReplyTurns {
  /** How often the progress of the clients is reviewed while a turn waits. */
  private static final Duration ROUND = Duration.ofMillis(500);

  /** How long the next turn waits at most, even for clients that keep reading. */
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);

  /** How long the next turn waits for a client that reads nothing. */
  volatile Duration patience = Duration.ofSeconds(10);

  private final RedisServer server;
  private final ScheduledExecutorService loop;

  /** Has at most one element per connection. */
  private final Deque<Turn> turns = new LinkedBlockingDeque<>();

  /** Whether the first turn has begun. */
  private boolean hasBegun;

  private @Nullable Future<?> nextReview;

  /** How long the first turn has waited. Counted in rounds, so a pause disconnects nobody. */
  private Duration waited = Duration.ZERO;

  /** The clients that are reading their backlog, with {@link #waited} at their last progress. */
  private final Map<Connection, Duration> readers = new HashMap<>();

  /** The turn of the extra reply, until that is sent. */
  private @Nullable Turn extra;

  private record Turn(Connection connection, long bytes) {}

  ReplyTurns(RedisServer server, ScheduledExecutorService loop) {
    this.server = server;
    this.loop = loop;
  }

  /**
   * Returns whether a reply may be written now. If not, the connection is queued: it gets a call of
   * {@link Connection#beginTurn} later, and must then call {@link #end}.
   */
  boolean admits(Connection connection, long bytes) {
    Turn turn = new Turn(connection, bytes);
    if (turns.isEmpty() && fits(turn)) {
      return true;
    }
    turns.add(turn);
    check();
    return false;
  }

  /** Leaves an eighth of the port's memory to the commands that arrive meanwhile. */
  private boolean fits(Turn turn) {
    long limit = server.maxHeldBytes();
    long ofOthers = server.heldBytes() - turn.connection.heldBytes();
    return ofOthers + Math.min(turn.bytes, limit / 2) <= limit - limit / 8
        && (extra == null || fitsWithExtra(turn));
  }

  /**
   * Returns whether the unsent replies of all connections stay within 3.5 times the port's memory
   * limit, including this reply. They can reach that size without an extra reply too, because one
   * reply may take three times the limit, beside the half that the others hold.
   */
  private boolean fitsWithExtra(Turn turn) {
    long backlogs = server.handlers().mapToLong(each -> each.backlog().bytes()).sum();
    return backlogs + turn.bytes <= server.maxHeldBytes() / 2 * 7;
  }

  /** Begins the next turn if its reply fits. Call it whenever memory is released. */
  void check() {
    if (hasBegun || turns.isEmpty()) {
      return;
    }
    if (fits(turns.element())) {
      begin();
    } else if (nextReview == null) {
      nextReview = loop.schedule(this::review, ROUND.toNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private void review() {
    List<Connection> advanced =
        server.handlers().filter(each -> each.backlog().hasReadMore()).toList();
    if (hasBegun) {
      // That has sent the rest of a reply, and ended the wait.
      return;
    }
    nextReview = null;
    waited = waited.plus(ROUND);
    // The first round only sees what the sockets' buffers have taken.
    if (!waited.equals(ROUND)) {
      advanced.forEach(reader -> readers.put(reader, waited));
      readers.values().removeIf(last -> waited.minus(last).compareTo(patience) > 0);
      makeRoom();
    }
    check();
  }

  private void makeRoom() {
    if (!readers.isEmpty() && extra == null && fitsWithExtra(turns.element())) {
      extra = turns.element();
      begin();
    } else if (waited.compareTo(patience) >= 0) {
      if (waited.compareTo(MAX_WAIT) >= 0) {
        readers.clear();
      }
      Optional<Connection> stalled =
          server
              .handlers()
              .filter(each ->
                  each.backlog().bytes() > Connection.WINDOW_BYTES && !readers.containsKey(each))
              .max(Comparator.comparingLong(each -> each.backlog().bytes()));
      if (stalled.isPresent()) {
        server.closeForBacklog(stalled.get());
      } else if (readers.isEmpty()) {
        begin();
        server.closeLargest();
      }
    }
  }

  /** Returns the size of the extra reply if this connection has it, and otherwise 0. */
  long extraBytes(Connection connection) {
    return extra != null && extra.connection.equals(connection) ? extra.bytes : 0;
  }

  /** Reports that the reply of a connection's turn has been sent, or never will be. */
  void sent(Connection connection) {
    if (extraBytes(connection) > 0) {
      extra = null;
      check();
    }
  }

  private void begin() {
    hasBegun = true;
    endWait();
    // Later, because another connection may be releasing its memory.
    loop.execute(turns.element().connection::beginTurn);
  }

  /** Ends the connection's turn, or its wait for one. */
  void end(Connection connection) {
    if (!turns.isEmpty() && turns.element().connection.equals(connection)) {
      hasBegun = false;
      endWait();
    }
    turns.removeIf(turn -> turn.connection.equals(connection));
    check();
  }

  /** Returns the number of connections that have a turn or wait for one. Thread-safe. */
  int size() {
    return turns.size();
  }

  private void endWait() {
    waited = Duration.ZERO;
    readers.clear();
    if (nextReview != null) {
      nextReview.cancel(false);
      nextReview = null;
    }
  }
}
