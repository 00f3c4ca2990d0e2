package kvbench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/** Turns a results file into Markdown: the median, minimum and maximum over the rounds. */
final class Report {

  private final Map<String, List<Map<String, String>>> byType = new LinkedHashMap<>();
  private final Set<String> targets = new LinkedHashSet<>();

  private final String base;

  private Report(Path in, String base) throws IOException {
    for (String line : Files.readAllLines(in)) {
      Map<String, String> row = Json.parse(line);
      if (row.containsKey("type")) {
        byType.computeIfAbsent(row.get("type"), t -> new ArrayList<>()).add(row);
        targets.add(row.get("target"));
      }
    }
    this.base = base != null ? base : targets.isEmpty() ? "" : targets.iterator().next();
  }

  /**
   * Prints the report; ratios are to {@code base}, or to the first target in the file when it is
   * null.
   */
  static void print(Path in, String base) throws IOException {
    Report r = new Report(in, base);
    r.settings();
    r.cells();
    r.single(
        "disk",
        "The disk at the start of each run: 4 KiB append + fdatasync (us)",
        List.of("sync50us", "sync99us"));
    r.single(
        "memory",
        "Footprint, all servers together (MiB)",
        List.of("keys", "loadsecs", "rssempty", "rss", "pss", "rssgc", "disk"));
    r.single(
        "recovery",
        "Crash restart of all servers (s; found: 1 when the value was read)",
        List.of("keys", "listening", "secs", "found"));
    r.single(
        "failover",
        "kill -9 of the leader under load (ms to the first write begun after it)",
        List.of("millis", "failedprobes"));
  }

  private void settings() {
    Map<String, Set<String>> rounds = new LinkedHashMap<>();
    Map<String, String> settings = new LinkedHashMap<>();
    for (Map<String, String> row : byType.getOrDefault("cell", List.of())) {
      rounds.computeIfAbsent(row.get("target"), t -> new LinkedHashSet<>()).add(row.get("round"));
      settings.put(row.get("target"), row.get("settings"));
    }
    rounds.forEach(
        (t, n) -> System.out.println("- " + t + ", rounds: " + n.size() + ". " + settings.get(t)));
  }

  private void cells() {
    Map<String, Map<String, List<Map<String, String>>>> grid = new LinkedHashMap<>();
    for (Map<String, String> row : byType.getOrDefault("cell", List.of())) {
      String cell =
          row.get("mix")
              + " C="
              + row.get("c")
              + (n(row, "clients") > 3 ? " clients=" + row.get("clients") : "")
              + (row.get("value").equals("128") ? "" : " " + row.get("value") + " B")
              + (row.get("dist").equals("uniform") ? "" : " " + row.get("dist"));
      grid.computeIfAbsent(cell, k -> new LinkedHashMap<>())
          .computeIfAbsent(row.get("target"), k -> new ArrayList<>())
          .add(row);
    }
    if (grid.isEmpty()) {
      return;
    }
    table(
        "Throughput, ops/s: median (min-max)",
        grid,
        rows -> spread(rows, r -> n(r, "rate"), "%.0f"));
    table("Throughput as a ratio to " + base, grid, null);
    table(
        "Latency, us: p50 / p99 / p99.9 (medians)",
        grid,
        rows ->
            median(rows, r -> n(r, "p50us"), "%.0f")
                + " / "
                + median(rows, r -> n(r, "p99us"), "%.0f")
                + " / "
                + median(rows, r -> n(r, "p999us"), "%.0f"));
    table(
        "Ops per CPU-second: of the servers / of servers and client",
        grid,
        rows ->
            median(rows, r -> n(r, "ops") / Math.max(0.01, n(r, "srvcpu")), "%.0f")
                + " / "
                + median(
                    rows,
                    r -> n(r, "ops") / Math.max(0.01, n(r, "srvcpu") + n(r, "clicpu")),
                    "%.0f"));
    table(
        "CPU used, cores: servers + client",
        grid,
        rows ->
            median(rows, r -> n(r, "srvcpu") / n(r, "secs"), "%.2f")
                + " + "
                + median(rows, r -> n(r, "clicpu") / n(r, "secs"), "%.2f"));
    table(
        "Server RSS, MiB; errors and unanswered over all rounds",
        grid,
        rows ->
            median(rows, r -> n(r, "rss"), "%.0f")
                + "; "
                + total(rows, "errors")
                + ", "
                + total(rows, "stuck"));
  }

  private interface Cell {
    String of(List<Map<String, String>> rows);
  }

  private void table(
      String title, Map<String, Map<String, List<Map<String, String>>>> grid, Cell cell) {
    System.out.println("\n### " + title + "\n");
    System.out.println("| cell | " + String.join(" | ", targets) + " |");
    System.out.println("|---|" + "---|".repeat(targets.size()));
    grid.forEach(
        (name, byTarget) -> {
          StringBuilder line = new StringBuilder("| " + name + " |");
          double base = value(byTarget.get(this.base));
          for (String t : targets) {
            List<Map<String, String>> rows = byTarget.get(t);
            String text =
                rows == null
                    ? "-"
                    : cell != null
                        ? cell.of(rows)
                        : base > 0 ? String.format(Locale.ROOT, "%.2f", value(rows) / base) : "-";
            line.append(' ').append(text).append(" |");
          }
          System.out.println(line);
        });
  }

  private static double value(List<Map<String, String>> rows) {
    return rows == null ? 0 : middle(rows.stream().mapToDouble(r -> n(r, "rate")).boxed().toList());
  }

  private void single(String type, String title, List<String> fields) {
    List<Map<String, String>> all = byType.get(type);
    if (all == null) {
      return;
    }
    System.out.println("\n### " + title + "\n");
    System.out.println("| target | runs | " + String.join(" | ", fields) + " |");
    System.out.println("|---|---|" + "---|".repeat(fields.size()));
    for (String t : targets) {
      List<Map<String, String>> rows = all.stream().filter(r -> r.get("target").equals(t)).toList();
      if (rows.isEmpty()) {
        continue;
      }
      StringBuilder line = new StringBuilder("| " + t + " | " + rows.size() + " |");
      for (String f : fields) {
        String format = f.equals("listening") || f.equals("secs") ? "%.2f" : "%.0f";
        line.append(' ').append(spread(rows, r -> n(r, f), format)).append(" |");
      }
      System.out.println(line);
    }
  }

  private static String spread(
      List<Map<String, String>> rows, ToDoubleFunction<Map<String, String>> f, String format) {
    List<Double> all = rows.stream().map(f::applyAsDouble).toList();
    String low = String.format(Locale.ROOT, format, Collections.min(all));
    String high = String.format(Locale.ROOT, format, Collections.max(all));
    String mid = String.format(Locale.ROOT, format, middle(all));
    return low.equals(high) ? mid : mid + " (" + low + "-" + high + ")";
  }

  private static String median(
      List<Map<String, String>> rows, ToDoubleFunction<Map<String, String>> f, String format) {
    return String.format(Locale.ROOT, format, middle(rows.stream().map(f::applyAsDouble).toList()));
  }

  private static String total(List<Map<String, String>> rows, String field) {
    return String.format(Locale.ROOT, "%.0f", rows.stream().mapToDouble(r -> n(r, field)).sum());
  }

  private static double middle(List<Double> values) {
    List<Double> sorted = values.stream().sorted().toList();
    int n = sorted.size();
    return (sorted.get((n - 1) / 2) + sorted.get(n / 2)) / 2;
  }

  private static double n(Map<String, String> row, String field) {
    double value = Double.parseDouble(row.getOrDefault(field, "0"));
    return value < 0 ? Double.POSITIVE_INFINITY : value; // -1 means no recovery in time.
  }
}
