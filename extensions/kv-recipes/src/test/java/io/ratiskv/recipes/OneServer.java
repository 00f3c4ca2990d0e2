package io.ratiskv.recipes;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/** A single-server cluster, with settings and metrics that the test kit does not expose. */
final class OneServer implements AutoCloseable {
  private final Member member;
  private final KvServer server;

  OneServer(Path directory, UnaryOperator<ServerConfig.Builder> settings) throws IOException {
    List<Integer> ports = FreePorts.next(2);
    member = Member.of("n1", "127.0.0.1:" + ports.get(0), "127.0.0.1:" + ports.get(1));
    ServerConfig.Builder config =
        ServerConfig.builder("test", "n1", List.of(member), directory.resolve("n1"));
    server =
        KvServer.start(
            settings.apply(config).build(),
            (reason, message, cause) -> {
              throw new AssertionError(message, cause);
            });
  }

  String endpoint() {
    return member.client().toString();
  }

  KvClientBuilder client() {
    return KvClient.builder().endpoints(endpoint()).timeout(Duration.ofMinutes(1));
  }

  /**
   * Returns the sum of a counter, restricted to one kind of request unless {@code kind} is empty.
   */
  long count(String counter, String kind) {
    return server.metrics().scrape().stream()
        .filter(metric -> metric.getMetadata().getName().equals(counter))
        .map(metric -> ((CounterSnapshot) metric).getDataPoints())
        .findAny()
        .orElseThrow()
        .stream()
        .filter(point -> kind.isEmpty() || kind.equals(point.getLabels().get("kind")))
        .mapToLong(point -> (long) point.getValue())
        .sum();
  }

  long gauge(String name) {
    return server.metrics().scrape().stream()
        .filter(metric -> metric.getMetadata().getName().equals(name))
        .mapToLong(metric -> (long) ((GaugeSnapshot) metric).getDataPoints().get(0).getValue())
        .findAny()
        .orElseThrow();
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
