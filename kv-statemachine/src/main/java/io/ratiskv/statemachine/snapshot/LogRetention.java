package io.ratiskv.statemachine.snapshot;

import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Delays log compaction for followers that receive a snapshot. Under sustained writes the leader
 * would otherwise purge the entries after that snapshot before the follower has installed it, and
 * would send one snapshot after another.
 *
 * <p>Thread-safe.
 */
public final class LogRetention {
  /**
   * How many compactions one snapshot transfer may delay. This bounds the additional disk usage.
   */
  static final int MAX_DELAYED_COMPACTIONS = 4;

  private final Map<String, Hold> holds = new HashMap<>();

  private final BackupHold backup = new BackupHold(System::nanoTime);

  private static final class Hold {
    private final LongSupplier neededIndex;
    private final BooleanSupplier isResponsive;
    private int delayed;

    Hold(LongSupplier neededIndex, BooleanSupplier isResponsive) {
      this.neededIndex = neededIndex;
      this.isResponsive = isResponsive;
    }
  }

  /**
   * Retains the log for a follower until it has caught up, replacing an earlier hold for it.
   *
   * @param neededIndex returns the first log index that the follower still needs, or {@link
   *     Long#MAX_VALUE} if it needs none from this server; must not block
   * @param isResponsive returns whether the follower has responded recently; must not block
   */
  public synchronized void hold(
      String follower, LongSupplier neededIndex, BooleanSupplier isResponsive) {
    holds.put(follower, new Hold(neededIndex, isResponsive));
  }

  /** Returns the hold of a continuous backup, which the other methods do not include. */
  public BackupHold backup() {
    return backup;
  }

  /** Like {@link #neededIndex}, without the followers that have stopped responding. */
  public synchronized long neededByResponsive() {
    return holds.values().stream()
        .filter(hold -> hold.isResponsive.getAsBoolean())
        .mapToLong(hold -> hold.neededIndex.getAsLong())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Returns the first index that a follower needs after its snapshot; {@link Long#MAX_VALUE} if
   * none does. Unlike {@link #limit}, this leaves it to the caller to bound the log.
   */
  public synchronized long neededIndex() {
    holds.values().removeIf(hold -> hold.neededIndex.getAsLong() == Long.MAX_VALUE);
    return holds.values().stream()
        .mapToLong(hold -> hold.neededIndex.getAsLong())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /**
   * Returns whether one of these followers needs over half of the entries that can be retained for
   * it after its snapshot, but can still catch up.
   */
  public synchronized boolean isHalfUsed(Set<String> followers, long lastIndex, long maxEntries) {
    return followers.stream()
        .map(holds::get)
        .filter(Objects::nonNull)
        .mapToLong(hold -> lastIndex - hold.neededIndex.getAsLong())
        .anyMatch(entries -> entries > maxEntries / 2 && entries <= maxEntries);
  }

  /** Returns the index up to which the log may be purged, given what the snapshots allow. */
  synchronized long limit(long purgeable) {
    long limit = purgeable;
    for (Iterator<Hold> each = holds.values().iterator(); each.hasNext(); ) {
      Hold hold = each.next();
      long needed = hold.neededIndex.getAsLong();
      if (needed == Long.MAX_VALUE || ++hold.delayed > MAX_DELAYED_COMPACTIONS) {
        each.remove();
      } else {
        limit = Math.min(limit, needed - 1);
      }
    }
    return limit;
  }
}
