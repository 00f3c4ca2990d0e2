package io.ratiskv.statemachine.core.watch;

import io.ratiskv.statemachine.core.map.KeyRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives the tests of other packages access to the contents of a {@link ChangeHistory}. */
public final class Histories {
  private Histories() {}

  /** Returns all changes after a version; null if the history has evicted some. */
  public static @Nullable List<ChangeHistory.Change> changesAfter(
      ChangeHistory history, long version) {
    return history.changesAfter(version, KeyRange.ALL);
  }

  public static long version(ChangeHistory history) {
    return history.version();
  }
}
