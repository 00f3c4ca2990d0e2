package io.ratiskv.cli.backup;

import io.ratiskv.cli.console.Count;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.console.Shell;
import io.ratiskv.cli.continuous.BackupDirectory;
import io.ratiskv.cli.continuous.Inventory;
import io.ratiskv.cli.continuous.Point;
import io.ratiskv.cli.continuous.Rehearsal;
import io.ratiskv.cli.continuous.ReplayState;
import io.ratiskv.server.monitor.Json;
import io.ratiskv.statemachine.runtime.LongSteps;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What {@code kv offline inspect} and {@code verify} do with a continuous backup. */
final class ContinuousReport {
  private ContinuousReport() {}

  /**
   * Checks all files, and prints the restorable ranges. A gap or a torn last record fails only an
   * examination with a rehearsal.
   *
   * @param rehearsal where to replay each range; null for no replay
   */
  static ExitCode examine(
      Path path, ReplayState.@Nullable Storage rehearsal, boolean json, Shell shell)
      throws IOException {
    LongSteps steps = new LongSteps(shell::note);
    BackupDirectory directory = BackupDirectory.list(path);
    Inventory inventory = Inventory.of(directory, steps);
    List<String> faults = new ArrayList<>(inventory.faults());
    if (inventory.ranges().isEmpty()) {
      faults.add(path + " has no intact full backup, so nothing can be restored");
    }
    int gaps = inventory.gaps().size();
    String tear = inventory.tear();
    List<String> flaws = new ArrayList<>();
    if (gaps > 0) {
      flaws.add(Count.of(gaps, "gap"));
    }
    if (tear != null) {
      flaws.add("a torn last record");
    }
    String verdict =
        "a continuous backup" + (flaws.isEmpty() ? "" : " with " + String.join(" and ", flaws));
    if (rehearsal != null && faults.isEmpty()) {
      int compared = 0;
      for (Inventory.Range range : inventory.ranges()) {
        compared += Rehearsal.run(directory, range, rehearsal, steps);
      }
      verdict =
          (flaws.isEmpty() ? "whole, " + verdict : verdict + ",")
              + " whose log reproduced "
              + Count.of(compared, "full backup");
    }
    shell.say(json ? json(path, inventory, faults).toString() : words(path, verdict, inventory));
    faults.forEach(fault -> shell.note("error: " + fault));
    List<String> losses = losses(inventory);
    losses.forEach(loss -> shell.note((rehearsal == null ? "warning: " : "error: ") + loss));
    boolean hasPassed = faults.isEmpty() && (rehearsal == null || losses.isEmpty());
    return hasPassed ? ExitCode.DONE : ExitCode.DATA_UNUSABLE;
  }

  private static List<String> losses(Inventory inventory) {
    List<String> losses = new ArrayList<>();
    for (Inventory.Gap gap : inventory.gaps()) {
      losses.add(
          "the log has a gap after %s, whose points cannot be restored. %s"
              .formatted(
                  gap.after(),
                  gap.before() == null
                      ? "Run the backup, so that it takes a full backup"
                      : "Those from "
                          + gap.before()
                          + " on can; the gap stays until it is pruned"));
    }
    String tear = inventory.tear();
    List<Inventory.Range> ranges = inventory.ranges();
    if (tear != null && !ranges.isEmpty()) {
      losses.add(Inventory.describeTear(tear, ranges.getLast().last()));
    }
    return losses;
  }

  private static String words(Path path, String verdict, Inventory inventory) {
    List<String> lines = new ArrayList<>();
    lines.add(path + ": " + verdict);
    lines.add("  epoch       " + Long.toUnsignedString(inventory.epoch()));
    for (Inventory.Range range : inventory.ranges()) {
      lines.add("  restorable  " + range.first() + " to " + range.last());
    }
    for (Inventory.Gap gap : inventory.gaps()) {
      String end = gap.before() == null ? "and no full backup follows" : "before " + gap.before();
      lines.add("  gap         after " + gap.after() + ", " + end);
    }
    return String.join("\n", lines);
  }

  private static Json json(Path path, Inventory inventory, List<String> faults) {
    List<Json> ranges =
        inventory.ranges().stream()
            .map(range ->
                new Json().put("first", json(range.first())).put("last", json(range.last())))
            .toList();
    return new Json()
        .put("path", path.toString())
        .put("epoch", inventory.epoch())
        .put("ranges", ranges)
        .put("faults", faults.stream().map(fault -> new Json().put("fault", fault)).toList())
        .put("gaps", inventory.gaps().stream().map(ContinuousReport::json).toList());
  }

  private static Json json(Inventory.Gap gap) {
    Json object = new Json().put("after", json(gap.after()));
    return gap.before() == null ? object : object.put("before", json(gap.before()));
  }

  private static Json json(Inventory.Bound bound) {
    Json object = new Json().put("index", bound.index()).put("version", bound.version());
    return bound.millis() == 0 ? object : object.put("time", Point.format(bound.millis()));
  }
}
