package io.ratiskv.it.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.AsyncKvClient;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvClientBuilder;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.it.Eventually;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FreePorts;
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

/**
 * A cluster of three servers, each a process of its own: for tests that kill, pause or upgrade
 * servers, and for faults of the disk, the network and the clock. {@link io.ratiskv.it.KvCluster}
 * is the other way to start a cluster, inside this JVM.
 *
 * <p>Snapshots are frequent: one after each 256 KiB of log.
 */
public final class KvProcesses implements AutoCloseable {
  public static final String CLUSTER = "processes";
  public static final List<String> IDS = List.of("n1", "n2", "n3");

  private static final String SNAPSHOT_BYTES = String.valueOf(256 << 10);

  private final Path folder;
  private final Map<String, ServerProcess> servers = new TreeMap<>();
  private String classPath = KvProgram.classPath();
  private int featureLevel = FeatureLevel.NEWEST;
  private final Thread shutdownHook = new Thread(this::killAll, "processes-end");

  private KvProcesses(Path folder, BiFunction<String, Path, Placement> places) {
    this.folder = folder;
    for (String id : IDS) {
      Placement placement = places.apply(id, folder.resolve(id));
      servers.put(
          id,
          new ServerProcess(
              id, placement, FreePorts.next(), FreePorts.next(), folder.resolve(id + ".out")));
    }
    Runtime.getRuntime().addShutdownHook(shutdownHook);
    ServersTell.add(this);
  }

  /** Three servers that aren't started yet, with their data and output in {@code folder}. */
  static KvProcesses prepare(Path folder) {
    return new KvProcesses(folder, (id, data) -> Placement.plain(data));
  }

  /** Starts three servers, with their data and output in {@code folder}. */
  public static KvProcesses start(Path folder) throws IOException {
    return start(folder, (id, data) -> Placement.plain(data));
  }

  /**
   * Starts three servers.
   *
   * @param folder for their output
   * @param places where each runs, by its id and the folder that it would have
   */
  public static KvProcesses start(Path folder, BiFunction<String, Path, Placement> places)
      throws IOException {
    KvProcesses processes = new KvProcesses(folder, places);
    processes.startAll();
    return processes;
  }

  /** Starts all servers; kills those that run already if one can't be started. */
  void startAll() throws IOException {
    Files.createDirectories(folder);
    try {
      for (ServerProcess server : all()) {
        start(server);
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  /** From now on servers are started with this class path. */
  void runFrom(String otherClassPath) {
    classPath = otherClassPath;
  }

  /** From now on servers are started as if their version knew no higher feature level. */
  void runAt(int newestFeatureLevel) {
    featureLevel = newestFeatureLevel;
  }

  /**
   * Starts a server that is down.
   *
   * @param expectedCodes the exit codes that its end may have
   */
  public void start(ServerProcess server, Integer... expectedCodes) throws IOException {
    run(server, serverCommand(server, server.data()), expectedCodes);
  }

  /** Runs another command of {@code kv} in place of a server that is down, as {@link #start}. */
  void run(ServerProcess server, List<String> arguments, Integer... expectedCodes)
      throws IOException {
    server.start(KvProgram.command(classPath, featureLevel, arguments), Set.of(expectedCodes));
  }

  /** The arguments by which a server starts on this data folder. */
  List<String> serverCommand(ServerProcess server, Path data) {
    List<String> command = new ArrayList<>();
    command.addAll(List.of("server", "--id", server.id(), "--cluster", CLUSTER));
    command.addAll(List.of("--servers", members(), "--data", data.toString()));
    command.addAll(List.of("--snapshot-log-bytes", SNAPSHOT_BYTES, "--until-stdin-ends"));
    command.addAll(server.placement().arguments());
    return command;
  }

  /** The members as {@code --servers} takes them. */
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

  /** Those that are not {@code other}. */
  public List<ServerProcess> allBut(ServerProcess other) {
    return all().stream().filter(server -> server != other).toList();
  }

  /** The leader of the highest term; empty while there is none. */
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

  /** A follower, once it has applied what the leader had applied. */
  public ServerProcess follower() {
    ServerProcess leader = leader();
    ServerProcess follower = allBut(leader).get(0);
    long index = leader.status().map(status -> status.raft().appliedIndex()).orElse(1L);
    Eventually.until(
        follower.id() + " has what the leader had",
        () -> follower.status().filter(now -> now.raft().appliedIndex() >= index).isPresent());
    return follower;
  }

  /** A client of all servers, with the timeout of the tests. */
  public KvClientBuilder client() {
    return KvClient.builder()
        .endpoints(all().stream().map(ServerProcess::endpoint).toList())
        .cluster(CLUSTER)
        .timeout(Eventually.TIMEOUT);
  }

  public AsyncKvClient asyncClient() {
    return client().buildAsync();
  }

  /** Waits until a server answers. */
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

  /**
   * Waits until all servers have applied the same entries, and compares their digests. A status
   * reads the applied index and the digest at different moments, so it also names the digest's own
   * index.
   */
  public void awaitEqualDigests() {
    List<ServerStatus> all = new ArrayList<>();
    Eventually.eventually(
        "all servers have applied the same entries",
        () -> {
          all.clear();
          servers.values().forEach(server -> server.status().ifPresent(all::add));
          assertThat(all).hasSameSizeAs(servers.values());
          assertThat(all)
              .allMatch(status -> status.raft().commitIndex() == status.raft().appliedIndex())
              .extracting(status -> status.raft().appliedIndex())
              .containsOnly(all.get(0).raft().appliedIndex());
          assertThat(all)
              .extracting(status -> status.data().digestIndex())
              .containsOnly(all.get(0).data().digestIndex());
        });
    assertThat(all.stream().map(status -> status.data().digest()).distinct())
        .as("digests of %s", all)
        .hasSize(1);
  }

  /** Each unexpected end of a server. */
  public List<String> unexpectedEnds() {
    return all().stream().flatMap(server -> server.unexpectedEnds().stream()).toList();
  }

  /** A server's newest file whose name begins so, in the order of names. */
  public static Optional<Path> newest(ServerProcess server, String nameBegins) throws IOException {
    try (var files = Files.walk(server.data())) {
      return files
          .filter(path -> String.valueOf(path.getFileName()).startsWith(nameBegins))
          .max(Comparator.naturalOrder());
    }
  }

  /** Copies a folder with all that is in it. */
  public static void copy(Path from, Path to) throws IOException {
    Rot.copy(from, to);
  }

  /** Deletes a folder with all that is in it. */
  public static void delete(Path folder) throws IOException {
    Rot.delete(folder);
  }

  /** Kills each server, also after one that doesn't end, and then reports those. */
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

  /** Kills all servers. Their files stay. */
  @Override
  public void close() {
    try {
      killAll();
    } finally {
      ServersTell.remove(this);
      Hooks.remove(shutdownHook);
    }
  }
}
