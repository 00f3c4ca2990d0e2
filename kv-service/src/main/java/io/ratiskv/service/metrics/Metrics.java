package io.ratiskv.service.metrics;

import io.prometheus.metrics.core.metrics.Counter;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmMetrics;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.ratis.metrics.RatisRegistries;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.function.DoubleSupplier;

/** Creates Prometheus registries, counters and histograms, and renders them as text. */
public final class Metrics {
  /** The media type of {@link #text}. */
  public static final String TEXT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

  /**
   * Holds the JVM metrics, which all servers in this JVM share. Initialized on the first scrape.
   */
  private static final class Jvm {
    static final PrometheusRegistry REGISTRY = new PrometheusRegistry();

    static {
      JvmMetrics.builder().register(REGISTRY);
    }
  }

  private Metrics() {}

  /** Creates the registry for one server, including the JVM metrics. */
  public static PrometheusRegistry registry() {
    PrometheusRegistry registry = new PrometheusRegistry();
    MultiCollector jvm = () -> Jvm.REGISTRY.scrape();
    registry.register(jvm);
    return registry;
  }

  /** Registers a gauge whose value is read at each scrape. */
  public static void gauge(
      PrometheusRegistry registry, String name, String help, DoubleSupplier value) {
    GaugeWithCallback.builder(RatisRegistries.PROPERTIES)
        .name(name)
        .help(help)
        .callback(out -> out.call(value.getAsDouble()))
        .register(registry);
  }

  public static Counter counter(
      PrometheusRegistry registry, String name, String help, String... labels) {
    return Counter.builder(RatisRegistries.PROPERTIES)
        .name(name)
        .help(help)
        .labelNames(labels)
        .register(registry);
  }

  /** Creates and registers a histogram of durations in seconds. */
  public static Histogram seconds(
      PrometheusRegistry registry, String name, String help, String... labels) {
    return Histogram.builder(RatisRegistries.PROPERTIES)
        .name(name)
        .help(help)
        .labelNames(labels)
        .register(registry);
  }

  /** Returns all metrics of a registry in the Prometheus text format. */
  public static String text(PrometheusRegistry registry) {
    ByteArrayOutputStream text = new ByteArrayOutputStream(1 << 15);
    try {
      PrometheusTextFormatWriter.create().write(text, registry.scrape());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString(StandardCharsets.UTF_8);
  }
}
