package io.ratiskv.it.process;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.Settled;
import io.ratiskv.protocol.FreePorts;
import io.ratiskv.ratis.storage.InitPermission;
import io.ratiskv.server.config.Member;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A cluster of three servers in separate processes, for tests that kill, pause or upgrade servers,
 * or inject disk, network and clock faults. {@link io.ratiskv.it.KvCluster} runs a cluster inside
 * this JVM instead.
 *
 * <p>Snapshots are frequent: one after every 256 KiB of log, or as {@link Engines} describes.
 */
public final class KvProcesses implements AutoCloseable {
  public static final String CLUSTER = "processes";
  public static final List<String> IDS = List.of("n1", "n2", "n3");

  private static final String SNAPSHOT_BYTES = String.valueOf(256 << 10);
  private static final String SEAL_BYTES = String.valueOf(Engines.SEAL_BYTES);

  private final Path folder;
  private final Map<String, ServerProcess> servers = new TreeMap<>();
  private String classPath = KvProgram.classPath();
  private Engines engines = Engines.MEMORY;
  private final Thread shutdownHook = new Thread(this::killAll, "processes-end");

  KvProcesses(Path folder, BiFunction<String, Path, Placement> places) {
    this.folder = folder;
    for (String id : IDS) {
      Placement placement = places.apply(id, folder.resolve(id));
      servers.put(
          id,
          new ServerProcess(
              id, placement, FreePorts.next(), FreePorts.next(), folder.resolve(id + ".out")));
    }
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    ServerDiagnostics.add(this);
  }

  /** Prepares three servers without starting them, with their data and output in {@code folder}. */
  static KvProcesses prepare(Path folder) {
    return new KvProcesses(folder, (id, data) -> Placement.plain(data));
  }

  /** Starts three servers, with their data and output in {@code folder}. */
  public static KvProcesses start(Path folder) throws IOException {
    return start(folder, (id, data) -> Placement.plain(data));
  }

  /**
   * Starts three servers, and waits until they have {@link Settled}.
   *
   * @param folder the directory for their output
   * @param places returns a server's placement, given its id and default data directory
   */
  public static KvProcesses start(Path folder, BiFunction<String, Path, Placement> places)
      throws IOException {
    return start(folder, places, Engines.MEMORY);
  }

  /** Starts three servers like {@link #start(Path, BiFunction)}, on the given engines. */
  public static KvProcesses start(
      Path folder, BiFunction<String, Path, Placement> places, Engines engines) throws IOException {
    KvProcesses processes = new KvProcesses(folder, places);
    processes.runOn(engines);
    Optional<Release> earlier =
        processes.all().stream()
            .flatMap(server -> Stream.ofNullable(server.placement().release()))
            .findAny();
    if (earlier.isPresent()) {
      processes.foundAndUpgrade(earlier.get());
    } else {
      processes.startAll();
    }
    return processes;
  }

  /** Servers of two feature levels cannot found a cluster, so all begin on the earlier release. */
  private void foundAndUpgrade(Release earlier) throws IOException {
    runFrom(earlier.classPath());
    startAll();
    runFrom(KvProgram.classPath());
    try {
      for (ServerProcess server : all()) {
        if (server.placement().release() == null) {
          server.kill();
          start(server);
        }
      }
      awaitAllUp();
    } catch (IOException | RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  /** Starts all servers, and waits until they have {@link Settled}. Kills them if that fails. */
  void startAll() throws IOException {
    Files.createDirectories(folder);
    try {
      ServerProcess first = all().get(0);
      if (first.starts() == 0 && !Member.Endpoint.parse(first.endpoint()).isLoopback()) {
        InitPermission.grant(first.data());
      }
      for (ServerProcess server : all()) {
        start(server);
      }
      awaitAllUp();
    } catch (IOException | RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  /** Sets the class path for servers started from now on. */
  void runFrom(String otherClassPath) {
    classPath = otherClassPath;
  }

  /** Sets the engines of servers started from now on. */
  void runOn(Engines chosen) {
    engines = chosen;
  }

  /**
   * Starts a server that is down.
   *
   * @param expectedCodes the exit codes that the test allows
   */
  public void start(ServerProcess server, Integer... expectedCodes) throws IOException {
    run(server, serverCommand(server, server.data()), expectedCodes);
  }

  /** Runs a custom {@code kv} command as the process of a server that is down. */
  void run(ServerProcess server, List<String> arguments, Integer... expectedCodes)
      throws IOException {
    Release release = server.placement().release();
    List<String> command =
        KvProgram.command(release == null ? classPath : release.classPath(), arguments);
    server.start(command, Set.of(expectedCodes));
  }

  /** Returns the arguments that start a server on the given data directory. */
  List<String> serverCommand(ServerProcess server, Path data) {
    List<String> command = new ArrayList<>(defaultCommand(server, data));
    if (engines.of(IDS.indexOf(server.id()), server.starts()) == Engine.ROCKSDB) {
      command.addAll(List.of("--engine", "rocksdb", "--snapshot-log-bytes", SEAL_BYTES));
    } else {
      command.addAll(List.of("--snapshot-log-bytes", SNAPSHOT_BYTES));
    }
    return command;
  }

  /** Like {@link #serverCommand}, with the default engine and snapshot settings. */
  List<String> defaultCommand(ServerProcess server, Path data) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("server", "--id", server.id(), "--cluster", CLUSTER));
    command.addAll(List.of("--servers", members(), "--data", data.toString()));
    command.add("--until-stdin-ends");
    command.addAll(server.placement().arguments());
    return command;
  }

  /** Returns the members in the format of {@code --servers}. */
  String members() {
    return all().stream().map(ServerProcess::member).collect(Collectors.joining(","));
  }

  public List<ServerProcess> all() {
    return List.copyOf(servers.values());
  }

  public ServerProcess get(String id) {
    ServerProcess server = servers.get(id);
    if (server == null) {
      throw new IllegalArgumentException("no server " + id);
    }
    return server;
  }

  /** Returns all servers except {@code other}. */
  public List<ServerProcess> allBut(ServerProcess other) {
    return all().stream().filter(server -> server != other).toList();
  }

  /** Returns the leader with the highest term, or empty while there is none. */
  public Optional<ServerProcess> leaderNow() {
    ServerProcess leader = null;
    long term = -1;
    for (ServerProcess server : all()) {
      ServerStatus status = server.status().orElse(null);
      if (status != null
          && status.raft().role() == ServerStatus.Role.LEADER
          && status.raft().term() > term) {
        leader = server;
        term = status.raft().term();
      }
    }
    return Optional.ofNullable(leader);
  }

  public ServerProcess leader() {
    List<ServerProcess> found = new ArrayList<>();
    Eventually.until(
        "a leader",
        () -> {
          leaderNow().ifPresent(found::add);
          return !found.isEmpty();
        });
    return found.get(0);
  }

  /** Returns a follower, once it has caught up with the leader's current commit index. */
  public ServerProcess follower() {
    ServerProcess leader = leader();
    ServerProcess follower = allBut(leader).get(0);
    long index = leader.status().map(status -> status.raft().commitIndex()).orElse(1L);
    Eventually.until(
        follower.id() + " has what the leader had",
        () -> follower.status().filter(now -> now.raft().appliedIndex() >= index).isPresent());
    return follower;
  }

  /** Returns a builder for a client that knows all servers and has the standard test timeout. */
  public KvClientBuilder client() {
    return KvClient.builder()
        .endpoints(all().stream().map(ServerProcess::endpoint).toList())
        .cluster(CLUSTER)
        .timeout(Eventually.TIMEOUT);
  }

  public AsyncKvClient asyncClient() {
    return client().buildAsync();
  }

  /** Waits until all servers respond, and the cluster has {@link Settled}. */
  public void awaitAllUp() {
    all().forEach(this::awaitUp);
    Settled.await(all(), ServerProcess::status);
  }

  /** Waits until a server responds. */
  public void awaitUp(ServerProcess server) {
    Eventually.until(
        server.id() + " answers",
        () -> {
          if (!server.isRunning()) {
            throw new AssertionError(server.id() + " has ended: " + server.lastOutput());
          }
          return server.status().isPresent();
        });
  }

  /** Waits until all servers have every acknowledged write, and compares their digests. */
  public void awaitEqualDigests() {
    Settled.awaitEqualDigests(all(), ServerProcess::status);
  }

  /** Returns a description of each unexpected server exit. */
  public List<String> unexpectedEnds() {
    return all().stream().flatMap(server -> server.unexpectedEnds().stream()).toList();
  }

  /** Returns the last of a server's files with the given name prefix, in path order. */
  public static Optional<Path> newest(ServerProcess server, String nameBegins) throws IOException {
    try (var files = Files.walk(server.data())) {
      return files
          .filter(path -> String.valueOf(path.getFileName()).startsWith(nameBegins))
          .max(Comparator.naturalOrder());
    }
  }

  /** Copies a directory recursively. */
  public static void copy(Path from, Path to) throws IOException {
    Rot.copy(from, to);
  }

  /** Deletes a directory recursively. */
  public static void delete(Path folder) throws IOException {
    Rot.delete(folder);
  }

  /** Kills every server, even if some don't exit, and then reports those. */
  private void killAll() {
    AssertionError stuck = new AssertionError("servers that did not end");
    for (ServerProcess server : all()) {
      try {
        server.close();
      } catch (RuntimeException | AssertionError e) {
        stuck.addSuppressed(e);
      }
    }
    if (stuck.getSuppressed().length > 0) {
      throw stuck;
    }
  }

  /** Kills all servers, but keeps their files. */
  @Override
  public void close() {
    try {
      killAll();
    } finally {
      ServerDiagnostics.remove(this);
      Hooks.remove(shutdownHook);
    }
  }
}
