package io.ratiskv.service.commit;

import io.ratiskv.protocol.Pacing;
import io.ratiskv.ratis.Raft;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Holds the writes that wait for a log entry, and decides when the next entry is due. Each client's
 * writes keep their order.
 *
 * <p>The renewals of idle clients {@linkplain Request#lingerNanos linger} until they are due or an
 * entry is needed anyway. Writes that take much work to apply may be held back by the {@link
 * WorkScheduler}, and then wait until fewer than four entries are in flight.
 *
 * <p>A follower that installs a snapshot needs the entries that are written meanwhile. Once these
 * are over half of what the log can retain, entries that are not full leave at least 5 ms apart.
 *
 * <p>Not thread-safe: guarded by the lock of {@link CommitQueue}.
 */
final class WriteQueue {
  /**
   * With this many entries in flight, a full entry no longer bypasses pacing, and held writes wait.
   * That is enough to keep the disk, network and state machine busy. More would delay cheap
   * requests, and keep a partitioned leader from stepping down, because Ratis checks its quorum
   * only while nothing is appended.
   */
  private static final int MAX_HEAVY_ENTRIES = 4;

  private final Raft raft;
  private final Pacing pacing;
  private final WriteThrottle throttle;
  private final Consumer<Request.Write> onQueued;
  private final CommitDelay commitDelay = new CommitDelay();
  private final WorkScheduler scheduler = new WorkScheduler();

  /** The writes for the next entries, in log order. */
  private final ArrayDeque<Request.Write> queued = new ArrayDeque<>();

  /** The entries that are submitted and neither applied nor rejected, oldest first. */
  private final ArrayDeque<PendingEntry> entries = new ArrayDeque<>();

  /** How many writes must leave {@link #queued} before the scheduler releases more. */
  private int aheadOfNextShare;

  /** The size of the writes in {@link #queued} and in the scheduler. */
  private long scheduledBytes;

  /** For how long after the last entry all of those writes may linger. */
  private long lingerNanos;

  private long lastEntryNanos;
  private long lastTicket;

  /**
   * Creates an empty queue.
   *
   * @param throttle holds writes back before the scheduler does
   * @param onQueued is told each write once nothing holds it back any more
   */
  WriteQueue(
      Raft raft,
      Pacing pacing,
      WriteThrottle throttle,
      Consumer<Request.Write> onQueued,
      long now) {
    this.raft = raft;
    this.pacing = pacing;
    this.throttle = throttle;
    this.onQueued = onQueued;
    this.lastEntryNanos = now;
  }

  void add(Request.Write write, long now) {
    if (!throttle.hold(write, now)) {
      schedule(write);
    }
  }

  /** Takes over the throttled writes that are due. */
  void releaseThrottled(long now) {
    throttle.release(now, this::schedule);
  }

  private void schedule(Request.Write write) {
    lingerNanos =
        scheduled() == 0 ? write.lingerNanos() : Math.min(lingerNanos, write.lingerNanos());
    if (!scheduler.hold(write)) {
      enqueue(write);
    }
    scheduledBytes += write.bytes();
    if (write.lingerNanos() == 0) {
      commitDelay.requestArrived();
    }
  }

  private void enqueue(Request.Write write) {
    queued.add(write);
    onQueued.accept(write);
  }

  /** Takes back a batch that apply has postponed. */
  void postpone(long ticket, Request.Write batch) {
    scheduler.postpone(ticket, batch);
    scheduledBytes += batch.bytes();
    stopLingering();
  }

  /** Records that a caller will send nothing more until this write is applied. */
  void readWaitsFor(Request.Write write) {
    commitDelay.requestArrived();
    if (write.lingerNanos() > 0) {
      stopLingering();
    }
  }

  void stopLingering() {
    lingerNanos = 0;
  }

  /**
   * Returns the time until an entry is due, if nothing else happens; zero or less if it is.
   *
   * @param isNeeded whether there must be an entry even without writes
   */
  long waitNanos(boolean isNeeded, long now) {
    boolean isSaturated = entries.size() >= MAX_HEAVY_ENTRIES;
    if ((scheduled() == 0 && !isNeeded) || (isSaturated && scheduler.heldRequests() > 0)) {
      return Pacing.UNTIL_ACKNOWLEDGED;
    }
    boolean isFull =
        !isSaturated
            && (scheduledBytes + throttle.heldBytes() >= CommitQueue.MAX_COMMAND_BYTES
                || queued.size() >= CommitQueue.MAX_ENTRY_REQUESTS);
    long gap = Math.max(isFull ? 0 : raft.minEntryGapNanos(), isNeeded ? 0 : lingerNanos);
    long wait = pacedWaitNanos(isFull, now);
    return gap == 0 ? wait : Math.max(wait, gap - (now - lastEntryNanos));
  }

  private long pacedWaitNanos(boolean isFull, long now) {
    if (entries.isEmpty()) {
      return isFull || scheduled() == 0 ? 0 : commitDelay.waitNanos(now);
    }
    return pacing.waitNanos(
        entries.size(),
        isFull,
        now - entries.getFirst().createdNanos(),
        now - entries.getLast().createdNanos(),
        raft.roundTripNanos());
  }

  /** Moves as many writes into a new entry as fit. It is in flight until {@link #finished}. */
  void fill(PendingEntry entry) {
    if (scheduler.heldRequests() > 0 && aheadOfNextShare == 0) {
      scheduler.releaseShare(this::enqueue);
      aheadOfNextShare = queued.size();
    }
    scheduler.resume(entry);
    while (!queued.isEmpty() && entry.hasRoomFor(queued.element())) {
      Request.Write write = queued.remove();
      scheduler.removed(write);
      aheadOfNextShare = Math.max(0, aheadOfNextShare - 1);
      entry.add(write, ++lastTicket);
    }
    scheduledBytes -= entry.writeBytes();
    stopLingering();
    entries.add(entry);
    lastEntryNanos = entry.createdNanos();
  }

  void finished(PendingEntry entry, long now) {
    entries.remove(entry);
    commitDelay.entryFinished(entry.urgentWrites(), now - entry.createdNanos(), now);
  }

  private int scheduled() {
    return queued.size() + scheduler.heldRequests();
  }

  /** Returns the number of writes that are not in an entry. */
  int size() {
    return scheduled() + throttle.heldRequests();
  }

  int entriesInFlight() {
    return entries.size();
  }

  /** Removes and returns the writes that are not in an entry. */
  List<Request.Write> drain() {
    List<Request.Write> rest = new ArrayList<>(queued);
    rest.addAll(scheduler.drain());
    rest.addAll(throttle.drain());
    queued.clear();
    scheduledBytes = 0;
    return rest;
  }
}
