package io.ratiskv.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ratiskv.client.CallListener.End;
import io.ratiskv.client.CallListener.Kind;
import io.ratiskv.protocol.v1.Operation;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Runs the attempts of one transaction, or of one update of a {@link KvMap}, until one has no
 * conflict. Used once, by the caller's thread.
 *
 * <p>The first attempt reads without waiting. Retries, and commits that would abort a retry, take
 * {@link Turns}, so a client has about one attempt in flight for a contended key. Between clients,
 * the loser retries after a short random delay, and the winner leaves it a gap.
 *
 * <p>A {@link KvMap#put} shows the old value to no function, so it need not wait for the put before
 * it: it commits on condition that the key has that put's value. Such a chain shares round trips.
 */
final class TxRunner {
  private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

  /** Pauses are measured in the duration of an attempt, which suits any network and disk. */
  private static final int MAX_PAUSE_ATTEMPTS = 4;

  /** A client that always wins cannot see its rivals, so one in this many turns ends with a gap. */
  private static final int TURNS_PER_GAP = 32;

  /** A lone thread in a loop never needs a turn, so one in this many takes one for its gap. */
  private static final int FIRST_ATTEMPTS_PER_GAP = 64;

  /** A request has room for a condition on a value of this size, besides the largest write. */
  private static final int MAX_EXPECTED_BYTES = 32 << 10;

  private final Calls calls;
  private final TxDeadline deadline;
  private final Function<WriteSet, Kind> commitKind;
  private final Turns.Turn turn;
  private final boolean isPut;
  private boolean takesTurns;
  private long attemptStartNanos = System.nanoTime();

  /** The number of conflicts that a turn did not prevent. */
  private int losses;

  private long gapNanos;
  private End end = End.NOT_APPLIED;

  private TxRunner(
      Calls calls, TxDeadline deadline, Function<WriteSet, Kind> commitKind, boolean isPut) {
    this.isPut = isPut;
    this.calls = calls;
    this.deadline = deadline;
    this.commitKind = commitKind;
    this.turn = calls.turns().new Turn();
  }

  /** Implements {@link KvClient#transact}. */
  static <R extends @Nullable Object> R transact(
      Calls calls, Function<? super Tx, ? extends R> function) {
    TxDeadline deadline = new TxDeadline(calls, "transact", "the transaction did not complete");
    TxRunner runner = new TxRunner(calls, deadline, writes -> Kind.TRANSACTION, false);
    if (!calls.turns().transacting().add(Thread.currentThread())) {
      throw new IllegalStateException("transactions cannot be nested; pass the Tx on instead");
    }
    CallReport report = calls.startTransactReport();
    try {
      return runner.run(function);
    } finally {
      calls.turns().transacting().remove(Thread.currentThread());
      report.end(runner.end, deadline.startNanos());
    }
  }

  /**
   * Runs a function that reads and writes one key. Its commit is reported as a put or a delete.
   *
   * @param isPut whether the function only decodes the old value, and then always puts a new one
   */
  static <R> R update(Calls calls, byte[] key, boolean isPut, Function<Tx, R> function) {
    ByteString name = ByteString.copyFrom(key);
    TxDeadline deadline =
        new TxDeadline(calls, "update", "key \"" + name.toStringUtf8() + "\" was not updated");
    Function<WriteSet, Kind> kind = writes -> writes.deletes(name) ? Kind.DELETE : Kind.PUT;
    return new TxRunner(calls, deadline, kind, isPut).run(function);
  }

  private <R extends @Nullable Object> R run(Function<? super Tx, ? extends R> function) {
    try {
      for (boolean isRetry = false; ; isRetry = true) {
        Turns.Expected expected = chains() ? turn.takeExpected() : null;
        ReadSet reads = new ReadSet(deadline, expected);
        WriteSet writes = new WriteSet();
        Tx tx = new Tx(reads, writes);
        try {
          R result = function.apply(tx);
          tx.throwIfFailed();
          if (writes.size() == 0 || commit(reads, writes)) {
            end = End.DONE;
            return result;
          }
        } catch (Throwable e) {
          // The function may have wrapped or replaced the signal, with anything.
          // An expected value that the codec rejects may never be stored, so read the real one.
          if (!tx.hasConflict() && (expected == null || writes.size() > 0)) {
            throw e;
          }
        } finally {
          tx.end();
        }
        losses += isRetry && expected == null ? 1 : 0;
        // Most conflicts are at keys that are also written. Keys that are only read are often
        // shared.
        Footprint all = reads.footprint(writes);
        Footprint updated = all.updated();
        awaitTurn(isRetry || !updated.hasReads() ? all : updated);
      }
    } finally {
      if (gapNanos > 0) {
        var unused = calls.engine().runAt(System.nanoTime() + gapNanos, turn::release);
      } else if (takesTurns) {
        turn.release();
      }
    }
  }

  /** Returns false after a definite conflict. */
  private boolean commit(ReadSet reads, WriteSet writes) {
    int perGap = takesTurns ? TURNS_PER_GAP : FIRST_ATTEMPTS_PER_GAP;
    boolean isGapDue = ThreadLocalRandom.current().nextInt(perGap) == 0;
    if (!takesTurns && (isGapDue || calls.turns().isBusy())) {
      Footprint updated = reads.footprint(writes).updated();
      if ((isGapDue && updated.hasReads()) || calls.turns().isContended(updated)) {
        giveWay(updated);
        if (turn.overwrittenAt() > reads.version() || (chains() && turn.hasExpected())) {
          return false;
        }
      }
    }
    var parts = reads.conditions().addAllThen(writes.operations()).build();
    Runnable onQueued =
        chains() && !isGapDue ? () -> handOver(parts.getThen(0), reads.epoch()) : () -> {};
    long version;
    try {
      version =
          deadline.calls().commitInEpoch(commitKind.apply(writes), parts, reads.epoch(), onQueued);
    } catch (KvException e) {
      end = e.outcome() == Outcome.UNKNOWN ? End.UNKNOWN : End.NOT_APPLIED;
      throw e;
    }
    if (version != 0 && takesTurns) {
      turn.committed(writes.keys(), version);
      gapNanos = pauseNanos(isGapDue ? MAX_PAUSE_ATTEMPTS : losses);
    }
    return version != 0;
  }

  /** Returns whether this is a put in a chain. After a loss to another client, it goes alone. */
  private boolean chains() {
    return isPut && takesTurns && losses == 0;
  }

  private void handOver(Operation put, long epoch) {
    if (put.getValue().size() <= MAX_EXPECTED_BYTES) {
      turn.handOver(new Turns.Expected(put.getKey(), put.getValue(), epoch));
    }
  }

  /** Waits for a turn before a first commit. That may well succeed, so it keeps half the time. */
  private void giveWay(Footprint footprint) {
    takesTurns = true;
    long start = System.nanoTime();
    try {
      var unused = turn.await(footprint, deadline.leftForRetriesNanos() / 2);
    } catch (InterruptedException e) {
      throw deadline.interrupted(e);
    }
    attemptStartNanos += System.nanoTime() - start;
  }

  private void awaitTurn(Footprint footprint) {
    takesTurns = true;
    try {
      long pause = ThreadLocalRandom.current().nextLong(pauseNanos(losses) + 1);
      NANOSECONDS.sleep(Math.min(pause, deadline.leftForRetriesNanos()));
      if (!turn.await(footprint, deadline.leftForRetriesNanos())) {
        throw deadline.timedOut("other writers kept changing the data");
      }
    } catch (InterruptedException e) {
      throw deadline.interrupted(e);
    }
    attemptStartNanos = System.nanoTime();
  }

  private long pauseNanos(int attempts) {
    long attemptNanos = System.nanoTime() - attemptStartNanos;
    return Math.min(MAX_PAUSE_NANOS, attemptNanos * Math.min(attempts, MAX_PAUSE_ATTEMPTS));
  }
}
