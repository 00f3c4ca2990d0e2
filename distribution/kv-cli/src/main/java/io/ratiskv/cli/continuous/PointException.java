package io.ratiskv.cli.continuous;

import io.ratiskv.cli.continuous.Inventory.Bound;
import io.ratiskv.cli.continuous.Inventory.Range;
import io.ratiskv.statemachine.core.SnapshotSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Thrown if a continuous backup cannot restore a point. Names the nearest restorable points. */
public final class PointException extends IOException {
  private static final long serialVersionUID = 1;

  private PointException(String message) {
    super(message);
  }

  /**
   * Checks the directory, and describes the problem.
   *
   * @param backups the full backups that may be intact
   * @param index the first entry that is unavailable
   * @param reached the state before that entry, if a replay has reached it
   */
  static PointException of(
      String problem,
      BackupDirectory directory,
      List<FullBackup> backups,
      long index,
      @Nullable Bound reached)
      throws IOException {
    Inventory inventory = Inventory.of(directory, backups, directory.logs(), null);
    Bound before = reached;
    Bound after = null;
    for (Range range : inventory.ranges()) {
      if (range.last().index() < index && reached == null) {
        before = range.last();
      } else if (range.first().index() >= index - 1 && !isAt(range.first(), reached)) {
        after = after == null ? range.first() : after;
      }
    }
    List<String> sentences = new ArrayList<>(List.of(problem));
    sentences.addAll(
        inventory.faults(
            before == null ? 0 : before.index(), after == null ? index : after.index()));
    String tear = inventory.tear();
    if (tear != null && index > inventory.lastIndex()) {
      sentences.add(tear);
    }
    List<String> points =
        Stream.of(before, after)
            .filter(bound -> bound != null)
            .map(PointException::pointAfter)
            .toList();
    sentences.add(
        points.isEmpty()
            ? "'kv offline inspect' lists what can be restored"
            : "the nearest restorable "
                + (points.size() == 1 ? "point is " : "points are ")
                + String.join(" and ", points));
    return new PointException(String.join("; ", sentences));
  }

  /**
   * Describes a time that the log reaches more than once.
   *
   * @param index the entry at which it does so first
   */
  static PointException ofRepeatedTime(Point time, BackupDirectory directory, long index)
      throws IOException {
    String since = "";
    for (FullBackup backup : directory.backups()) {
      SnapshotSummary header = backup.index() < index ? backup.header() : null;
      since = header == null ? since : " --since " + (header.version() + 1);
    }
    return new PointException(
        ("a leader's clock went backwards, so the log reaches %s more than once. Give a version"
                + " instead: 'kv history %s%s' shows the version and the time of each change")
            .formatted(time, directory.path(), since));
  }

  PointException withAdvice(String advice) {
    return new PointException(getMessage() + "; " + advice);
  }

  private static String pointAfter(Bound state) {
    String time = state.millis() == 0 ? "" : " (just after " + Point.format(state.millis()) + ")";
    return "version " + (state.version() + 1) + time;
  }

  private static boolean isAt(Bound bound, @Nullable Bound other) {
    return other != null && bound.index() <= other.index();
  }
}
