package io.ratiskv.service.metrics;

import io.prometheus.metrics.core.metrics.Counter;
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

/** What the metrics of all servers have in common. */
public final class Metrics {
  /** The media type of {@link #text}. */
  public static final String TEXT_TYPE = PrometheusTextFormatWriter.CONTENT_TYPE;

  /** One for all servers of this JVM, made when they are first read. */
  private static final class Jvm {
    static final PrometheusRegistry REGISTRY = new PrometheusRegistry();

    static {
      JvmMetrics.builder().register(REGISTRY);
    }
  }

  private Metrics() {}

  /** A registry for one server, with the metrics of the JVM. */
  public static PrometheusRegistry registry() {
    PrometheusRegistry registry = new PrometheusRegistry();
    MultiCollector jvm = () -> Jvm.REGISTRY.scrape();
    registry.register(jvm);
    return registry;
  }

  public static Counter counter(
      PrometheusRegistry registry, String name, String help, String... labels) {
    return Counter.builder(RatisRegistries.PROPERTIES)
        .name(name)
        .help(help)
        .labelNames(labels)
        .register(registry);
  }

  /** A histogram of times in seconds. */
  public static Histogram seconds(
      PrometheusRegistry registry, String name, String help, String... labels) {
    return Histogram.builder(RatisRegistries.PROPERTIES)
        .name(name)
        .help(help)
        .labelNames(labels)
        .register(registry);
  }

  /** All metrics of a registry, in Prometheus's text format. */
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
