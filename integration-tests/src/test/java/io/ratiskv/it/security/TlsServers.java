package io.ratiskv.it.security;

import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.process.KvProcesses;
import io.ratiskv.it.process.Placement;
import io.ratiskv.it.process.ServerProcess;
import io.ratiskv.protocol.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** Three server processes with an HTTP port, access rules, and mutual TLS on every port. */
final class TlsServers implements AutoCloseable {
  private static final String RULES =
      """
      client/writer    read,write  *
      client/*         read,write  shared/
      client/billing   write       billing/
      client/acme      read,write  orders/acme#
      client/smith     read,write  orders/Smith%2520&%2520Co#
      read-only/*      read        shared/
      """;

  /** Longer than a response takes on a busy machine. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  final TlsFolder files;

  /** The certificate of an operator. */
  final Tls admin;

  private final Map<String, Integer> httpPorts = new ConcurrentHashMap<>();
  private final KvProcesses processes;

  /** A leader and its term. */
  record Leadership(String leader, long term) {}

  TlsServers(Path folder) throws IOException {
    this(folder, Map.of());
  }

  /** Starts servers that have additional environment variables, by server id. */
  TlsServers(Path folder, Map<String, Map<String, String>> variables) throws IOException {
    files = new TlsFolder(folder);
    admin = files.client(files.clients, "admin", "ops");
    Files.writeString(files.path("rules"), RULES);
    processes =
        KvProcesses.start(
            folder, (id, data) -> place(id, data).with(variables.getOrDefault(id, Map.of())));
  }

  private Placement place(String id, Path data) {
    try {
      List<String> arguments = new ArrayList<>(files.serverArguments(id));
      arguments.addAll(List.of("--access-rules", files.path("rules").toString()));
      httpPorts.put(id, FreePorts.next());
      arguments.addAll(List.of("--http", "127.0.0.1:" + httpPorts.get(id)));
      return Placement.withTls(data, arguments, admin);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  List<ServerProcess> all() {
    return processes.all();
  }

  int httpPort(ServerProcess server) {
    return Objects.requireNonNull(httpPorts.get(server.id()));
  }

  KvClient client(Tls tls) {
    return client(tls, Eventually.TIMEOUT);
  }

  KvClient client(Tls tls, Duration timeout) {
    return processes.client().tls(tls).timeout(timeout).build();
  }

  KvAdmin admin(Tls tls) {
    return KvAdmin.withTimeout(TIMEOUT, tls);
  }

  /** Waits until all servers agree on the leader and term, and returns them. */
  Leadership leadership() {
    List<Leadership> found = new ArrayList<>();
    Eventually.until(
        "all servers agree on one leader",
        () -> {
          found.clear();
          found.addAll(leaderships());
          return found.size() == all().size()
              && found.stream().distinct().count() == 1
              && !found.get(0).leader().isEmpty();
        });
    return found.get(0);
  }

  /**
   * Returns each server's view of the leadership. Uses new connections, because a refused
   * connection reconnects with growing backoff.
   */
  private List<Leadership> leaderships() {
    List<Leadership> found = new ArrayList<>();
    try (KvAdmin ops = admin(admin)) {
      for (ServerProcess server : all()) {
        ServerStatus status = ops.status(server.endpoint());
        found.add(new Leadership(status.raft().leader(), status.raft().term()));
      }
    } catch (KvException e) {
      // The caller retries.
    }
    return found;
  }

  /** Asks the endpoint to transfer the leadership to {@code next}; returns whether it succeeded. */
  boolean transfer(String endpoint, ServerProcess next) {
    try (KvAdmin ops = admin(admin)) {
      ops.transferLeadership(endpoint, next.id());
      return true;
    } catch (KvException e) {
      return false;
    }
  }

  ServerProcess leader() {
    return processes.get(leadership().leader());
  }

  @Override
  public void close() {
    processes.close();
  }
}
