package io.ratiskv.client;

import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.protocol.v1.Transaction;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;

/**
 * Decides when one call waits for others. Correctness never depends on it. Not thread-safe.
 *
 * <p>A call that writes takes a {@linkplain Turns turn} after a conflict, or if its commit would
 * abort a call in its turn.
 *
 * <p>Other clients cannot queue. To let their commits through, the turn stays unused for up to 100
 * ms after one commit in 64, chosen at random. If a call's commit conflicts in its turn, another
 * client probably wants the keys, so that call's chance rises to one in three. The call also backs
 * off before its retry.
 *
 * <p>A turn is of no use against other clients and plain writes. So after a function of over a
 * second has lost in its turn more than once, it runs without one for as many attempts as it has
 * lost in that way. It then takes a turn again, because the other writer may be gone, and only a
 * turn holds off its own client.
 */
final class Contention implements AutoCloseable {
  /** A client that always wins cannot see its rivals, so it pauses at random. */
  private static final int COMMITS_PER_PAUSE = 64;

  private static final int COMMITS_PER_PAUSE_AFTER_LOSS = 3;

  /** A pause is measured in the duration of an attempt, which suits any network and disk. */
  private static final int PAUSE_ATTEMPTS = 4;

  private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

  private final Calls calls;
  private final TxDeadline deadline;
  private final Turns.Turn turn;
  private long attemptStartNanos;
  private int commitsPerPause = COMMITS_PER_PAUSE;
  private boolean endsWithPause;

  /** The number of reads for which the running attempt has requested its turn. */
  private int readsInTurn;

  private int wastedTurns;
  private int turnsToSkip;

  Contention(Calls calls, TxDeadline deadline, Turns turns) {
    this.calls = calls;
    this.deadline = deadline;
    this.turn = turns.new Turn();
    this.attemptStartNanos = deadline.nanoTime();
  }

  boolean hasTurn() {
    return turn.isHeld();
  }

  /** Returns how long the latest attempt has run, without its waits for a turn. */
  long attemptNanos() {
    return deadline.nanoTime() - attemptStartNanos;
  }

  /**
   * Waits for a turn if a commit would abort a call that holds one, and returns whether it waited.
   * The commit may succeed without a turn, so the wait takes at most half of the remaining time.
   */
  boolean giveWay(Footprint used) {
    boolean waits = turn.mustGiveWay(used);
    if (waits) {
      awaitTurn(used, deadline.leftForRetriesNanos() / 2);
    }
    return waits;
  }

  /** Waits until the next attempt may start, or throws if it is too late for one. */
  void awaitRetry(Footprint used, boolean hasLostInTurn) {
    commitsPerPause = hasLostInTurn ? COMMITS_PER_PAUSE_AFTER_LOSS : commitsPerPause;
    if ((hasLostInTurn || turn.isHeld()) && hasWastedTurn(used)) {
      wastedTurns++;
      // One loss may be due to a single write, so the next turn may well succeed.
      turnsToSkip = wastedTurns > 1 ? wastedTurns : 0;
    }
    Footprint wanted = turnsToSkip > 0 ? Footprint.NONE : used;
    turnsToSkip = Math.max(0, turnsToSkip - 1);
    awaitTurn(wanted, deadline.leftForRetriesNanos());
    readsInTurn = turn.isHeld() ? wanted.reads() : 0;
    if (hasLostInTurn) {
      // Without this, all the clients that have lost would collide again.
      long pause = ThreadLocalRandom.current().nextLong(pauseNanos() + 1);
      LockSupport.parkNanos(Math.min(pause, deadline.leftForRetriesNanos()));
    }
    deadline.checkRetry();
    attemptStartNanos = deadline.nanoTime();
  }

  /**
   * Returns whether an attempt that has lost in its turn made others wait long for nothing. If it
   * read more than the turn covered, the next turn covers that too, and may well succeed.
   */
  private boolean hasWastedTurn(Footprint used) {
    return attemptNanos() > Turns.GRACE_NANOS && used.reads() <= readsInTurn;
  }

  private void awaitTurn(Footprint used, long timeoutNanos) {
    long start = deadline.nanoTime();
    turn.request(used, 2 * attemptNanos());
    try {
      turn.await(timeoutNanos);
    } catch (InterruptedException e) {
      throw deadline.interrupted(e);
    }
    // A turn is passed on while its commit is in flight, and other clients take no turns.
    deadline.followAllWrites();
    attemptStartNanos += deadline.nanoTime() - start;
  }

  /** Commits as {@link TxDeadline#commit} does, and passes the turn on. */
  boolean commit(Footprint used, Kind kind, Transaction parts, long epoch) {
    boolean pauses = used.reads() > 0 && ThreadLocalRandom.current().nextInt(commitsPerPause) == 0;
    if (pauses && !turn.isHeld()) {
      turn.request(used, 0);
    }
    boolean isApplied = deadline.commit(kind, parts, epoch, pauses ? () -> {} : turn::passOn);
    endsWithPause = pauses && isApplied;
    return isApplied;
  }

  private long pauseNanos() {
    return Math.min(MAX_PAUSE_NANOS, PAUSE_ATTEMPTS * attemptNanos());
  }

  @Override
  public void close() {
    if (endsWithPause) {
      var _ = calls.engine().runAt(System.nanoTime() + pauseNanos(), turn::release);
    } else {
      turn.release();
    }
  }
}
