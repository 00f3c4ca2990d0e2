package io.ratiskv.cli.continuous;

import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Point} as a position in the log: the first entry or the first version that is not before
 * it. The other component is {@link Long#MAX_VALUE}.
 *
 * @param name describes the point in errors
 */
record Limit(long index, long version, String name) {
  static final Limit END = new Limit(Long.MAX_VALUE, Long.MAX_VALUE, "the end of the log");

  /**
   * Locates a point; null stands for the end.
   *
   * @throws PointException if it is a time that the log does not cover, or reaches twice
   */
  static Limit of(BackupDirectory directory, @Nullable Point point, Consumer<String> notes)
      throws IOException {
    if (point == null) {
      return END;
    }
    if (!point.isTime()) {
      String advice = point.unixTimeAdvice();
      String name = point + (advice == null ? "" : " (" + advice + ")");
      return new Limit(Long.MAX_VALUE, point.number(), name);
    }
    point.explain(notes);
    TimeSearch.Result found = TimeSearch.find(directory.logs(), point.number());
    String problem =
        switch (found.outcome()) {
          case FOUND -> null;
          case IN_GAP -> "the log has no entries just before " + point;
          case UNTIMED ->
              "the entries before %s have no time, because their leader's release was older than"
                      .formatted(point)
                  + " 0.8.0: use a version instead";
          case BEYOND_END -> point + " is after the last entry of the log";
        };
    if (problem != null) {
      throw PointException.of(problem, directory, directory.backups(), found.index(), null);
    }
    if (TimeSearch.returnsTo(directory, found.index(), point.number())) {
      throw PointException.ofRepeatedTime(point, directory, found.index());
    }
    return new Limit(found.index(), Long.MAX_VALUE, point.toString());
  }

  /** Returns whether an entry, or a change with a version in it, lies before this limit. */
  boolean isAfter(long otherIndex, long otherVersion) {
    return otherIndex < index && otherVersion < version;
  }

  /** Returns whether a state includes everything before this limit. */
  boolean isReachedBy(long stateIndex, long stateVersion) {
    return !isAfter(stateIndex + 1, stateVersion + 1);
  }
}
