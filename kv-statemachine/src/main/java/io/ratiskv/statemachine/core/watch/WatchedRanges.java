package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.map.KeyRange;
import io.ratiskv.statemachine.core.watch.ChangeInbox.OldBase;
import io.ratiskv.statemachine.core.watch.RangeHistory.Arrival;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Sorts the changes of a store into the watched ranges, and keeps them until the watches have taken
 * them. A watch loses its position only if it is too far behind in its own range, if it is the
 * slowest of the range that holds the most when the heap limit is reached, or if {@code OldBases}
 * revokes a value that it needs.
 *
 * <p>A watch whose stream breaks is <em>suspended</em>: its range keeps the changes for a while, as
 * long as no open watch needs the memory. The range of a closed watch <em>lingers</em> in the same
 * way, but within a smaller limit and with a lower priority, because few such watches resume.
 *
 * <p>One thread calls all methods but {@link #mayOpen} and {@link #open}. Times are nanoseconds of
 * its monotonic clock.
 */
public final class WatchedRanges {
  /** A version after which no watch can resume. */
  public static final long NO_VERSION = -1;

  /**
   * The limit on a watch's {@linkplain RangeHistory#lag lag}, unless the history is larger. No
   * single log entry reaches it.
   */
  private static final long MAX_LAG_BYTES = 64 << 20;

  /** While all ranges use more heap, sent changes are kept for only {@link #BRIEF_NANOS}. */
  private static final long RELAXED_BYTES = 16 << 20;

  private static final long BRIEF_NANOS = 3_000_000_000L;

  /** The limit on suspended ranges, except those of a size that the heap limit bounds. */
  private static final int MAX_SUSPENDED = 4096;

  private static final long SMALL_RANGE_BYTES = 64 << 10;

  private static final int MAX_LINGERING = 4096;

  /** If a change meets more ranges of closed watches, they become {@link ParkedRanges}. */
  private static final int MAX_CLOSED_PER_CHANGE = 16;

  /** The changes of the history that one {@link #dispatch} searches for new cursors. */
  private static final long MAX_SEARCHED_CHANGES = 2 << 20;

  /** A search of this many changes, all of a default history, never has to wait. */
  private static final int SHORT_SEARCH_CHANGES = 8192;

  private static final Comparator<RangeHistory> LARGEST_FIRST =
      Comparator.comparingLong(RangeHistory::bytes).reversed();

  private final ChangeHistory history;
  private final ChangeInbox inbox;
  private final Map<RangeHistory.Key, RangeHistory> ranges = new HashMap<>();

  /** The ranges that are not parked. */
  private final RangeIndex<RangeHistory> index = new RangeIndex<>();

  private final ParkedRanges parked = new ParkedRanges();
  private final RangeHistory.Usage usage = new RangeHistory.Usage();
  private final List<OldBase> bases = new ArrayList<>();

  /** The lingering ranges with the time of their last close, oldest first. */
  private final Map<RangeHistory, Long> lingering = new LinkedHashMap<>();

  /** The cursors whose listeners are due. */
  private Set<WatchCursor> woken = new LinkedHashSet<>();

  private long version;
  private long position;
  private long dispatchedNanos;

  /** At least the number of suspended ranges; exact after {@link #expire}. */
  private int suspended;

  WatchedRanges(ChangeHistory history, ChangeInbox inbox) {
    this.history = history;
    this.inbox = inbox;
  }

  /**
   * Returns false if a cursor that resumes after a version must wait for a later {@link #dispatch}.
   * Each one copies and searches the history from there, so many of them would exhaust the heap and
   * stall all watches. The rules of {@link #open} apply.
   */
  public boolean mayOpen(KeyRange range, long after) {
    return inbox.earlierChanges() < MAX_SEARCHED_CHANGES
        || !history.covers(after, range)
        || history.countAfter(after) <= SHORT_SEARCH_CHANGES;
  }

  /**
   * Opens a cursor. Any thread may call this, but the state must not change meanwhile.
   *
   * @param after the version after which to resume, or {@link #NO_VERSION}
   * @param maxWaitingBytes the heap that changes may use until {@link #dispatch} takes them. Beyond
   *     it, all cursors lose their position
   * @param listener runs on the dispatching thread when there are new changes, and when the cursor
   *     has lost its position
   */
  public WatchCursor open(
      KeyRange range, boolean withPrevious, long after, long maxWaitingBytes, Runnable listener) {
    WatchCursor cursor =
        new WatchCursor(
            new RangeHistory.Key(range, withPrevious),
            after,
            history.version(),
            history.end(),
            history.changesAfter(after, range),
            listener);
    inbox.add(cursor, maxWaitingBytes);
    return cursor;
  }

  /**
   * Places the new cursors, sorts the new changes into the ranges, and runs the listeners.
   *
   * @param maxBytes supplies the heap that the changes of all ranges may use, once the new changes
   *     are applied
   * @return the number of new changes
   */
  public int dispatch(long now, LongSupplier maxBytes) {
    ChangeInbox.Delivery news = inbox.take();
    bases.addAll(news.bases);
    version = news.version;
    position = news.end;
    dispatchedNanos = now;
    if (news.hasGap) {
      loseAll();
      woken.addAll(news.cursors);
    } else {
      sort(news, now, maxBytes.getAsLong());
    }
    discardRevoked();
    runListeners();
    return news.changes.size();
  }

  private void sort(ChangeInbox.Delivery news, long now, long maxBytes) {
    Set<RangeHistory> changed = new LinkedHashSet<>();
    int next = 0;
    for (WatchCursor cursor : news.cursors) {
      while (next < news.changes.size()
          && news.changes.get(next).position() < cursor.startPosition) {
        add(new Arrival(news.changes.get(next++), now), changed, maxBytes);
      }
      place(cursor, now);
      shrinkTo(maxBytes);
    }
    while (next < news.changes.size()) {
      add(new Arrival(news.changes.get(next++), now), changed, maxBytes);
    }
    if (!news.bases.isEmpty()) {
      // Only a change that is in a range keeps its base.
      deliverParked(maxBytes);
    }
    for (RangeHistory range : changed) {
      if (range.lag(range.slowest()) > maxLag()) {
        lose(range, cursor -> range.lag(cursor.next) > maxLag());
      }
      trim(range);
      woken.addAll(range.cursors);
    }
    if (changed.stream().anyMatch(lingering::containsKey)) {
      shrinkLingeringTo(lingeringLimit(maxBytes));
    }
  }

  private static long lingeringLimit(long maxBytes) {
    return Math.clamp(maxBytes / 3, RELAXED_BYTES, MAX_LAG_BYTES);
  }

  private void trim(RangeHistory range) {
    range.trim(range.isSuspended || lingering.containsKey(range) ? maxLag() : 0);
  }

  /** Cuts the largest lingering ranges to their latest changes, or gives them up. */
  private void shrinkLingeringTo(long maxBytes) {
    if (usage.bytes <= maxBytes) {
      return;
    }
    long bytes = lingering.keySet().stream().mapToLong(RangeHistory::bytes).sum();
    if (bytes <= maxBytes) {
      return;
    }
    long target = maxBytes - maxBytes / 16;
    PriorityQueue<RangeHistory> largest = new PriorityQueue<>(LARGEST_FIRST);
    largest.addAll(lingering.keySet());
    while (bytes > target) {
      RangeHistory range = largest.remove();
      bytes -= range.bytes();
      range.trim(range.isSuspended ? maxLag() : 0);
      if (bytes + range.bytes() > target) {
        stopLingering(range);
      }
    }
  }

  private void stopLingering(RangeHistory range) {
    lingering.remove(range);
    removeIfUnused(range);
  }

  private long maxLag() {
    return Math.max(MAX_LAG_BYTES, history.maxBytes());
  }

  private void add(Arrival arrival, Set<RangeHistory> changed, long maxBytes) {
    parked.add(arrival, usage.bytes);
    List<RangeHistory> candidates = index.candidates(arrival.change.key());
    int closed = 0;
    for (RangeHistory range : candidates) {
      if (range.key.range().contains(arrival.change.key())) {
        range.add(arrival);
        changed.add(range);
      }
      closed += range.isClosed() ? 1 : 0;
    }
    if (closed > MAX_CLOSED_PER_CHANGE) {
      candidates.stream().filter(RangeHistory::isClosed).forEach(this::park);
    }
    if (parked.isFull()) {
      deliverParked(maxBytes);
    }
    shrinkTo(maxBytes);
  }

  private void park(RangeHistory range) {
    index.remove(range.key.range(), range);
    parked.park(range);
  }

  private void deliverParked(long maxBytes) {
    long limit = lingeringLimit(maxBytes);
    if (parked.deliver(limit, maxBytes - usage.bytes, this::stopLingering)) {
      shrinkLingeringTo(limit);
    }
    shrinkTo(maxBytes);
  }

  /** Places a cursor. The ranges must have exactly the changes up to its start. */
  private void place(WatchCursor cursor, long now) {
    RangeHistory range = ranges.get(cursor.key);
    if (range == null) {
      range = new RangeHistory(cursor.key, cursor.startVersion, usage);
      ranges.put(cursor.key, range);
      index.add(cursor.key.range(), range);
    } else if (parked.unpark(range)) {
      index.add(cursor.key.range(), range);
    }
    if (cursor.wanted < range.since() && cursor.earlier != null) {
      range.extend(cursor.wanted, cursor.earlier, now);
    }
    cursor.earlier = null;
    cursor.isResumed = cursor.wanted >= range.since() && cursor.wanted <= cursor.startVersion;
    cursor.next = cursor.isResumed ? range.after(cursor.wanted) : range.end();
    cursor.range = range;
    range.cursors.add(cursor);
  }

  /**
   * Enforces the heap limit: discards sent changes first, then lingering and suspended ranges, and
   * then the largest backlogs. An operation that is half sorted stays whole, because no cursor has
   * passed any of it, and a range without cursors is removed altogether.
   */
  private void shrinkTo(long maxBytes) {
    if (usage.bytes <= maxBytes) {
      return;
    }
    ranges.values().forEach(this::trim);
    // Leave a margin, so that the next change does not repeat this work.
    long target = maxBytes - maxBytes / 16;
    PriorityQueue<RangeHistory> spare =
        new PriorityQueue<>(
            Comparator.comparing((RangeHistory range) -> range.isSuspended)
                .thenComparing(lingering::containsKey)
                .thenComparing(LARGEST_FIRST));
    spare.addAll(ranges.values());
    while (usage.bytes > target && !spare.isEmpty()) {
      discardSent(spare.remove());
    }
    PriorityQueue<RangeHistory> largest = new PriorityQueue<>(LARGEST_FIRST);
    largest.addAll(ranges.values());
    while (usage.bytes > target && !largest.isEmpty()) {
      RangeHistory range = largest.remove();
      long slowest = range.slowest();
      if (slowest < range.end()) {
        lose(range, cursor -> cursor.next == slowest);
        discardSent(range);
        largest.add(range);
      }
    }
  }

  private void discardSent(RangeHistory range) {
    range.isSuspended = false;
    range.discardBefore(range.slowest());
    stopLingering(range);
  }

  /** Discards the changes that can no longer be read, so that no watch retries them in vain. */
  private void discardRevoked() {
    for (OldBase each : List.copyOf(bases)) {
      if (each.base().isRevoked()) {
        bases.remove(each);
        for (RangeHistory range : List.copyOf(ranges.values())) {
          long readable = range.firstWithout(each);
          lose(range, cursor -> cursor.next < readable);
          range.discardBefore(readable);
        }
      }
    }
  }

  private void lose(RangeHistory range, Predicate<WatchCursor> which) {
    for (WatchCursor cursor : range.cursors.stream().filter(which).toList()) {
      remove(range, cursor);
      woken.add(cursor);
    }
  }

  private void remove(RangeHistory range, WatchCursor cursor) {
    cursor.range = null;
    range.cursors.remove(cursor);
    removeIfUnused(range);
  }

  private void removeIfUnused(RangeHistory range) {
    if (range.isClosed() && !lingering.containsKey(range) && ranges.remove(range.key, range)) {
      range.discardBefore(range.end());
      index.remove(range.key.range(), range);
      parked.remove(range);
    }
  }

  private void loseAll() {
    for (RangeHistory range : List.copyOf(ranges.values())) {
      lose(range, cursor -> true);
      discardSent(range);
    }
  }

  private void runListeners() {
    Set<WatchCursor> due = woken;
    woken = new LinkedHashSet<>();
    due.forEach(cursor -> cursor.listener.run());
  }

  /**
   * Lets the range of a cursor that is about to be closed linger, until {@link #expire} passes
   * {@code now}.
   */
  public void linger(WatchCursor cursor, long now) {
    RangeHistory range = cursor.range;
    if (range != null) {
      lingering.remove(range);
      lingering.put(range, now);
      if (lingering.size() > MAX_LINGERING) {
        stopLingering(lingering.keySet().iterator().next());
      }
    }
  }

  /**
   * Closes a placed cursor that stands in for a watch that has yet to start. Its range is
   * suspended, but only until one of its watches is closed.
   */
  public void expect(WatchCursor cursor, long now) {
    RangeHistory range = cursor.range;
    if (range != null) {
      boolean isOnlyReason = range.isExpected || !range.isSuspended;
      linger(cursor, now);
      close(cursor, now, true);
      range.isExpected = isOnlyReason;
    }
  }

  /**
   * Closes a placed cursor. Its listener does not run again.
   *
   * @param isSuspended whether the range keeps its changes for the client's return, until {@link
   *     #expire} passes {@code now}
   */
  public void close(WatchCursor cursor, long now, boolean isSuspended) {
    cursor.listener = () -> {};
    RangeHistory range = cursor.range;
    if (range != null) {
      if (range.isExpected && range.isSuspended) {
        range.isSuspended = false;
        suspended--;
      }
      range.isExpected = false;
      if (isSuspended && (suspended < MAX_SUSPENDED || range.bytes() > SMALL_RANGE_BYTES)) {
        suspended += range.isSuspended ? 0 : 1;
        range.isSuspended = true;
        range.suspendedNanos = now;
      }
      remove(range, cursor);
    }
  }

  /**
   * Frees what the open watches no longer need, and what was kept for ended watches since before a
   * time. It must be called every second or two.
   */
  public void expire(long before) {
    long sentBefore = usage.bytes > RELAXED_BYTES ? dispatchedNanos - BRIEF_NANOS : before;
    suspended = 0;
    lingering.values().removeIf(closedNanos -> closedNanos - before < 0);
    for (RangeHistory range : List.copyOf(ranges.values())) {
      range.isSuspended &= range.suspendedNanos - before >= 0;
      trim(range);
      if (range.isSuspended) {
        suspended++;
      } else if (range.slowest() == range.end()) {
        // With a backlog, even old changes may have been sent only just now.
        range.trimOlderThan(lingering.containsKey(range) ? before : sentBefore);
      }
      removeIfUnused(range);
    }
    release();
  }

  /** Makes all placed cursors lose their position without running a listener, and frees all. */
  public void clear() {
    loseAll();
    woken.clear();
    release();
  }

  private void release() {
    if (ranges.isEmpty()) {
      bases.addAll(inbox.closeIfUnused());
    }
    for (OldBase each : List.copyOf(bases)) {
      if (ranges.values().stream().noneMatch(range -> range.needs(each))) {
        bases.remove(each);
        each.base().release();
      }
    }
  }

  /** Returns whether {@link #dispatch} needs to run when the store changes. */
  public boolean isActive() {
    return inbox.isOpen();
  }

  /** Returns the version up to which the changes are dispatched. */
  public long version() {
    return version;
  }

  /** Returns the position in the {@link ChangeHistory} of the first change not yet dispatched. */
  public long position() {
    return position;
  }

  /** Returns the estimated heap usage of the changes of all ranges, in bytes. */
  long bytes() {
    return usage.bytes;
  }
}
