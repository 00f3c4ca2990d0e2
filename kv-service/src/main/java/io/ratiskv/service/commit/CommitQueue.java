package io.ratiskv.service.commit;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.Pacing;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.config.ServiceLimits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the waiting requests in order of arrival, and turns them into log entries and leadership
 * checks when {@link Pacing} says that one is due.
 *
 * <p>Writes need an entry. Reads need one only to keep their place among writes that are waiting or
 * in flight, or if leadership checks fail; otherwise they move to {@link ReadChecks}. Requests that
 * take much work to apply may be held back by the {@link WorkScheduler}, and writes to a nearly
 * full disk by the {@link WriteThrottle} before it. The requests of idle clients linger in {@link
 * IdleRequests} until they are due, a write arrives, or their own client sends another request.
 *
 * <p>Thread-safe. Locks are taken in this order: the state machine's, a {@link PendingEntry}'s or a
 * peer stream's, and this object's last. So no method here responds to a request, submits an entry
 * or begins a leadership check, all of which take other locks.
 */
final class CommitQueue {
  static final int MAX_ENTRY_REQUESTS = 4096;

  /** The space for commands in an entry; the rest is reserved for its other fields. */
  static final int MAX_COMMAND_BYTES = Limits.MAX_ENTRY_BYTES - 4096;

  /**
   * With this many entries in flight, a full entry no longer bypasses pacing, and held requests
   * wait. That is enough to keep the disk, network and state machine busy. More would delay cheap
   * requests, and keep a partitioned leader from stepping down, because Ratis checks its quorum
   * only while nothing is appended.
   */
  private static final int MAX_HEAVY_ENTRIES = 4;

  private final ServiceLimits limits;
  private final Raft raft;
  private final LongSupplier nanoTime;
  private final Pacing pacing;

  /** The number of admitted requests that have no response yet; the next field has their size. */
  private final AtomicLong pendingRequests = new AtomicLong();

  private final AtomicLong pendingBytes = new AtomicLong();

  /**
   * The queued requests. Those of one client are in order of arrival, after its reads in {@link
   * #checks} and before its requests in {@link #idle}. Guarded by this, as are all fields below.
   */
  private final ArrayDeque<Request> waiting = new ArrayDeque<>();

  private final ReadChecks checks;
  private final WriteThrottle throttle;
  private final IdleRequests idle;
  private final CommitDelay commitDelay = new CommitDelay();
  private final WorkScheduler scheduler = new WorkScheduler();

  /** The entries that are submitted and neither applied nor rejected, oldest first. */
  private final ArrayDeque<PendingEntry> entries = new ArrayDeque<>();

  /** How many requests must leave {@link #waiting} before the scheduler releases more. */
  private int aheadOfNextShare;

  /**
   * The writes in {@link #waiting} and in the scheduler, and their bytes. While there is one, an
   * entry is coming anyway, so nothing lingers.
   */
  private int waitingWrites;

  private long waitingWriteBytes;

  /** The writes in {@link #entries}. */
  private int writesInFlight;

  /** Whether a check has failed since the last entry, so that its reads need an entry. */
  private boolean hasCheckFailed;

  /** Whether an entry was taken and is not submitted yet. No other step may overtake it. */
  private boolean submitting;

  private long lastEntryNanos;
  private long lastTicket;

  private boolean closed;

  /** The thread in {@link #next}, and when its wait times out. */
  private @Nullable Thread thread;

  private long wakeNanos;

  /** The next action of the committer thread: submit an entry, or start a leadership check. */
  sealed interface Step permits PendingEntry, ReadChecks.Check {}

  CommitQueue(ServiceLimits limits, Raft raft, LongSupplier nanoTime) {
    this.limits = limits;
    this.raft = raft;
    this.nanoTime = nanoTime;
    this.pacing = new Pacing(limits.entriesInFlight(), 1);
    this.lastEntryNanos = nanoTime.getAsLong();
    this.idle = new IdleRequests(lastEntryNanos);
    this.throttle = new WriteThrottle(lastEntryNanos);
    this.checks = new ReadChecks(pacing, nanoTime.getAsLong());
  }

  /** Counts a request until its {@link #release}, or returns which limit it would exceed. */
  Refusal.@Nullable Builder admit(Request request) {
    long count = pendingRequests.incrementAndGet();
    long size = pendingBytes.addAndGet(request.bytes());
    // Throttled writes can fill the queue for a long time, so small requests get extra space.
    boolean hasExtra = throttle.isOn() && request.bytes() <= WriteThrottle.SMALL_BYTES;
    long maxBytes = limits.pendingBytes() + (hasExtra ? limits.pendingBytes() / 8 : 0);
    if (count <= limits.pendingRequests() && size <= maxBytes) {
      return null;
    }
    release(request);
    return count > limits.pendingRequests()
        ? Refusals.of(Code.OVERLOADED, count, limits.pendingRequests())
        : Refusals.of(Code.OVERLOADED, size, maxBytes);
  }

  /** Stops counting a request. Call it just before the response is sent. */
  void release(Request request) {
    pendingRequests.decrementAndGet();
    pendingBytes.addAndGet(-request.bytes());
  }

  /**
   * Adds a request that was admitted.
   *
   * @param maySubmit whether the calling thread submits the entry if one is due now
   * @return the entry that the caller must submit, or null
   * @throws RejectedExecutionException if the queue is closed
   */
  @Nullable PendingEntry add(Request request, boolean maySubmit) {
    Thread sleeper;
    synchronized (this) {
      if (closed) {
        throw new RejectedExecutionException("closed");
      }
      long now = nanoTime.getAsLong();
      if (!throttle.hold(request, now)) {
        schedule(request, now);
      }
      if (maySubmit && entryWaitNanos(now) <= 0) {
        return takeEntry(now);
      }
      sleeper = sleeper(now);
    }
    LockSupport.unpark(sleeper);
    return null;
  }

  private void schedule(Request request, long now) {
    if (request.lingerNanos() > 0 && waitingWrites == 0) {
      idle.add(request);
      return;
    }
    idle.remove(request.client()).forEach(this::enqueue);
    if (request instanceof Request.Write || waitingWrites > 0) {
      releaseIdle(now);
    }
    enqueue(request);
  }

  private void releaseIdle(long now) {
    idle.removeAll(now).forEach(this::enqueue);
  }

  private void enqueue(Request request) {
    idle.forbidOvertaking(request.client());
    if (!scheduler.hold(request)) {
      waiting.add(request);
    }
    if (request instanceof Request.Write) {
      waitingWrites++;
      waitingWriteBytes += request.bytes();
    }
    if (request.lingerNanos() == 0) {
      commitDelay.requestArrived();
    }
  }

  /**
   * Takes back a batch that apply has postponed, unless the queue is closed. The end of its entry
   * wakes the committer's thread.
   */
  synchronized boolean postpone(long ticket, Request.Write batch) {
    if (closed) {
      return false;
    }
    scheduler.postpone(ticket, batch);
    releaseIdle(nanoTime.getAsLong());
    waitingWrites++;
    waitingWriteBytes += batch.bytes();
    return true;
  }

  /** Limits the writes to a positive rate. */
  synchronized void limitRate(long bytesPerSecond) {
    throttle.setRate(bytesPerSecond);
  }

  /** Removes and returns the throttled requests whose clients have disconnected. */
  synchronized List<Request> removeAbandoned() {
    return throttle.removeAbandoned();
  }

  /** Waits for the next step; null once the queue is closed and empty. Called by one thread. */
  @Nullable Step next() throws InterruptedException {
    while (!Thread.interrupted()) {
      long wait;
      synchronized (this) {
        thread = Thread.currentThread();
        long now = nanoTime.getAsLong();
        Step step = poll(now);
        if (step != null || (closed && waitingRequests() == 0 && !submitting)) {
          return step;
        }
        wait = waitNanos(now);
        wakeNanos = now + wait;
      }
      LockSupport.parkNanos(this, wait);
    }
    throw new InterruptedException();
  }

  /** Returns the step that is due, or null. */
  synchronized @Nullable Step poll(long now) {
    throttle.release(now, request -> schedule(request, now));
    if (pingWaitNanos(now) <= 0) {
      releaseIdle(now);
    }
    if (checks.timeoutNanos(now) <= 0) {
      checks.suspend(now);
      fallBackToEntry();
    }
    if (entryWaitNanos(now) <= 0) {
      return takeEntry(now);
    }
    return checkWaitNanos(now) <= 0 ? beginCheck(now) : null;
  }

  /** Returns whether the waiting requests go into a log entry instead of a leadership check. */
  private boolean needsEntry(long now) {
    return waitingWrites > 0
        || (!waiting.isEmpty()
            && (writesInFlight > idle.writesInFlight()
                || hasCheckFailed
                || checks.isSuspended(now)));
  }

  /** Returns the time until an entry is due, if nothing else happens; zero or less if it is. */
  private long entryWaitNanos(long now) {
    boolean isSaturated = entries.size() >= MAX_HEAVY_ENTRIES;
    boolean isNeeded = needsEntry(now);
    if (submitting
        || !(isNeeded || idle.hasWrites())
        || (isSaturated && scheduler.heldRequests() > 0)) {
      return Pacing.UNTIL_ACKNOWLEDGED;
    }
    boolean isFull =
        !isSaturated
            && (waitingWriteBytes + throttle.heldBytes() >= MAX_COMMAND_BYTES
                || waiting.size() >= MAX_ENTRY_REQUESTS);
    long gap = isFull ? 0 : raft.minEntryGapNanos();
    long wait = Math.max(pacedWaitNanos(isFull, now), isNeeded ? 0 : lingerWaitNanos(now));
    return gap == 0 ? wait : Math.max(wait, gap - (now - lastEntryNanos));
  }

  private long lingerWaitNanos(long now) {
    return closed && idle.size() > 0 ? 0 : idle.waitNanos(now);
  }

  /** Returns the time until the lingering pings are due, unless they can join renewals. */
  private long pingWaitNanos(long now) {
    return idle.hasWrites() ? Pacing.UNTIL_ACKNOWLEDGED : lingerWaitNanos(now);
  }

  private long pacedWaitNanos(boolean isFull, long now) {
    if (entries.isEmpty()) {
      return isFull ? 0 : commitDelay.waitNanos(now);
    }
    return pacing.waitNanos(
        entries.size(),
        isFull,
        now - entries.getFirst().createdNanos(),
        now - entries.getLast().createdNanos(),
        raft.roundTripNanos());
  }

  /** Returns the time until a check is due, if nothing else happens; zero if it is. */
  private long checkWaitNanos(long now) {
    // An entry in flight may hold earlier reads of the same client, which must not be overtaken.
    return submitting
            || waiting.isEmpty()
            || needsEntry(now)
            || entries.size() > idle.entriesInFlight()
        ? Pacing.UNTIL_ACKNOWLEDGED
        : checks.waitNanos(raft.roundTripNanos(), now);
  }

  private long waitNanos(long now) {
    return Math.min(
        Math.min(throttle.waitNanos(now), checks.timeoutNanos(now)),
        Math.min(entryWaitNanos(now), Math.min(checkWaitNanos(now), pingWaitNanos(now))));
  }

  /**
   * Returns the committer's thread if a step is due before its wait times out, otherwise null. The
   * caller unparks it after releasing the lock, which that thread needs immediately.
   */
  private @Nullable Thread sleeper(long now) {
    return closed || now + waitNanos(now) - wakeNanos < 0 ? thread : null;
  }

  private ReadChecks.Check beginCheck(long now) {
    List<Request.ReadOnly> reads = new ArrayList<>();
    while (reads.size() < MAX_ENTRY_REQUESTS && waiting.peek() instanceof Request.ReadOnly read) {
      remove();
      reads.add(read);
    }
    return checks.begin(reads, raft.roundTripNanos(), now);
  }

  /** Moves the reads of all checks back to the head of the queue. */
  private void cancelChecks() {
    List<Request.ReadOnly> reads = checks.cancelAll();
    for (int i = reads.size() - 1; i >= 0; i--) {
      waiting.addFirst(reads.get(i));
    }
  }

  private void fallBackToEntry() {
    cancelChecks();
    hasCheckFailed = true;
  }

  private PendingEntry takeEntry(long now) {
    if (!needsEntry(now)) {
      Set<Object> clients = idle.clients();
      if (!checks.hasReadOf(clients)
          && waiting.stream().noneMatch(read -> clients.contains(read.client()))) {
        return takeIdleEntry(clients, now);
      }
    }
    // Otherwise a read could see what its client wrote after it.
    cancelChecks();
    return fillEntry(now);
  }

  /** Takes an entry with only the lingering requests, so that no read waits for its fsync. */
  private PendingEntry takeIdleEntry(Set<Object> clients, long now) {
    List<Request> reads = List.copyOf(waiting);
    waiting.clear();
    PendingEntry entry = fillEntry(now);
    // A request that did not fit must not overtake its client's earlier one.
    if (waiting.isEmpty() && scheduler.heldRequests() == 0) {
      idle.allowOvertaking(entry, clients);
    }
    waiting.addAll(reads);
    return entry;
  }

  /** Moves as many requests into an entry as fit. */
  private PendingEntry fillEntry(long now) {
    releaseIdle(now);
    if (scheduler.heldRequests() > 0 && aheadOfNextShare == 0) {
      scheduler.releaseShare(waiting);
      aheadOfNextShare = waiting.size();
    }
    PendingEntry entry = new PendingEntry(this, raft.state().digest(), now);
    scheduler.resume(entry);
    while (!waiting.isEmpty() && entry.hasRoomFor(waiting.element())) {
      entry.add(remove(), ++lastTicket);
    }
    waitingWrites -= entry.writes();
    waitingWriteBytes -= entry.writeBytes();
    entries.add(entry);
    lastEntryNanos = now;
    writesInFlight += entry.writes();
    hasCheckFailed = false;
    submitting = true;
    return entry;
  }

  private Request remove() {
    Request first = waiting.remove();
    scheduler.removed(first);
    aheadOfNextShare = Math.max(0, aheadOfNextShare - 1);
    return first;
  }

  /** Records that the entry taken last was submitted, so that the next step may follow. */
  void submitted() {
    Thread sleeper;
    synchronized (this) {
      submitting = false;
      sleeper = sleeper(nanoTime.getAsLong());
    }
    LockSupport.unpark(sleeper);
  }

  /**
   * Records that an entry was applied or rejected. Call it just before the entry's last response,
   * so that the client's next request finds nothing in flight. Ratis's own reply cannot be used:
   * 3.3.0 loses it if the server steps down while it applies the entry ({@code
   * PendingRequests.RequestMap.remove} fails because its limits are closed by then).
   */
  void finished(PendingEntry entry) {
    Thread sleeper;
    synchronized (this) {
      long now = nanoTime.getAsLong();
      entries.remove(entry);
      idle.finished(entry);
      writesInFlight -= entry.writes();
      commitDelay.entryFinished(entry.urgentRequests(), now - entry.createdNanos(), now);
      sleeper = sleeper(now);
      notifyAll();
    }
    LockSupport.unpark(sleeper);
  }

  /** Removes the reads that a successful check covers; none if it was cancelled. */
  List<Request.ReadOnly> takeReads(ReadChecks.Check confirmed) {
    List<Request.ReadOnly> reads;
    Thread sleeper;
    synchronized (this) {
      reads = checks.removeUpTo(confirmed);
      sleeper = sleeper(nanoTime.getAsLong());
    }
    LockSupport.unpark(sleeper);
    return reads;
  }

  /** Sends the reads of a failed check through the log, unless it was cancelled. */
  synchronized void checkFailed(ReadChecks.Check failed) {
    if (checks.contains(failed)) {
      fallBackToEntry();
      LockSupport.unpark(thread);
    }
  }

  synchronized Committer.Load load() {
    return new Committer.Load(
        pendingRequests.get(), pendingBytes.get(), waitingRequests(), entries.size());
  }

  private int waitingRequests() {
    return checks.reads()
        + waiting.size()
        + scheduler.heldRequests()
        + idle.size()
        + throttle.heldRequests();
  }

  /** Accepts no more requests. {@link #next} continues with those that are waiting. */
  synchronized void close() {
    closed = true;
    LockSupport.unpark(thread);
  }

  /** Removes and returns all requests that are not in an entry yet. */
  synchronized List<Request> drain() {
    cancelChecks();
    releaseIdle(nanoTime.getAsLong());
    List<Request> rest = new ArrayList<>(waiting);
    rest.addAll(scheduler.drain());
    rest.addAll(throttle.drain());
    waiting.clear();
    waitingWrites = 0;
    waitingWriteBytes = 0;
    return rest;
  }

  /** Waits until no entry is in flight, or the timeout passes. */
  synchronized void awaitEntries(Duration timeout) throws InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    while (!entries.isEmpty() && endNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
  }
}
