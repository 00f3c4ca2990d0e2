package io.ratiskv.service.client;

import static java.util.Objects.requireNonNull;

import io.prometheus.metrics.core.datapoints.CounterDataPoint;
import io.prometheus.metrics.core.datapoints.DistributionDataPoint;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.service.metrics.Metrics;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts client requests by kind and outcome, and measures their latency from arrival to response.
 * A batch of many operations is one request. Thread-safe.
 */
public final class RequestMetrics {
  private final Map<Kind, OfKind> kinds = new EnumMap<>(Kind.class);
  private final Counter keysRead;
  private final LongAdder entriesScanned = new LongAdder();

  enum Kind {
    BATCH,
    READ,
    OPEN,
    CLOSE,
    FENCE,
    SCAN,
    WATCH
  }

  enum Outcome {
    DONE,
    /** The batch was already applied; the client gets the stored response. */
    DUPLICATE,
    NOT_LEADER,
    OVERLOADED,
    UNAVAILABLE,
    /** The request was submitted to Raft and may still take effect. */
    UNKNOWN,
    /** The access rules forbid all or part of the request. */
    DENIED,
    /** The session table rejected the request, for example as expired or out of order. */
    SESSION,
    /** The request was malformed or exceeded a limit. */
    INVALID;

    static Outcome of(Refusal.Builder refusal) {
      if (refusal.getUnknown()) {
        return UNKNOWN;
      }
      return switch (refusal.getCode()) {
        case NOT_LEADER -> NOT_LEADER;
        case OVERLOADED -> OVERLOADED;
        case UNAVAILABLE -> UNAVAILABLE;
        case DENIED -> DENIED;
        default -> refusal.getCodeValue() < Code.MALFORMED_VALUE ? SESSION : INVALID;
      };
    }
  }

  /** The metrics of one request kind. The adders repeat the histogram's hidden count and sum. */
  private record OfKind(
      Map<Outcome, CounterDataPoint> outcomes,
      DistributionDataPoint times,
      LongAdder timed,
      LongAdder nanos) {}

  /** A number of requests and their total latency. */
  public record Times(long count, double seconds) {}

  public RequestMetrics(PrometheusRegistry metrics) {
    Counter requests =
        Metrics.counter(
            metrics,
            "ratiskv_requests_total",
            "Completed client requests. A batch counts as one request.",
            "kind",
            "outcome");
    Histogram times =
        Metrics.seconds(
            metrics,
            "ratiskv_request_seconds",
            "Time from receiving a client request to responding, including rejections.",
            "kind");
    for (Kind kind : Kind.values()) {
      Map<Outcome, CounterDataPoint> outcomes = new EnumMap<>(Outcome.class);
      for (Outcome outcome : Outcome.values()) {
        outcomes.put(outcome, requests.labelValues(label(kind), label(outcome)));
      }
      kinds.put(
          kind,
          new OfKind(outcomes, times.labelValues(label(kind)), new LongAdder(), new LongAdder()));
    }
    keysRead = Metrics.counter(metrics, "ratiskv_read_keys_total", "Keys read for clients.");
  }

  private static String label(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  private OfKind of(Kind kind) {
    return requireNonNull(kinds.get(kind));
  }

  /**
   * Records the outcome and latency of a completed or rejected request.
   *
   * @param arrivedNanos the arrival time, from {@link System#nanoTime}
   */
  void ended(Kind kind, Outcome outcome, long arrivedNanos) {
    OfKind metrics = of(kind);
    requireNonNull(metrics.outcomes().get(outcome)).inc();
    long taken = System.nanoTime() - arrivedNanos;
    metrics.times().observe(taken / 1e9);
    metrics.timed().increment();
    metrics.nanos().add(taken);
  }

  /** Records only the outcome of a request whose deliberate wait would distort the latency. */
  void endedUntimed(Kind kind, Outcome outcome) {
    requireNonNull(of(kind).outcomes().get(outcome)).inc();
  }

  void read(int keys) {
    keysRead.inc(keys);
  }

  void scanned(int entries) {
    entriesScanned.add(entries);
  }

  /** Returns the total number of entries that scans and stale reads have sent. */
  long entriesScanned() {
    return entriesScanned.sum();
  }

  /** Returns the total number of keys read. */
  public long keysRead() {
    return keysRead.getLongValue();
  }

  /** Returns the count and total latency of the timed write batches. */
  public Times writes() {
    OfKind batches = of(Kind.BATCH);
    return new Times(batches.timed().sum(), batches.nanos().sum() / 1e9);
  }
}
