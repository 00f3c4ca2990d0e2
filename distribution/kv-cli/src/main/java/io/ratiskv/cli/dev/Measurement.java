package io.ratiskv.cli.dev;

import static java.util.Objects.requireNonNull;

import io.ratiskv.cli.dev.Workload.Kind;
import io.ratiskv.service.monitor.Json;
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
 * Counts calls and their results, and says what came of them. Latencies are those of calls that
 * were due in the measured time, even if they are answered later: a call that hangs at the end must
 * count. Throughput is the number of calls that were answered in the measured time, whenever they
 * were due. Any thread may call.
 */
final class Measurement {
  private static final String TITLES =
      "CALL             DONE    A SECOND     P50 ms     P90 ms     P99 ms   P99.9 ms     MAX ms";
  private static final String ALL = "all";

  private static final long LONGEST = TimeUnit.HOURS.toNanos(1);
  private static final int DIGITS = 3;

  /**
   * Calls that succeeded.
   *
   * @param done how many were answered in the measured time
   * @param latencies of those that were due in that time, whenever they were answered, in
   *     nanoseconds
   */
  record Calls(LongAdder done, Histogram latencies) {
    Calls() {
      this(new LongAdder(), new ConcurrentHistogram(LONGEST, DIGITS));
    }
  }

  /** The measured time, by {@link System#nanoTime}. */
  final long from;

  final long until;

  /** How long after it was due each call was made: nanoseconds. Empty for a closed loop. */
  final Histogram lateness = new ConcurrentHistogram(LONGEST, DIGITS);

  /** Of all calls, also those that aren't measured. */
  final LongAdder succeeded = new LongAdder();

  /** Of all calls, also those that aren't measured. */
  final LongAdder failed = new LongAdder();

  /** Calls without an answer. */
  final AtomicLong outstanding = new AtomicLong();

  /** How many of those that were due in the measured time failed in which way. */
  final Map<String, LongAdder> failures = new ConcurrentSkipListMap<>();

  /**
   * Calls at a fixed rate that were due, and were not made since too many were outstanding: then
   * the latencies look better than they are.
   */
  volatile long neverMade;

  /** Processor time of this process in the measured time, and that of the servers it knows. */
  double clientSeconds;

  double serverSeconds;

  private final Map<Kind, Calls> calls = new ConcurrentSkipListMap<>();

  /** Measures what is due at {@code from} or later, and before {@code until}. */
  Measurement(long from, long until) {
    this.from = from;
    this.until = until;
  }

  /** Records how late a call is made. */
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
      times.recordValue(Math.max(0, Math.min(now - due, LONGEST)));
    }
  }

  private boolean isMeasured(long time) {
    return time - from >= 0 && time - until < 0;
  }

  /** {@code DeadlineExceededException}, without its last word. */
  private static String name(Throwable failure) {
    Throwable cause = failure.getCause();
    return (failure instanceof CompletionException && cause != null ? cause : failure)
        .getClass()
        .getSimpleName()
        .replaceFirst("Exception$", "");
  }

  /** Those of each kind that had some, by its name; and last {@link #ALL} together. */
  Map<String, Calls> calls() {
    Map<String, Calls> named = new LinkedHashMap<>();
    Calls all = new Calls();
    calls.forEach(
        (kind, same) -> {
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

  /** Whether no call that was due in the measured time has succeeded. */
  boolean isEmpty() {
    return calls().size() == 1;
  }

  /**
   * For people: a row for each kind of call, latencies in milliseconds; then what else there is to
   * say.
   */
  List<String> lines() {
    Map<String, Calls> calls = calls();
    List<String> lines = new ArrayList<>();
    lines.add(TITLES);
    calls.forEach(
        (name, same) -> {
          // Of two, the second one is the first again.
          if (!name.equals(ALL) || calls.size() != 2) {
            lines.add(row(name, same));
          }
        });
    lines.add("");
    if (lateness.getTotalCount() > 0) {
      // They have waited already, which is part of their latencies.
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
   * For programs: one object, on one line; latencies are in microseconds. {@code done} is the
   * number of calls that were answered in the measured time. {@code due} is the number of calls
   * that were due in it and succeeded; the latencies are theirs.
   *
   * @param labels more members, of text: what was measured
   */
  String json(Map<String, String> labels) {
    Json calls = new Json();
    calls()
        .forEach(
            (name, same) -> {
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
