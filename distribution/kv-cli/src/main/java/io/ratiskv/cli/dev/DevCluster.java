package io.ratiskv.cli.dev;

import io.ratiskv.cli.connection.LeaderCalls;
import io.ratiskv.cli.console.CommandException;
import io.ratiskv.cli.console.ExitCode;
import io.ratiskv.cli.server.Servers;
import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.service.config.FreePorts;
import io.ratiskv.service.config.Member;
import io.ratiskv.service.config.ServerConfig;
import io.ratiskv.service.config.ServiceLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.IntBinaryOperator;
import java.util.stream.IntStream;

/**
 * The servers that {@code kv dev}, {@code kv bench} and {@code kv selftest} start on this machine.
 * Each also has a port for browsers and one for clients of Redis.
 *
 * @param data the folder for everything, absolute; in it a folder for each server
 */
public record DevCluster(Path data, List<ServerConfig> servers) {
  private static final String NAME = "dev";
  private static final int PORTS = 4;
  private static final Duration READY = Duration.ofSeconds(60);

  /**
   * Three servers on fixed ports: {@code port} and those that follow are for clients, those 100
   * higher for other servers, 200 higher for browsers, 300 higher for clients of Redis.
   *
   * @throws IllegalArgumentException if there are no such ports
   */
  static DevCluster at(Path data, int port, ServiceLimits limits) {
    return of(data, 3, limits, (server, kind) -> port + server + 100 * kind);
  }

  /** Servers on free ports, with a new temporary folder in {@code parent}. */
  public static DevCluster temporary(Path parent, int count, ServiceLimits limits)
      throws IOException {
    Files.createDirectories(parent);
    Path data = Files.createTempDirectory(parent.toAbsolutePath().normalize(), "kv-");
    List<Integer> ports = FreePorts.next(PORTS * count);
    return of(data, count, limits, (server, kind) -> ports.get(PORTS * server + kind));
  }

  /**
   * @param ports of a server, from 0, and a kind of clients, from 0
   */
  private static DevCluster of(
      Path data, int count, ServiceLimits limits, IntBinaryOperator ports) {
    List<Member> members =
        IntStream.range(0, count)
            .mapToObj(i -> new Member("n" + (i + 1), at(ports, i, 0), at(ports, i, 1)))
            .toList();
    List<ServerConfig> servers =
        IntStream.range(0, count)
            .mapToObj(
                i -> {
                  String id = members.get(i).id();
                  return ServerConfig.builder(NAME, id, members, data.resolve(id))
                      .limits(limits)
                      .http(at(ports, i, 2))
                      .redis(at(ports, i, 3))
                      .build();
                })
            .toList();
    return new DevCluster(data, servers);
  }

  private static Member.Endpoint at(IntBinaryOperator ports, int server, int kind) {
    return new Member.Endpoint("127.0.0.1", ports.applyAsInt(server, kind));
  }

  /** The addresses for clients. */
  public List<String> endpoints() {
    return servers.stream().map(server -> server.self().client().toString()).toList();
  }

  /**
   * Waits until the servers, which were just started, can be used: a read is answered once there is
   * a leader that can commit.
   *
   * @return the leader's name
   * @throws CommandException if a server ends instead, or there is no leader after a minute
   */
  String awaitLeader(Servers started) {
    try (AsyncKvClient client =
        KvClient.builder().endpoints(endpoints()).cluster(NAME).timeout(READY).buildAsync()) {
      CompletableFuture<String> ready =
          client.get("are the servers ready?").thenApply(result -> "");
      String end = ready.applyToEither(started.oneEnded(), first -> first).join();
      if (!end.isEmpty()) {
        throw new CommandException(ExitCode.NOT_STARTED, end);
      }
      return leader(endpoints());
    } catch (CompletionException e) {
      throw new CommandException(
          ExitCode.NOT_STARTED, "the servers did not elect a leader: " + e.getCause(), e);
    }
  }

  /** Asks the leader: a server that the election didn't need may not listen yet. */
  static String leader(List<String> endpoints) {
    try (LeaderCalls calls = new LeaderCalls(endpoints, READY, null)) {
      return calls.ask((admin, leader) -> admin.status(leader).raft().leader());
    }
  }
}
