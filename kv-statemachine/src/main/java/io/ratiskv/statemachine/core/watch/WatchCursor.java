package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.watch.ChangeHistory.Change;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The position of one watch in the changes of its range. It is usable after the next {@link
 * WatchedRanges#dispatch}, and confined to that thread.
 */
public final class WatchCursor {
  final RangeHistory.Key key;

  /** The version after which the watch wants to resume. */
  final long wanted;

  /** The version and the history position of the state in which the cursor was opened. */
  final long startVersion;

  final long startPosition;

  /** Runs when changes have arrived, or the cursor has lost its position. */
  Runnable listener;

  /**
   * What the {@link ChangeHistory} had after the wanted version; null if that was incomplete, and
   * once the cursor is placed.
   */
  @Nullable List<Change> earlier;

  /** Null until the cursor is placed, and after it has lost its position. */
  @Nullable RangeHistory range;

  /** The index in {@link #range} of the next change. */
  long next;

  boolean isResumed;

  WatchCursor(
      RangeHistory.Key key,
      long wanted,
      long startVersion,
      long startPosition,
      @Nullable List<Change> earlier,
      Runnable listener) {
    this.key = key;
    this.wanted = wanted;
    this.startVersion = startVersion;
    this.startPosition = startPosition;
    this.earlier = earlier;
    this.listener = listener;
  }

  /**
   * Returns whether the cursor starts after the wanted version. If not, it starts after the state
   * in which it was opened.
   */
  public boolean isResumed() {
    return isResumed;
  }

  /** Returns whether changes were discarded before the cursor had taken them. */
  public boolean isLost() {
    return range == null;
  }

  /** Returns the next change without taking it; null if there is none, or the cursor is lost. */
  public @Nullable Change peek() {
    return range == null ? null : range.changeAt(next);
  }

  /** Moves past the change that {@link #peek} returned. */
  public void advance() {
    next++;
  }
}
