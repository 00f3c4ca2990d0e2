package io.ratiskv.cli.server;

import io.prometheus.metrics.core.metrics.CounterWithCallback;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.Tls;
import io.ratiskv.redis.RedisServer;
import io.ratiskv.server.KvServer;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.http.DataApi;
import io.ratiskv.service.security.SecurityConfig;
import io.ratiskv.service.security.TlsFiles;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server's optional front ends: the HTTP API and the Redis port. Each acts as a client of the
 * whole cluster.
 */
record ServerPorts(@Nullable DataApi http, @Nullable RedisServer redis) {
  /** Opens the front ends that are configured. */
  static ServerPorts open(ServerConfig config, KvServer server) throws IOException {
    FileDescriptors.Quota quota = FileDescriptors.PROCESS.quota("the Redis port");
    RedisServer redis =
        config.redis() == null
            ? null
            : RedisServer.start(
                client(config),
                config.redis().address(),
                config.redisAllowFlush(),
                quota::tryAcquire,
                quota::release);
    DataApi http = config.http() == null ? null : new DataApi(client(config));
    counter(
        server,
        "ratiskv_log_dropped_lines_total",
        "Log lines dropped because their reader was too slow.",
        StandardStreams::droppedLines);
    if (redis != null) {
      gauge(
          server,
          "ratiskv_redis_connections",
          "Open connections on the Redis port.",
          redis::connections);
      counter(
          server,
          "ratiskv_redis_commands_total",
          "Commands received on the Redis port.",
          redis::commands);
    }
    if (http != null) {
      gauge(server, "ratiskv_http_streams", "Open change streams on the HTTP port.", http::streams);
      counter(
          server,
          "ratiskv_http_data_requests_total",
          "HTTP API requests received.",
          http::requests);
      // This comes last, because it lets /readyz succeed.
      server.serve(http);
    }
    return new ServerPorts(http, redis);
  }

  void close() {
    if (redis != null) {
      redis.close();
    }
    if (http != null) {
      http.close();
    }
  }

  private static void gauge(KvServer server, String name, String help, DoubleSupplier value) {
    GaugeWithCallback.builder()
        .name(name)
        .help(help)
        .callback(gauge -> gauge.call(value.getAsDouble()))
        .register(server.metrics());
  }

  private static void counter(KvServer server, String name, String help, DoubleSupplier value) {
    CounterWithCallback.builder()
        .name(name)
        .help(help)
        .callback(counter -> counter.call(value.getAsDouble()))
        .register(server.metrics());
  }

  private static KvClientBuilder client(ServerConfig config) {
    KvClientBuilder builder =
        KvClient.builder()
            .name("HTTP and Redis ports of " + config.id())
            .cluster(config.cluster())
            .endpoints(
                config.members().stream().map(member -> member.client().toString()).toList());
    Tls tls = tls(config.security());
    return tls == null ? builder : builder.tls(tls);
  }

  /**
   * Returns the TLS configuration that servers also use to query each other's status, or null if
   * clients use plaintext.
   */
  private static @Nullable Tls tls(SecurityConfig security) {
    TlsFiles clients = security.clients();
    if (clients == null) {
      return null;
    }
    TlsFiles own = security.peers() == null ? clients : security.peers();
    List<Path> authorities =
        Stream.of(clients.trusted(), own.trusted()).filter(Objects::nonNull).distinct().toList();
    return new Tls(
        authorities.isEmpty() ? List.of(clients.certificate()) : authorities,
        own.certificate(),
        own.key());
  }
}
