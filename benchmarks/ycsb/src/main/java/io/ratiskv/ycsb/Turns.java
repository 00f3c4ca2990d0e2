package io.ratiskv.ycsb;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Option;

/** Runs loads in turns of one second, so that a machine's changing speed affects all alike. */
final class Turns {
  private static final long TURN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A load and its calls per second in each round. */
  private record Cell(Load load, List<Double> rates) {}

  private record Line(String name, List<Cell> cells) {}

  private final List<Line> lines = new ArrayList<>();

  @Option(names = "--warm-up", description = "The rounds that do not count.")
  private int warmUp = 9;

  @Option(names = "--rounds", description = "The measured rounds.")
  private int rounds = 9;

  /** Adds a line to the table. Its first load is the one that the others are compared with. */
  void add(String name, List<Load> loads) {
    lines.add(
        new Line(name, loads.stream().map(load -> new Cell(load, new ArrayList<>())).toList()));
  }

  /** Runs all rounds, and reports the progress on standard error. */
  void run() throws ExecutionException, InterruptedException {
    run(() -> {});
  }

  /** Like {@link #run()}, and runs a task between the warm-up and the measurement. */
  void run(Runnable afterWarmUp) throws ExecutionException, InterruptedException {
    checkAtLeast("--warm-up", warmUp, 0);
    checkAtLeast("--rounds", rounds, 1);
    for (int round = 0; round < warmUp; round++) {
      System.err.printf("warm-up round %d of %d%n", round + 1, warmUp);
      for (Line line : lines) {
        for (Cell cell : line.cells()) {
          var _ = rate(cell.load());
        }
      }
    }
    afterWarmUp.run();
    // One line at a time, so that none keeps paying for the garbage and the snapshots of another.
    for (Line line : lines) {
      System.err.println("measuring " + line.name());
      for (int round = 0; round < rounds; round++) {
        for (Cell cell : line.cells()) {
          cell.rates().add(rate(cell.load()));
        }
      }
    }
  }

  private static double rate(Load load) throws ExecutionException, InterruptedException {
    long start = System.nanoTime();
    long calls = load.run(() -> System.nanoTime() - start < TURN_NANOS);
    return calls * 1e9 / (double) (System.nanoTime() - start);
  }

  static void checkAtLeast(String option, int value, int minimum) {
    if (value < minimum) {
      throw new IllegalArgumentException(
          "%s is %d, but must be at least %d".formatted(option, value, minimum));
    }
  }

  /** Prints a Markdown table of the mean rates and their ratios, with the range of the rounds. */
  void print(String title, List<String> loads) {
    List<String> head = new ArrayList<>(List.of(title, loads.get(0)));
    loads.stream().skip(1).forEach(name -> head.addAll(List.of(name, "Ratio (range)")));
    System.out.printf("| %s |%n|%s%n", String.join(" | ", head), "---|".repeat(head.size()));
    for (Line line : lines) {
      List<Double> base = line.cells().get(0).rates();
      System.out.printf(Locale.ROOT, "| %s | %,.0f |", line.name(), mean(base));
      for (Cell cell : line.cells().subList(1, line.cells().size())) {
        var ratios =
            IntStream.range(0, rounds)
                .mapToDouble(round -> cell.rates().get(round) / base.get(round))
                .summaryStatistics();
        System.out.printf(
            Locale.ROOT,
            " %,.0f | %.2f (%.2f to %.2f) |",
            mean(cell.rates()),
            mean(cell.rates()) / mean(base),
            ratios.getMin(),
            ratios.getMax());
      }
      System.out.println();
    }
  }

  private static double mean(List<Double> rates) {
    return rates.stream().mapToDouble(Double::doubleValue).average().orElseThrow();
  }
}
