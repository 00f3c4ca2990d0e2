package io.ratiskv.ratis.metrics;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toMap;

import io.prometheus.metrics.config.MetricsProperties;
import io.prometheus.metrics.config.PrometheusProperties;
import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.core.metrics.MetricWithFixedMetadata;
import io.prometheus.metrics.model.registry.Collector;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.DataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot.HistogramDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.util.RefCountingMap;
import org.apache.ratis.util.TimeDuration;

/**
 * Stores Ratis's metrics in Prometheus types. Ratis loads this class as a service provider, and
 * requests a registry for each component of each server in the JVM. Thread-safe.
 */
public final class RatisRegistries extends MetricRegistries {
  /**
   * The settings of every metric, including the service's. Native histograms and exemplars are off:
   * they double the cost of an update, and the text format doesn't show them.
   */
  public static final PrometheusProperties PROPERTIES =
      PrometheusProperties.builder()
          .defaultMetricsProperties(
              MetricsProperties.builder()
                  .exemplarsEnabled(false)
                  .histogramClassicOnly(true)
                  // Buckets in seconds, ranging from an fsync on a fast disk to an outage.
                  .histogramClassicUpperBounds(
                      5e-5, 1e-4, 2.5e-4, 5e-4, 1e-3, 2.5e-3, 5e-3, 0.01, 0.025, 0.05, 0.1, 0.25,
                      0.5, 1, 2.5, 5, 10)
                  .build())
          .build();

  private final RefCountingMap<MetricRegistryInfo, RatisMetricRegistry> registries =
      new RefCountingMap<>();

  /**
   * Returns a collector of one server's Ratis metrics. Per-peer metrics share a name and differ in
   * a label.
   *
   * @param member the server's Ratis member id, such as {@code n1@group-…}
   */
  public static MultiCollector of(String member) {
    return () ->
        new MetricSnapshots(
            MetricRegistries.global().getMetricRegistries().stream()
                .filter(registry -> registry.getMetricRegistryInfo().getPrefix().equals(member))
                .flatMap(registry -> ((Registry) registry).metrics.values().stream())
                .map(Collector::collect)
                .collect(groupingBy(metric -> metric.getMetadata().getName()))
                .values()
                .stream()
                .map(RatisRegistries::merge)
                .toList());
  }

  /**
   * Merges metric snapshots with the same name, because the older Prometheus libraries in Spring
   * Boot reject duplicates.
   */
  private static MetricSnapshot merge(List<MetricSnapshot> sameName) {
    MetricSnapshot first = sameName.get(0);
    if (first instanceof CounterSnapshot) {
      return new CounterSnapshot(
          first.getMetadata(), points(sameName, CounterDataPointSnapshot.class));
    }
    if (first instanceof HistogramSnapshot) {
      return new HistogramSnapshot(
          first.getMetadata(), points(sameName, HistogramDataPointSnapshot.class));
    }
    return new GaugeSnapshot(first.getMetadata(), points(sameName, GaugeDataPointSnapshot.class));
  }

  private static <P extends DataPointSnapshot> Collection<P> points(
      List<MetricSnapshot> metrics, Class<P> type) {
    return metrics.stream()
        .flatMap(metric -> metric.getDataPoints().stream())
        .filter(type::isInstance)
        .collect(toMap(DataPointSnapshot::getLabels, type::cast, (one, other) -> one))
        .values();
  }

  /** Synchronized, because Ratis's map can return null if the key is removed concurrently. */
  @Override
  public synchronized RatisMetricRegistry create(MetricRegistryInfo info) {
    return registries.put(info, () -> new Registry(info));
  }

  @Override
  public synchronized boolean remove(MetricRegistryInfo key) {
    return registries.remove(key) == null;
  }

  @Override
  public Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
    return Optional.ofNullable(registries.get(info));
  }

  @Override
  public Set<MetricRegistryInfo> getMetricRegistryInfos() {
    return Set.copyOf(registries.keySet());
  }

  @Override
  public Collection<RatisMetricRegistry> getMetricRegistries() {
    return List.copyOf(registries.values());
  }

  @Override
  public void clear() {
    registries.clear();
  }

  /** Does nothing: metrics are exported only to Prometheus. */
  @Override
  public void addReporterRegistration(
      Consumer<RatisMetricRegistry> reporterRegistration,
      Consumer<RatisMetricRegistry> stopReporter) {}

  @Override
  public void enableJmxReporter() {}

  @Override
  public void enableConsoleReporter(TimeDuration consoleReportRate) {}

  /** The metrics of one component of a Ratis server, keyed by their Ratis names. */
  private static final class Registry implements RatisMetricRegistry {
    private final MetricRegistryInfo info;
    private final Map<String, Collector> metrics = new ConcurrentHashMap<>();

    Registry(MetricRegistryInfo info) {
      this.info = info;
    }

    private <B extends MetricWithFixedMetadata.Builder<B, M>, M extends MetricWithFixedMetadata>
        M build(B builder, String ratisName, String unit) {
      Name name = Name.of(info, ratisName);
      return builder
          .name(name.text() + unit)
          .help("Ratis: " + info.getMetricsDescription())
          .constLabels(name.labels())
          .build();
    }

    @Override
    public Timekeeper timer(String name) {
      Histogram times =
          (Histogram)
              metrics.computeIfAbsent(
                  name, key -> build(Histogram.builder(PROPERTIES), key, "_seconds"));
      return () -> {
        long start = System.nanoTime();
        return () -> {
          long took = System.nanoTime() - start;
          times.observe(took / 1e9);
          return took;
        };
      };
    }

    @Override
    public LongCounter counter(String name) {
      return new Events(
          (Counter)
              metrics.computeIfAbsent(
                  name, key -> build(Counter.builder(PROPERTIES), key, "_total")));
    }

    @Override
    public <T> void gauge(String name, Supplier<Supplier<T>> gaugeSupplier) {
      metrics.computeIfAbsent(
          name,
          key -> {
            Supplier<T> value = gaugeSupplier.get();
            return build(
                GaugeWithCallback.builder(PROPERTIES).callback(read -> read(value, read)), key, "");
          });
    }

    /** Reports a gauge's value, or nothing if reading fails because its owner has just stopped. */
    private static void read(Supplier<?> value, GaugeWithCallback.Callback callback) {
      try {
        if (value.get() instanceof Number number) {
          callback.call(number.doubleValue());
        }
      } catch (RuntimeException e) {
        // The next scrape retries.
      }
    }

    @Override
    public boolean remove(String name) {
      return metrics.remove(name) != null;
    }

    @Override
    public MetricRegistryInfo getMetricRegistryInfo() {
      return info;
    }
  }

  private record Events(Counter counter) implements LongCounter {
    @Override
    public void inc(long n) {
      counter.inc(n);
    }

    /** Always throws. Ratis never decrements a counter. */
    @Override
    public void dec(long n) {
      throw new UnsupportedOperationException("a counter cannot be decremented");
    }

    @Override
    public long getCount() {
      return counter.getLongValue();
    }
  }

  /**
   * The Prometheus name of a Ratis metric. Ratis embeds peer ids in metric names: {@code
   * n2_peerCommitIndex} becomes {@code peer_commit_index} with the label {@code peer="n2"}.
   *
   * @param text the name without a unit suffix
   */
  record Name(String text, Labels labels) {
    private static final Pattern OF_FOLLOWER =
        Pattern.compile("follower_(.+)_(next_index|match_index|rpc_response_time)");
    private static final Pattern OF_PEER =
        Pattern.compile(
            "(?!follower_append_entry_)(.+)_(lastHeartbeatElapsedTime|peerCommitIndex"
                + "|(?:latency|success_reply_count|not_leader_reply_count"
                + "|inconsistency_reply_count|append_entry_timeout_count"
                + "|pending_log_requests_count)(?:_heartbeat)?)");

    static Name of(MetricRegistryInfo info, String name) {
      String prefix = info.getApplicationName() + "_" + info.getMetricsComponentName() + "_";
      Matcher follower = OF_FOLLOWER.matcher(name);
      if (follower.matches()) {
        return new Name(prefix + "follower_" + follower.group(2), peer(follower.group(1)));
      }
      Matcher peer = OF_PEER.matcher(name);
      return peer.matches()
          ? new Name(prefix + stem(peer.group(2)), peer(peer.group(1)))
          : new Name(prefix + stem(name), Labels.EMPTY);
    }

    /** Returns the peer label. Ratis's gRPC metrics name a follower {@code n1@group-…->n2}. */
    private static Labels peer(String peer) {
      return Labels.of("peer", peer.replaceFirst(".*->", ""));
    }

    /** Converts a name to snake case, and drops the words that Prometheus suffixes replace. */
    private static String stem(String name) {
      return name.replaceAll("([a-z0-9])([A-Z])", "$1_$2")
          .replaceAll("[^A-Za-z0-9_]", "_")
          .toLowerCase(Locale.ROOT)
          .replaceAll("^num_", "")
          .replaceAll("_total$", "")
          .replaceAll("_count(_heartbeat)?$", "$1")
          .replaceAll("(?<!elapsed|response)_(?:time|latency)(_heartbeat)?$", "$1");
    }
  }
}
