package io.ratiskv.cli.dev;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.dev.Workload.Kind;
import io.ratiskv.server.monitor.Json;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * Records and reports the results of benchmark calls. Latencies cover the calls that were due in
 * the measurement window, even if they complete later, so that a call that hangs at the end counts.
 * Throughput covers the calls that completed in the window, whenever they were due. Thread-safe.
 */
final class Measurement {
  private static final String TITLES =
      "CALL             DONE    A SECOND     P50 ms     P90 ms     P99 ms   P99.9 ms     MAX ms";
  private static final String ALL = "all";

  private static final long LONGEST = TimeUnit.HOURS.toNanos(1);
  private static final int DIGITS = 3;

  /**
   * Statistics of successful calls.
   *
   * @param done the number of calls that completed in the measurement window
   * @param latencies in nanoseconds, of the calls that were due in the window
   */
  record Calls(LongAdder done, Histogram latencies) {
    Calls() {
      this(new LongAdder(), new ConcurrentHistogram(LONGEST, DIGITS));
    }
  }

  /** The measurement window, as {@link System#nanoTime} values. */
  final long from;

  final long until;

  /**
   * The delay between each call's due time and its start, in nanoseconds. Empty for a closed loop.
   */
  final Histogram lateness = new ConcurrentHistogram(LONGEST, DIGITS);

  /** The number of successful calls, including those outside the measurement window. */
  final LongAdder succeeded = new LongAdder();

  /** The number of failed calls, including those outside the measurement window. */
  final LongAdder failed = new LongAdder();

  /** The number of calls in flight. */
  final AtomicLong outstanding = new AtomicLong();

  /** Failure counts by exception name, for calls that were due in the measurement window. */
  final Map<String, LongAdder> failures = new ConcurrentSkipListMap<>();

  /**
   * The number of fixed-rate calls that were due but never sent, because too many were in flight.
   * If it is positive, the latencies are understated.
   */
  volatile long neverMade;

  /** The CPU time in the measurement window, of this process and of the servers that it started. */
  double clientSeconds;

  double serverSeconds;

  private final Map<Kind, Calls> calls = new ConcurrentSkipListMap<>();

  /** Creates a measurement for the window from {@code from} (inclusive) to {@code until}. */
  Measurement(long from, long until) {
    this.from = from;
    this.until = until;
  }

  /** Records how long after its due time a call starts. */
  void late(long due, long now) {
    record(lateness, due, now);
  }

  /** Records the result of a call. */
  void end(Kind kind, long due, long now, @Nullable Throwable failure) {
    outstanding.decrementAndGet();
    if (failure == null) {
      succeeded.increment();
      Calls same = calls.computeIfAbsent(kind, any -> new Calls());
      record(same.latencies(), due, now);
      if (isMeasured(now)) {
        same.done().increment();
      }
    } else {
      failed.increment();
      if (isMeasured(due)) {
        failures.computeIfAbsent(name(failure), any -> new LongAdder()).increment();
      }
    }
  }

  private void record(Histogram times, long due, long now) {
    if (isMeasured(due)) {
      times.recordValue(Math.clamp(now - due, 0, LONGEST));
    }
  }

  private boolean isMeasured(long time) {
    return time - from >= 0 && time - until < 0;
  }

  /** Returns the exception's class name without the suffix "Exception". */
  private static String name(Throwable failure) {
    Throwable cause = failure.getCause();
    return (failure instanceof CompletionException && cause != null ? cause : failure)
        .getClass()
        .getSimpleName()
        .replaceFirst("Exception$", "");
  }

  /** Returns the statistics of each kind of call that occurred, then the total as {@link #ALL}. */
  Map<String, Calls> calls() {
    Map<String, Calls> named = new LinkedHashMap<>();
    Calls all = new Calls();
    calls.forEach((kind, same) -> {
      if (same.latencies().getTotalCount() > 0) {
        named.put(kind.toString(), same);
      }
      all.done().add(same.done().sum());
      all.latencies().add(same.latencies());
    });
    named.put(ALL, all);
    return named;
  }

  private double seconds() {
    return (until - from) / 1e9;
  }

  /** Returns whether no call that was due in the measurement window has succeeded. */
  boolean isEmpty() {
    return calls().size() == 1;
  }

  /**
   * Formats the result as text: one row per kind of call, with latencies in milliseconds, followed
   * by schedule lag, failures and CPU time.
   */
  List<String> lines() {
    Map<String, Calls> calls = calls();
    List<String> lines = new ArrayList<>();
    lines.add(TITLES);
    calls.forEach((name, same) -> {
      // With only one kind of call, the total would repeat its row.
      if (!name.equals(ALL) || calls.size() != 2) {
        lines.add(row(name, same));
      }
    });
    lines.add("");
    if (lateness.getTotalCount() > 0) {
      // This lag is included in the latencies.
      lines.add(
          format(
              "schedule lag: p50 %.3f ms, p99 %.3f ms, max %.3f ms",
              millis(lateness, 50), millis(lateness, 99), millis(lateness, 100)));
    }
    lines.add("failed: " + failures());
    String processors = format("CPU time: client %.1f s", clientSeconds);
    if (serverSeconds > 0) {
      long done = requireNonNull(calls.get(ALL)).done().sum();
      processors +=
          format(
              ", servers %.1f s, in %.0f s on %d cores; %.0f calls per CPU second",
              serverSeconds,
              seconds(),
              Runtime.getRuntime().availableProcessors(),
              done / (clientSeconds + serverSeconds));
    }
    lines.add(processors);
    return lines;
  }

  @SuppressWarnings("AnnotateFormatMethod") // Error Prone's annotations are not a dependency.
  private static String format(String format, Object... values) {
    return String.format(Locale.ROOT, format, values);
  }

  private String row(String name, Calls calls) {
    return format(
        "%-9s  %10d  %10.0f  %9.3f  %9.3f  %9.3f  %9.3f  %9.3f",
        name,
        calls.done().sum(),
        calls.done().sum() / seconds(),
        millis(calls.latencies(), 50),
        millis(calls.latencies(), 90),
        millis(calls.latencies(), 99),
        millis(calls.latencies(), 99.9),
        millis(calls.latencies(), 100));
  }

  private static double millis(Histogram nanos, double percentile) {
    return nanos.getValueAtPercentile(percentile) / 1e6;
  }

  private String failures() {
    List<String> parts = new ArrayList<>();
    failures.forEach((name, count) -> parts.add(count + " " + name));
    if (outstanding.get() > 0) {
      parts.add(outstanding + " without a response");
    }
    if (neverMade > 0) {
      parts.add(
          neverMade
              + " scheduled but never sent: the rate is too high, so latencies are understated");
    }
    return parts.isEmpty() ? "none" : String.join(", ", parts);
  }

  /**
   * Formats the result as a one-line JSON object, with latencies in microseconds. {@code done} is
   * the number of calls that completed in the measurement window. {@code due} is the number of
   * successful calls that were due in it, which the latencies describe.
   *
   * @param labels additional string fields that describe the run
   */
  String json(Map<String, String> labels) {
    Json calls = new Json();
    calls()
        .forEach((name, same) -> {
          Json json =
              new Json()
                  .put("done", same.done().sum())
                  .put("perSecond", same.done().sum() / seconds())
                  .put("due", same.latencies().getTotalCount());
          calls.put(name, percentiles(json, same.latencies(), "50", "90", "99", "99.9"));
        });
    Json causes = new Json();
    failures.forEach((name, count) -> causes.put(name, count.sum()));
    Json json = new Json();
    labels.forEach(json::put);
    json.put("seconds", seconds()).put("calls", calls);
    if (lateness.getTotalCount() > 0) {
      json.put("lateness", percentiles(new Json(), lateness, "50", "99"));
    }
    return json.put("failures", causes)
        .put("unanswered", outstanding.get())
        .put("neverMade", neverMade)
        .put("clientProcessorSeconds", clientSeconds)
        .put("serverProcessorSeconds", serverSeconds)
        .toString();
  }

  private static Json percentiles(Json json, Histogram nanos, String... percentiles) {
    for (String each : percentiles) {
      json.put("p" + each, nanos.getValueAtPercentile(Double.parseDouble(each)) / 1e3);
    }
    return json.put("max", nanos.getMaxValue() / 1e3);
  }
}
