package io.ratiskv.client;

import io.ratiskv.client.CallListener.End;
import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Operation;
import io.ratiskv.protocol.v1.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Runs the attempts of one transaction, or of one update of a {@link KvMap}, until one has no
 * conflict. Used once, by the caller's thread.
 *
 * <p>A call that writes takes a {@linkplain Turns turn} at its keys after a conflict, or if its
 * commit would abort a call that is queued. It passes the turn on once its commit is sent, so the
 * next call's read shares that round trip. Other clients cannot queue, so they get pauses: a call
 * that loses in its turn backs off, and a commit now and then keeps its turn idle.
 */
final class TxRunner {
  /** A turn lasts this long, plus twice as long as the preceding attempt. */
  private static final long TURN_NANOS = Duration.ofSeconds(1).toNanos();

  private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

  /** Pauses are measured in the duration of an attempt, which suits any network and disk. */
  private static final int MAX_PAUSE_ATTEMPTS = 4;

  /** A client that always wins cannot see its rivals, so it pauses at random. */
  private static final int COMMITS_PER_PAUSE = 64;

  /** A request has room for a condition on a value of this size, besides the largest write. */
  private static final int MAX_EXPECTED_BYTES = 32 << 10;

  private final Calls calls;
  private final TxDeadline deadline;
  private final TxReader reader;
  private final Turns.Turn turn;
  private final Function<WriteSet, Kind> commitKind;

  /**
   * Whether this is a {@link KvMap#put}. It shows the old value to no function, so it takes that
   * from the preceding put instead of reading it, and commits on condition that the key has it.
   */
  private final boolean isPut;

  /** The call in whose function this one runs; null if there is none. */
  private final @Nullable TxRunner outer;

  /** Null unless this is a {@link KvClient#transact}. */
  private @Nullable PlainWrites plainWrites;

  /** What the next turn must cover; {@link Footprint#NONE} if the call needs no turn. */
  private Footprint footprint = Footprint.NONE;

  private long attemptStartNanos = System.nanoTime();

  /** The number of commits that failed although they had their turn. */
  private int losses;

  private long idleNanos;
  private End end = End.NOT_APPLIED;

  private TxRunner(
      Calls calls, TxDeadline deadline, Function<WriteSet, Kind> commitKind, boolean isPut) {
    this.calls = calls;
    this.deadline = deadline;
    this.commitKind = commitKind;
    this.reader = new TxReader(deadline);
    this.turn = calls.turns().new Turn();
    this.outer = calls.running().get(Thread.currentThread());
    // PlainWrites would take a condition on an expected value for one that fails.
    this.isPut = isPut && outer == null;
  }

  /** Implements {@link KvClient#transact}. */
  static <R extends @Nullable Object> R transact(
      Calls calls, Function<? super Tx, ? extends R> function) {
    var deadline = new TxDeadline(calls, "transact", () -> "the transaction did not complete");
    TxRunner runner = new TxRunner(calls, deadline, writes -> Kind.TRANSACTION, false);
    for (TxRunner each = runner.outer; each != null; each = each.outer) {
      if (each.plainWrites != null) {
        throw new IllegalStateException("transactions cannot be nested; pass the Tx on instead");
      }
    }
    runner.plainWrites = new PlainWrites();
    CallReport report = calls.startTransactReport();
    try {
      return runner.run(function);
    } finally {
      report.end(runner.end, deadline.startNanos());
    }
  }

  /** Runs a function that only reads. It may contain a transaction, or be part of one. */
  static <R extends @Nullable Object> R read(
      Calls calls, Function<? super Tx, ? extends R> function) {
    var deadline = new TxDeadline(calls, "read", () -> "the function did not complete");
    return new TxRunner(calls, deadline, writes -> Kind.TRANSACTION, false).run(function);
  }

  /**
   * Runs a function that reads and writes one key. Its commit is reported as a put or a delete.
   *
   * @param isPut whether the function only decodes the old value, and then always puts a new one
   */
  static <R> R update(Calls calls, byte[] key, boolean isPut, Function<Tx, R> function) {
    ByteString name = ByteString.copyFrom(key);
    TxDeadline deadline =
        new TxDeadline(calls, "update", () -> TxConflict.describe(name) + " was not updated");
    Function<WriteSet, Kind> kind = writes -> writes.deletes(name) ? Kind.DELETE : Kind.PUT;
    return new TxRunner(calls, deadline, kind, isPut).run(function);
  }

  /** Must be called before the function's thread sends a write that is not part of the attempt. */
  void beforePlainWrite(Operation operation) {
    reader.expire();
    if (plainWrites != null) {
      plainWrites.check(operation);
    }
    if (outer != null) {
      outer.beforePlainWrite(operation);
    }
  }

  private <R extends @Nullable Object> R run(Function<? super Tx, ? extends R> function) {
    try {
      Turns.Expected expected = null;
      while (true) {
        attemptStartNanos = System.nanoTime();
        ReadSet reads = new ReadSet(reader, expected);
        WriteSet writes = new WriteSet();
        Tx tx = new Tx(reads, writes);
        if (plainWrites != null) {
          plainWrites.startAttempt(tx, reads);
        }
        R result;
        try {
          result = apply(function, tx);
        } catch (Throwable e) {
          // The function may have wrapped or replaced the signal, with anything.
          TxConflict conflict = tx.conflict();
          if (conflict != null) {
            record(conflict);
            // Without a snapshot, only a turn lets the function reach its first write.
            if (writes.size() > 0 || reader.leaderLacksSnapshots()) {
              footprint = reads.footprint(writes);
            }
            reader.retry(reads.keys(), /* hasFinished= */ false);
            expected = awaitRetry(0);
          } else if (expected != null && writes.size() == 0) {
            // An expected value that the codec rejects may never be stored, so read the real one.
            expected = null;
          } else {
            throw e;
          }
          continue;
        }
        if (writes.size() > 0) {
          footprint = reads.footprint(writes);
          if (turn.mustGiveWay(footprint) && !isInOuterTurn()) {
            // The commit may well succeed, so it keeps half of the time.
            expected = awaitTurn(deadline.leftForRetriesNanos() / 2, 0);
            if (expected != null) {
              continue;
            } else if (!isCurrent(reads)) {
              expected = turn.isHeld() ? null : awaitRetry(0);
              continue;
            }
          }
          boolean hadTurn = turn.isHeld() && !reads.isExpected();
          if (!commit(reads, writes)) {
            losses += hadTurn ? 1 : 0;
            reader.retry(reads.keys(), /* hasFinished= */ true);
            expected = awaitRetry(ThreadLocalRandom.current().nextLong(pauseNanos(losses) + 1));
            continue;
          }
        }
        end = End.DONE;
        return result;
      }
    } finally {
      if (idleNanos > 0) {
        var unused = calls.engine().runAt(System.nanoTime() + idleNanos, turn::release);
      } else {
        turn.release();
      }
    }
  }

  private <R extends @Nullable Object> R apply(Function<? super Tx, ? extends R> function, Tx tx) {
    calls.running().put(Thread.currentThread(), this);
    try {
      R result = function.apply(tx);
      tx.throwIfFailed();
      return result;
    } finally {
      tx.end();
      reader.closeSnapshot();
      calls.running().compute(Thread.currentThread(), (thread, self) -> outer);
    }
  }

  /** Checks the keys after a wait. If one has changed, this was the next attempt's read. */
  private boolean isCurrent(ReadSet reads) {
    reader.retry(reads.keys(), /* hasFinished= */ true);
    TxConflict conflict = reads.findChangedKey();
    if (conflict != null) {
      record(conflict);
    }
    return conflict == null;
  }

  /** Returns false after a definite conflict. */
  private boolean commit(ReadSet reads, WriteSet writes) {
    List<Operation> operations =
        writes.operations(Limits.MAX_BATCH_OPERATIONS - reads.size(), reader::expiring);
    Transaction parts = reads.conditions().addAllThen(operations).build();
    boolean pauses =
        reads.size() > 0 && ThreadLocalRandom.current().nextInt(COMMITS_PER_PAUSE) == 0;
    if (pauses && !turn.isHeld()) {
      turn.request(footprint, TURN_NANOS);
    }
    // Unlike a get, the next call's scan would not wait for this commit.
    boolean keepsTurn = pauses || !footprint.ranges().isEmpty();
    Runnable onQueued = keepsTurn ? () -> {} : () -> handOver(operations.get(0), reads.epoch());
    deadline.checkCommit();
    long start = System.nanoTime();
    TxConflict conflict;
    try {
      conflict =
          deadline.calls().commitInEpoch(commitKind.apply(writes), parts, reads.epoch(), onQueued);
    } catch (KvException e) {
      end = e.outcome() == Outcome.UNKNOWN ? End.UNKNOWN : End.NOT_APPLIED;
      throw e;
    }
    if (conflict != null) {
      deadline.recordCommit(System.nanoTime() - start);
      record(conflict);
    } else if (pauses) {
      idleNanos = pauseNanos(MAX_PAUSE_ATTEMPTS);
    }
    return conflict == null;
  }

  private void handOver(Operation put, long epoch) {
    boolean isKnown = isPut && losses == 0 && put.getValue().size() <= MAX_EXPECTED_BYTES;
    turn.handOver(isKnown ? new Turns.Expected(put.getKey(), put.getValue(), epoch) : null);
  }

  private void record(TxConflict conflict) {
    deadline.recordConflict(conflict);
    calls.reportConflict();
  }

  private Turns.@Nullable Expected awaitRetry(long pauseNanos) {
    Turns.Expected expected = null;
    if (!footprint.equals(Footprint.NONE)) {
      expected = awaitTurn(deadline.leftForRetriesNanos(), pauseNanos);
    }
    deadline.checkRetry();
    return expected;
  }

  /** Waits for a turn, and returns what replaces the read of a put; null if nothing does. */
  private Turns.@Nullable Expected awaitTurn(long timeoutNanos, long pauseNanos) {
    long start = System.nanoTime();
    if (!isInOuterTurn()) {
      turn.request(footprint, TURN_NANOS + 2 * (start - attemptStartNanos));
      try {
        turn.await(timeoutNanos - (System.nanoTime() - start));
      } catch (InterruptedException e) {
        throw deadline.interrupted(e);
      }
    }
    // Pausing in the turn makes the whole client back off from these keys.
    LockSupport.parkNanos(Math.min(pauseNanos, deadline.leftForRetriesNanos()));
    attemptStartNanos += System.nanoTime() - start;
    reader.expire();
    return isPut && losses == 0 ? turn.takeExpected() : null;
  }

  /** Returns whether a wait could be one for this very thread. */
  private boolean isInOuterTurn() {
    return outer != null && (outer.turn.isHeld() || outer.isInOuterTurn());
  }

  private long pauseNanos(int attempts) {
    long attemptNanos = System.nanoTime() - attemptStartNanos;
    return Math.min(MAX_PAUSE_NANOS, attemptNanos * Math.min(attempts, MAX_PAUSE_ATTEMPTS));
  }
}
