package io.ratiskv.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Lets the transactions of one client take turns at contended keys, instead of aborting each other.
 * Turns only save work: correctness never depends on them. Thread-safe.
 *
 * <p>A transaction gets its turn when no holder and no older member of its queues writes what it
 * reads, or reads what it writes. That order is the same for all keys, so turns cannot deadlock. A
 * function may block on anything, so a turn is granted for a limited time.
 */
final class Turns {
  private static final long EXPIRY_CHECK_NANOS = Duration.ofMillis(100).toNanos();

  /**
   * A waiter that writes several keys joins their queues only after this many turns of others, or
   * this time. Until then it can be overtaken, so that it does not keep its free keys idle.
   */
  static final int MAX_PASSES = 64;

  private static final long MAX_PASS_NANOS = Duration.ofSeconds(1).toNanos();

  /** Runs a short task at a {@link System#nanoTime}. */
  @FunctionalInterface
  interface Timer {
    Future<?> runAt(long nanos, Runnable task);
  }

  /** The value that a key will have if a write in flight succeeds. */
  record Expected(ByteString key, ByteString value, long epoch) {}

  private enum State {
    IDLE,
    WAITING,
    HOLDING
  }

  private final Timer timer;
  private final AtomicLong tickets = new AtomicLong();

  /** Guards the fields below, and those of all queued turns. */
  private final ReentrantLock lock = new ReentrantLock();

  private final KeyQueues<Turn> queues =
      new KeyQueues<>(Comparator.comparingLong(Turn::rank), turn -> turn.footprint);
  private final Set<Turn> holders = new HashSet<>();
  private boolean checksExpiry;

  /** Whether there is any holder. Without one, there is no waiter either. */
  private volatile boolean isBusy;

  Turns(Timer timer) {
    this.timer = timer;
  }

  /** Changes the queues, and then wakes the turns that the change has added to the list. */
  private void change(Consumer<List<Turn>> change) {
    List<Turn> granted = new ArrayList<>();
    lock.lock();
    try {
      change.accept(granted);
      isBusy = !holders.isEmpty();
      if (isBusy && !checksExpiry) {
        checksExpiry = true;
        var unused =
            timer.runAt(System.nanoTime() + EXPIRY_CHECK_NANOS, () -> change(this::expire));
      }
    } finally {
      lock.unlock();
    }
    granted.forEach(turn -> LockSupport.unpark(turn.thread));
  }

  /** Ends all turns and waits, because the timer of a closed client no longer does. */
  void endAll() {
    change(
        granted -> {
          while (!holders.isEmpty()) {
            List.copyOf(holders).forEach(holder -> holder.leave(null, granted));
          }
        });
  }

  private void expire(List<Turn> granted) {
    checksExpiry = false;
    long now = System.nanoTime();
    for (Turn holder : List.copyOf(holders)) {
      if (now - holder.grantedNanos >= holder.holdNanos) {
        holder.leave(null, granted);
      }
    }
  }

  /** The place of one transaction, which keeps its age across its attempts. */
  final class Turn {
    private final long ticket = tickets.incrementAndGet();
    private final Thread thread = Thread.currentThread();

    /** The waiters to reconsider when this turn leaves. Each waiter follows exactly one turn. */
    private final Set<Turn> followers =
        new TreeSet<>(Comparator.comparingLong(turn -> turn.ticket));

    private @Nullable Turn followed;
    private volatile State state = State.IDLE;
    private volatile @Nullable Expected expected;
    private Footprint footprint = Footprint.NONE;
    private long holdNanos;
    private long grantedNanos;
    private long requestedNanos;
    private int passesLeft;

    private long rank() {
      return state == State.HOLDING ? Long.MIN_VALUE + ticket : ticket;
    }

    boolean isHeld() {
      return state == State.HOLDING;
    }

    /** Returns whether a commit out of turn would abort a holder or an older waiter. */
    boolean mustGiveWay(Footprint used) {
      if (!isBusy || state != State.IDLE) {
        return false;
      }
      lock.lock();
      try {
        footprint = used;
        return queues.readerAhead(this) != null;
      } finally {
        lock.unlock();
      }
    }

    /**
     * Releases the turn, and queues for a new one. The caller must {@link #release} it later.
     *
     * @param maxHoldNanos how long the turn lasts at most, once it is granted
     */
    void request(Footprint wanted, long maxHoldNanos) {
      change(
          granted -> {
            leave(null, granted);
            footprint = wanted;
            holdNanos = maxHoldNanos;
            expected = null;
            requestedNanos = System.nanoTime();
            passesLeft = wanted.written().size() > 1 ? MAX_PASSES : 0;
            state = State.WAITING;
            if (!followsAnother()) {
              hold();
            }
          });
    }

    /** Waits for the requested turn. If the time runs out, it withdraws the request. */
    void await(long timeoutNanos) throws InterruptedException {
      long start = System.nanoTime();
      while (state == State.WAITING) {
        long left = timeoutNanos - (System.nanoTime() - start);
        if (Thread.interrupted()) {
          throw new InterruptedException();
        } else if (left <= 0) {
          release();
        } else {
          LockSupport.parkNanos(this, left);
        }
      }
    }

    /** Returns and forgets what the preceding holder has handed over; null if nothing. */
    @Nullable Expected takeExpected() {
      Expected taken = expected;
      expected = null;
      return taken;
    }

    void release() {
      handOver(null);
    }

    /** Releases the turn, and tells the next holders what to expect, if that is not null. */
    void handOver(@Nullable Expected written) {
      if (state != State.IDLE) {
        change(granted -> leave(written, granted));
      }
    }

    private void leave(@Nullable Expected written, List<Turn> granted) {
      if (state == State.IDLE) {
        return;
      }
      queues.remove(this);
      holders.remove(this);
      state = State.IDLE;
      if (followed != null) {
        followed.followers.remove(this);
        followed = null;
      }
      for (Turn next : followers) {
        if (!next.followsAnother()) {
          queues.remove(next);
          next.expected = written;
          next.hold();
          granted.add(next);
        }
      }
      followers.clear();
    }

    /** Looks for a turn that must end first, and follows it. */
    private boolean followsAnother() {
      Turn reader = queues.readerAhead(this);
      followed = reader == null ? queues.writerAhead(this) : reader;
      if (followed != null) {
        followed.followers.add(this);
        if (passesLeft-- <= 0 || System.nanoTime() - requestedNanos > MAX_PASS_NANOS) {
          queues.add(this);
        }
      }
      return followed != null;
    }

    private void hold() {
      state = State.HOLDING;
      grantedNanos = System.nanoTime();
      queues.add(this);
      holders.add(this);
    }
  }
}
