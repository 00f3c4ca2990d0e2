package io.ratiskv.tpcc;

import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** The transactions that have ended since the last report, by type. Thread-safe. */
final class Results {
  private final Map<String, Tally> byType = new TreeMap<>();
  private long start = System.nanoTime();

  private static final class Tally {
    final LongSummaryStatistics attempts = new LongSummaryStatistics();
    final LongSummaryStatistics nanos = new LongSummaryStatistics();
    long timeouts;
    long late;
  }

  /** The time at which the terminals were told to stop; empty until then. */
  private OptionalLong stop = OptionalLong.empty();

  synchronized void add(String type, int attempts, long nanos, boolean timedOut) {
    for (String row : List.of(type, "Total")) {
      Tally tally = byType.computeIfAbsent(row, key -> new Tally());
      tally.attempts.accept(attempts);
      tally.nanos.accept(nanos);
      if (timedOut) {
        tally.timeouts++;
      } else if (isStopped()) {
        tally.late++;
      }
    }
  }

  /** Ends the measurement. Transactions in flight still count, except towards the rate. */
  synchronized void stop() {
    stop = OptionalLong.of(System.nanoTime());
  }

  synchronized boolean isStopped() {
    return stop.isPresent();
  }

  synchronized void printAndReset(String title) {
    double seconds = (stop.orElseGet(System::nanoTime) - start) / 1e9;
    System.out.printf(
        "%n%-13s   count  per second  attempts  most  mean ms  max ms  timeouts%n", title);
    byType.forEach((type, tally) ->
        System.out.printf(
            Locale.ROOT,
            "%-13s %7d %11.1f %9.2f %5d %8.0f %7.0f %9d%n",
            type,
            tally.nanos.getCount(),
            (tally.nanos.getCount() - tally.timeouts - tally.late) / seconds,
            tally.attempts.getAverage(),
            tally.attempts.getMax(),
            tally.nanos.getAverage() / 1e6,
            tally.nanos.getMax() / 1e6,
            tally.timeouts));
    byType.clear();
    start = System.nanoTime();
  }
}
