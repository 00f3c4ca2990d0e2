package io.ratiskv.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiConsumer;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The queues of one client at its contended keys. A call gets its turn when no call ahead of it
 * writes what it reads, or reads what it writes. All queues have the same order, holders first and
 * then the oldest call, so turns cannot deadlock. Thread-safe: this object guards all changes.
 *
 * <p>A turn ends when its commit is sent, because the next call's gets wait for that commit. A scan
 * can overtake it, so if a waiter's function scans, the turn lasts until the commit's reply. If the
 * holder's function blocks, a waiter takes the turn away after a second plus twice the duration of
 * the holder's previous attempt. A call inside the holder's function does not queue, because it
 * could wait for its own thread.
 */
final class Turns {
  static final long GRACE_NANOS = Duration.ofSeconds(1).toNanos();

  /**
   * A waiter that writes several keys joins their queues only after this many turns of others, or a
   * second. Otherwise it would keep its free keys idle, and their waiters would keep theirs.
   */
  static final int MAX_PASSES = 64;

  private static final Comparator<Turn> BY_RANK =
      Comparator.comparingLong(turn -> turn.ticket + (turn.isHeld ? Long.MIN_VALUE : 0));
  private static final Comparator<Place> BY_KEY =
      Comparator.comparing(Place::key, KeyRange.ORDER).thenComparing(Place::turn, BY_RANK);

  /** A place in the queue of a key. A range is queued at the common prefix of its bounds. */
  private record Place(ByteString key, Turn turn) {}

  private final NavigableSet<Place> readers = new TreeSet<>(BY_KEY);
  private final NavigableSet<Place> scanners = new TreeSet<>(BY_KEY);
  private final NavigableSet<Place> writers = new TreeSet<>(BY_KEY);
  private final AtomicLong tickets = new AtomicLong();

  /** Older than every call, so that only the holders are ahead of it. */
  private final Turn oldest = new Turn();

  /** The turn of one call, which keeps its age across its attempts. */
  final class Turn {
    private final long ticket = tickets.incrementAndGet();
    private final Thread thread = Thread.currentThread();
    private final Set<Turn> blocked = new TreeSet<>(BY_RANK);
    private volatile Footprint footprint = Footprint.NONE;
    private volatile @Nullable Turn blocker;
    private volatile boolean isHeld;
    private volatile long overdueAtNanos;
    private volatile boolean blocksScan;
    private long neededNanos;
    private long requestedNanos;
    private int passesLeft;

    boolean isHeld() {
      return isHeld;
    }

    /** Returns whether a commit out of turn would abort a call that has its turn. */
    boolean mustGiveWay(Footprint used) {
      synchronized (Turns.this) {
        return !isHeld && oldest.readerAhead(used) != null;
      }
    }

    /**
     * Releases the turn, and queues for a new one.
     *
     * @param nanos how long the caller expects to need the turn. Once it has held the turn for a
     *     second longer than that, the turn is overdue, and a waiter may take it away
     */
    void request(Footprint wanted, long nanos) {
      release();
      synchronized (Turns.this) {
        footprint = wanted;
        neededNanos = nanos;
        requestedNanos = System.nanoTime();
        passesLeft = wanted.written().size() > 1 ? MAX_PASSES : 0;
        advance();
      }
    }

    /** Waits for the turn, and ends overdue turns ahead. A timeout withdraws the request. */
    void await(long timeoutNanos) throws InterruptedException {
      long end = System.nanoTime() + timeoutNanos;
      for (Turn ahead = blocker; ahead != null; ahead = blocker) {
        long now = System.nanoTime();
        long patience = ahead.isHeld ? ahead.overdueAtNanos - now : GRACE_NANOS;
        if (Thread.interrupted()) {
          throw new InterruptedException();
        } else if (end - now <= 0) {
          release();
        } else if (patience <= 0) {
          ahead.release();
        } else {
          LockSupport.parkNanos(this, Math.min(GRACE_NANOS, Math.min(patience, end - now)));
        }
      }
    }

    /**
     * Releases the turn while its commit is in flight. A get waits for that, but a scan does not.
     */
    void passOn() {
      if (isHeld && !blocksScan) {
        release();
      }
    }

    void release() {
      if (footprint.equals(Footprint.NONE)) {
        return;
      }
      List<Turn> next;
      synchronized (Turns.this) {
        forEachPlace(Set::remove);
        isHeld = false;
        if (blocker != null) {
          blocker.blocked.remove(this);
          blocker = null;
        }
        footprint = Footprint.NONE;
        next = new ArrayList<>(blocked);
        blocked.clear();
        next.forEach(Turn::advance);
      }
      next.stream().filter(Turn::isHeld).forEach(turn -> LockSupport.unpark(turn.thread));
    }

    /** Takes the turn, or finds one that must end first. */
    private void advance() {
      Turn reader = readerAhead(footprint);
      Turn ahead = reader == null ? writerAhead() : reader;
      if (ahead == null) {
        forEachPlace(Set::remove);
        overdueAtNanos = System.nanoTime() + neededNanos + GRACE_NANOS;
        isHeld = !footprint.equals(Footprint.NONE);
      } else {
        ahead.blocked.add(this);
        ahead.blocksScan = !footprint.ranges().isEmpty() || ahead.blocksScan;
      }
      if (isHeld || passesLeft-- <= 0 || System.nanoTime() - requestedNanos > GRACE_NANOS) {
        forEachPlace(Set::add);
      }
      blocker = ahead;
    }

    private void forEachPlace(BiConsumer<Set<Place>, Place> action) {
      footprint.keys().forEach(key -> action.accept(readers, new Place(key, this)));
      footprint.written().forEach(key -> action.accept(writers, new Place(key, this)));
      for (KeyRange range : footprint.ranges()) {
        action.accept(scanners, atCommonPrefix(range.from(), range.end()));
      }
    }

    private @Nullable Turn readerAhead(Footprint used) {
      for (ByteString key : used.written()) {
        // Visits the queues of the key's prefixes, from the longest to the shortest.
        Place at = new Place(key, this);
        for (Place next = scanners.lower(at); next != null; next = scanners.lower(at)) {
          boolean isSameQueue = next.key.equals(at.key);
          if (isSameQueue && next.turn.footprint.scans(key)) {
            return next.turn;
          }
          at = isSameQueue ? next : atCommonPrefix(at.key, next.key);
        }
      }
      return ahead(readers, used.written());
    }

    private @Nullable Turn writerAhead() {
      for (KeyRange range : footprint.ranges()) {
        var below =
            range.end().isEmpty() ? writers : writers.headSet(new Place(range.end(), this), false);
        for (Place at : below.descendingSet()) {
          if (KeyRange.ORDER.compare(at.key, range.from()) < 0) {
            break;
          } else if (range.contains(at.key) && BY_RANK.compare(at.turn, this) < 0) {
            return at.turn;
          }
        }
      }
      return ahead(writers, footprint.keys());
    }

    private @Nullable Turn ahead(NavigableSet<Place> queues, Set<ByteString> keys) {
      for (ByteString key : keys) {
        Place next = queues.lower(new Place(key, this));
        if (next != null && next.key.equals(key)) {
          return next.turn;
        }
      }
      return null;
    }

    private Place atCommonPrefix(ByteString one, ByteString other) {
      int length = one.asReadOnlyByteBuffer().mismatch(other.asReadOnlyByteBuffer());
      return new Place(length < 0 ? one : one.substring(0, length), this);
    }
  }
}
