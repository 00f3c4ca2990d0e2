package io.ratiskv.service.commit;

import io.ratiskv.protocol.Limits;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.config.ServiceLimits;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the waiting requests and decides what happens to them next: they go into a log entry, or,
 * when only reads wait, a leadership check begins for them.
 *
 * <p>An entry costs much the same whatever it holds. So one entry is in flight while the next one
 * fills. More are in flight when many bytes wait, or when the followers are distant ({@link
 * Pipeline}). Requests that can take much work to apply may be held back ({@link WorkScheduler}).
 *
 * <p>Reads without a write take an entry, which is then empty, only if the leadership check fails.
 * A check covers the reads that came before it. With distant followers, checks overlap too, and
 * reads between writes take an entry instead of waiting for those in flight.
 *
 * <p>Any thread may call. Locks are taken in this order: the state machine's, a {@link
 * PendingEntry}'s or a peer stream's, and this object's last. So no method here answers or refuses
 * a request, submits an entry or begins a leadership check: all of that takes other locks.
 */
final class CommitQueue {
  static final int MAX_ENTRY_REQUESTS = 4096;

  /** Room in an entry for the fields beside its commands. */
  private static final int ENTRY_MARGIN_BYTES = 4096;

  /** How many bytes an entry needs at most for a command, beside the command itself. */
  private static final int COMMAND_MARGIN_BYTES = 8;

  /** With so many bytes waiting, an entry doesn't wait until the one in flight is applied. */
  private static final long MANY_BYTES = 256 << 10;

  /** After a check has timed out, reads take entries for this long. */
  private static final long PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Stands for "until woken", and is far from overflowing the clock. */
  private static final long LONG_NANOS = TimeUnit.HOURS.toNanos(1);

  private final ServiceLimits limits;
  private final Raft raft;
  private final LongSupplier nanoTime;

  /** The requests that were taken and not answered, and their bytes. */
  private final AtomicLong pendingRequests = new AtomicLong();

  private final AtomicLong pendingBytes = new AtomicLong();

  /** In the order in which they came. Guarded by this, as all below. */
  private final Queue<Request> waiting = new ArrayDeque<>();

  private final WorkScheduler scheduler = new WorkScheduler();

  /** The value of {@link #removed} once the requests that the scheduler released have left. */
  private long releasedUpTo;

  /** Includes the requests that the scheduler holds, as does the next. */
  private int waitingWrites;

  private long waitingBytes;
  private final CommitDelay commitDelay = new CommitDelay();
  private final Pipeline pipeline;

  /** The checks in flight, oldest first. */
  private final ArrayDeque<Check> checks = new ArrayDeque<>();

  /** How many requests have ever left {@link #waiting}. */
  private long removed;

  /** The last check failed, so the reads that wait need an entry. */
  private boolean needsEntry;

  private long noCheckBeforeNanos;

  /** When the last entry was taken. */
  private long takenNanos;

  /** When the last check began. */
  private long checkedNanos;

  /** A thread has taken an entry and not submitted it yet. Until then no other may take one. */
  private boolean submitting;

  private boolean closed;

  /** The thread in {@link #next}, and when it wakes by itself. */
  private @Nullable Thread thread;

  private long wakeNanos;

  /** What the committer's thread does next: it submits an entry, or begins a check. */
  sealed interface Step permits PendingEntry, Check {}

  /** A leadership check for the oldest reads. It is void once they are in an entry. */
  static final class Check implements Step {
    /** The value of {@link CommitQueue#removed} once its reads have left the queue. */
    private final long upTo;

    private final long endNanos;

    private Check(long upTo, long endNanos) {
      this.upTo = upTo;
      this.endNanos = endNanos;
    }
  }

  CommitQueue(ServiceLimits limits, Raft raft, LongSupplier nanoTime) {
    this.limits = limits;
    this.raft = raft;
    this.nanoTime = nanoTime;
    this.noCheckBeforeNanos = nanoTime.getAsLong();
    this.pipeline = new Pipeline(raft::roundTripNanos, noCheckBeforeNanos);
  }

  /** Counts a request until its {@link #release}; or returns why there is no room for it. */
  Refusal.@Nullable Builder admit(Request request) {
    long count = pendingRequests.incrementAndGet();
    long size = pendingBytes.addAndGet(request.bytes());
    if (count <= limits.pendingRequests() && size <= limits.pendingBytes()) {
      return null;
    }
    release(request);
    return count > limits.pendingRequests()
        ? Refusals.of(Code.OVERLOADED, count, limits.pendingRequests())
        : Refusals.of(Code.OVERLOADED, size, limits.pendingBytes());
  }

  /** To be called just before a request is answered or refused. */
  void release(Request request) {
    pendingRequests.decrementAndGet();
    pendingBytes.addAndGet(-request.bytes());
  }

  /**
   * Adds a request that was admitted.
   *
   * @param maySubmit whether the calling thread submits the entry if one is due now
   * @return the entry that it has to submit; null if there is none
   * @throws RejectedExecutionException if the queue is closed
   */
  @Nullable PendingEntry add(Request request, boolean maySubmit) {
    Thread sleeper;
    synchronized (this) {
      if (closed) {
        throw new RejectedExecutionException("closed");
      }
      if (!scheduler.hold(request)) {
        waiting.add(request);
      }
      waitingBytes += request.bytes();
      long now = nanoTime.getAsLong();
      if (request instanceof Request.Write) {
        waitingWrites++;
        pipeline.written(now);
      }
      commitDelay.arrived();
      if (maySubmit && waitNanos(now) <= 0 && isEntryWanted(now)) {
        return takeEntry(now);
      }
      sleeper = sleeper(now);
    }
    LockSupport.unpark(sleeper);
    return null;
  }

  /** Waits for the next step; null once the queue is closed and empty. Called by one thread. */
  @Nullable Step next() throws InterruptedException {
    while (!Thread.interrupted()) {
      long wait;
      synchronized (this) {
        thread = Thread.currentThread();
        long now = nanoTime.getAsLong();
        Check check = checks.peek();
        if (check != null && now - check.endNanos >= 0) {
          checkFailed(check);
          noCheckBeforeNanos = now + PAUSE_NANOS;
        }
        wait = waitNanos(now);
        if (wait <= 0) {
          return isEntryWanted(now) ? takeEntry(now) : beginCheck(now);
        }
        if (closed && waiting.isEmpty() && waitingWrites == 0 && !submitting) {
          return null;
        }
        wakeNanos = now + wait;
      }
      LockSupport.parkNanos(this, wait);
    }
    throw new InterruptedException();
  }

  /** How long until a step is due, if nothing changes meanwhile; zero or less: it is due. */
  private long waitNanos(long now) {
    if (submitting) {
      return LONG_NANOS;
    }
    if (isEntryWanted(now)) {
      if (!pipeline.isDistant()) {
        return scheduler.heldRequests() > 0 ? 0 : commitDelay.waitNanos(now);
      }
      return pipeline.entriesInFlight() == 0 || waitingBytes >= MANY_BYTES
          ? 0
          : takenNanos + pipeline.intervalNanos() - now;
    }
    // While an entry is in flight, it may hold what the client of a read wrote before.
    boolean mayCheck = !waiting.isEmpty() && waitingWrites == 0 && pipeline.entriesInFlight() == 0;
    if (checks.isEmpty()) {
      return mayCheck ? 0 : LONG_NANOS;
    }
    long timeout = checks.getFirst().endNanos - now;
    boolean overlaps = pipeline.admitsCheck(checks.size()) && checks.getLast().upTo < checkable();
    return mayCheck && overlaps
        ? Math.min(timeout, checkedNanos + pipeline.intervalNanos() - now)
        : timeout;
  }

  /** Whether there is a reason for an entry, and room for it in flight. */
  private boolean isEntryWanted(long now) {
    // Entries that are full of work would only queue up for the state machine.
    boolean isPipelining =
        pipeline.admitsEntry(now)
            && (scheduler.heldRequests() == 0
                || pipeline.entriesInFlight() < limits.entriesInFlight());
    boolean isBetweenWrites = isPipelining && pipeline.carriesWrites(now);
    boolean forReads =
        !waiting.isEmpty()
            && checks.isEmpty()
            && (needsEntry || isBetweenWrites || now - noCheckBeforeNanos < 0);
    return (waitingWrites > 0 || forReads)
        && (pipeline.entriesInFlight() == 0
            || isPipelining
            || (pipeline.entriesInFlight() < limits.entriesInFlight()
                && waitingBytes >= MANY_BYTES));
  }

  /** Up to where a check that begins now would cover the reads. */
  private long checkable() {
    return removed + Math.min(waiting.size(), MAX_ENTRY_REQUESTS);
  }

  /**
   * The committer's thread if something is due before it wakes by itself, else null. Waking it
   * costs more than most of what it does. It is woken without the lock, which it needs at once.
   */
  private @Nullable Thread sleeper(long now) {
    return closed || now + waitNanos(now) - wakeNanos < 0 ? thread : null;
  }

  private Check beginCheck(long now) {
    Check check = new Check(checkable(), now + pipeline.timeoutNanos());
    checks.add(check);
    checkedNanos = now;
    return check;
  }

  /** Moves as many requests into an entry as it has room for. */
  private PendingEntry takeEntry(long now) {
    PendingEntry entry = new PendingEntry(this, raft.state().digest());
    if (scheduler.heldRequests() > 0 && removed >= releasedUpTo) {
      scheduler.releaseShare(waiting);
      releasedUpTo = removed + waiting.size();
    }
    int room = Limits.MAX_ENTRY_BYTES - ENTRY_MARGIN_BYTES;
    while (!waiting.isEmpty() && entry.size() < MAX_ENTRY_REQUESTS) {
      if (waiting.element() instanceof Request.Write write) {
        room -= write.bytes() + COMMAND_MARGIN_BYTES;
        if (room < 0) {
          break;
        }
      }
      entry.add(remove());
    }
    checks.clear();
    needsEntry = false;
    pipeline.entryTaken(now);
    commitDelay.submitted();
    takenNanos = now;
    submitting = true;
    return entry;
  }

  private Request remove() {
    Request first = waiting.remove();
    removed++;
    scheduler.removed(first);
    waitingBytes -= first.bytes();
    if (first instanceof Request.Write) {
      waitingWrites--;
    }
    return first;
  }

  /** The entry taken last was submitted: another thread may take the next one. */
  void submitted() {
    Thread sleeper;
    synchronized (this) {
      submitting = false;
      sleeper = sleeper(nanoTime.getAsLong());
    }
    LockSupport.unpark(sleeper);
  }

  /**
   * An entry is applied or refused, and no longer in flight. To be called just before its last
   * answer, so that the client's next request needn't wait for anything. Ratis's own reply can't
   * tell: 3.3.0 loses it if the server loses its leadership while it applies the entry ({@code
   * PendingRequests.RequestMap.remove} fails because its limits are closed by then).
   */
  void finished(PendingEntry entry) {
    Thread sleeper;
    synchronized (this) {
      long now = nanoTime.getAsLong();
      pipeline.entryFinished();
      commitDelay.answered(entry.size(), waiting.size(), now - takenNanos, now);
      sleeper = sleeper(now);
      notifyAll();
    }
    LockSupport.unpark(sleeper);
  }

  /** A check has succeeded: takes out its reads; none if it is void. */
  List<Request.ReadOnly> takeReads(Check confirmed) {
    List<Request.ReadOnly> reads = new ArrayList<>();
    Thread sleeper;
    synchronized (this) {
      if (!checks.contains(confirmed)) {
        return reads;
      }
      // It also covers the reads of earlier checks.
      checks.removeIf(check -> check.upTo <= confirmed.upTo);
      while (removed < confirmed.upTo) {
        reads.add((Request.ReadOnly) remove());
      }
      sleeper = sleeper(nanoTime.getAsLong());
    }
    LockSupport.unpark(sleeper);
    return reads;
  }

  /** A check has failed: its reads take an entry, unless it is void. */
  synchronized void checkFailed(Check failed) {
    if (checks.contains(failed)) {
      checks.clear();
      needsEntry = true;
      LockSupport.unpark(thread);
    }
  }

  synchronized Committer.Load load() {
    return new Committer.Load(
        pendingRequests.get(),
        pendingBytes.get(),
        waiting.size() + scheduler.heldRequests(),
        pipeline.entriesInFlight());
  }

  /** Accepts no more requests. {@link #next} goes on with those that wait. */
  synchronized void close() {
    closed = true;
    LockSupport.unpark(thread);
  }

  /** Takes out all requests that wait. */
  synchronized List<Request> drain() {
    List<Request> rest = new ArrayList<>(waiting);
    rest.addAll(scheduler.drain());
    waiting.clear();
    waitingWrites = 0;
    waitingBytes = 0;
    checks.clear();
    return rest;
  }

  /** Waits until no entry is in flight, or the timeout passes. */
  synchronized void awaitEntries(Duration timeout) throws InterruptedException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    while (pipeline.entriesInFlight() > 0 && endNanos - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, endNanos - System.nanoTime());
    }
  }
}
