package io.ratiskv.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.ratiskv.client.ClusterMembers;
import io.ratiskv.client.KvAdmin;
import io.ratiskv.client.KvClient;
import io.ratiskv.client.KvException;
import io.ratiskv.client.ServerStatus;
import io.ratiskv.client.Tls;
import io.ratiskv.it.Engines;
import io.ratiskv.it.Eventually;
import io.ratiskv.it.JvmServers;
import io.ratiskv.it.network.TcpProxy;
import io.ratiskv.it.process.Release;
import io.ratiskv.ratis.storage.NewCluster;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotSource;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The cluster of {@link CallMatrixIT}: servers with mutual TLS, access rules and a nearly full
 * store. They run in this JVM, except for one of an earlier release.
 */
final class MatrixCluster extends JvmServers implements AutoCloseable {
  static final String NAME = "matrix";

  /** The minimum size of the stored data. */
  static final int FILLER_BYTES = 10_000;

  /** A value size that exceeds the store's remaining quota. */
  static final int TOO_MANY_BYTES = 150_000;

  private static final int ROOM_BYTES = 100_000;

  /** A joining server learns its leader from a snapshot's first chunk, which has up to 1 MiB. */
  private static final int FIRST_CHUNK_BYTES = 1_150_000;

  private static final List<String> FOUNDERS = List.of("n1", "n2", "n3");

  /** Credentials that may do everything. */
  final Tls owner;

  /** Credentials that may use only the keys under {@code billing/}. */
  final Tls intruder;

  final TlsFolder files;

  /** Forwards to each server in turn, whether or not it is running. */
  final TcpProxy balancer;

  private final Path directory;
  private final Path rules;
  private final Map<String, Member> addresses = new TreeMap<>();
  private final List<AutoCloseable> resources = new ArrayList<>();
  private final ExecutorService threads =
      Executors.newCachedThreadPool(DaemonThreads.named("matrix"));
  private final List<String> members = new ArrayList<>();
  private final KvAdmin admin;
  private final Engines engines;
  private final int fillerBytes;
  private int generation;

  /**
   * Prepares a cluster without starting it.
   *
   * @param isForJoin whether {@link #beginJoin} will be called, which needs more data
   */
  MatrixCluster(Path directory, boolean isForJoin, Engines engines) throws IOException {
    this.engines = engines;
    this.fillerBytes = FILLER_BYTES + (isForJoin ? FIRST_CHUNK_BYTES + 200_000 : 0);
    this.directory = directory;
    files = new TlsFolder(directory);
    owner = files.client(files.clients, "admin", "ops");
    intruder = files.client(files.clients, "client", "billing");
    rules = Files.writeString(files.path("rules"), "client/billing read,write billing/\n");
    admin = KvAdmin.withTimeout(Eventually.TIMEOUT, owner);
    for (String id : List.of("n1", "n2", "n3", "n4")) {
      addresses.put(id, member(id));
    }
    // An odd number of turns: a stale read opens two connections per attempt, and could otherwise
    // reach the same two unavailable servers forever.
    List<String> turns = List.of("n1", "n2", "n3", "n4", "n3");
    balancer = new TcpProxy(turns.stream().map(id -> addresses.get(id).client()).toList());
    resources.add(balancer);
  }

  /** Starts a new cluster of three servers. */
  void bootstrap() throws Exception {
    members.clear();
    members.addAll(FOUNDERS);
    List<ServerConfig> configs = new ArrayList<>();
    for (String id : FOUNDERS) {
      configs.add(config(id, FOUNDERS).build());
    }
    startTogether(configs);
    fill();
  }

  /** Replaces the cluster with a restored one, which has a new epoch and higher versions. */
  void restore() throws Exception {
    killAll();
    generation++;
    Path restored = directory.resolve("restored");
    NewCluster.create(
        NAME,
        RatisMapping.peers(FOUNDERS.stream().map(addresses::get).toList()),
        SnapshotSource.of(KvState.empty().view(1, 1)),
        restored);
    for (String id : FOUNDERS) {
      Files.move(restored.resolve(id), directory.resolve(id + "-" + generation));
    }
    bootstrap();
  }

  /** Starts a cluster whose leader n1 runs a release, and whose follower n2 runs this version. */
  void bootstrapWith(Release release) throws Exception {
    List<String> arguments = new ArrayList<>(List.of("server", "--id", "n1", "--cluster", NAME));
    arguments.addAll(List.of("--data", directory.resolve("old").toString()));
    Member old = addresses.get("n1");
    arguments.addAll(List.of("--servers", "n1=" + old.client() + "/" + old.raft()));
    arguments.addAll(List.of("--access-rules", rules.toString()));
    arguments.addAll(List.of("--max-data", Integer.toString(fillerBytes + ROOM_BYTES)));
    arguments.addAll(files.serverArguments("n1"));
    Process process = release.start(arguments, directory.resolve("old.log"));
    resources.add(() -> process.destroyForcibly().waitFor());
    members.add("n1");
    fill();
    // Either of two members could win an election, so give n2 a timeout too long to start one.
    ServerConfig.Builder patient = joining("n2").electionTimeout(Duration.ofSeconds(30));
    add("n2", patient.build()).get();
    members.add("n2");
    awaitReplication();
  }

  private void fill() {
    leader();
    try (KvClient kv = client()) {
      kv.put(CallKind.SECRET, CallKind.PASSWORD);
      kv.put("filler", new byte[fillerBytes / 2]);
      kv.put("more filler", new byte[fillerBytes / 2]);
    }
    awaitReplication();
  }

  private void awaitReplication() {
    long committed = admin.status(endpoint(leader())).raft().commitIndex();
    for (String id : members) {
      await(id + " has the data", id, status -> status.raft().appliedIndex() >= committed);
    }
  }

  /** Starts n4, and stalls its join at the point where it knows the leader but has no state yet. */
  String beginJoin() throws Exception {
    admin.snapshot(endpoint(leader()));
    Member.Endpoint listener = freeEndpoint();
    TcpProxy link = new TcpProxy(List.of(listener));
    resources.add(link);
    link.throttle(FIRST_CHUNK_BYTES / 2);
    link.closeAfter(FIRST_CHUNK_BYTES);
    addresses.put("n4", new Member("n4", addresses.get("n4").client(), link.endpoint()));
    var _ = add("n4", joining("n4").listenPeer(listener).build());
    await("n4 knows the leader", "n4", status -> !status.raft().leaderEndpoint().isEmpty());
    return "n4";
  }

  private ServerConfig.Builder joining(String id) throws IOException {
    List<String> all = new ArrayList<>(members);
    all.add(id);
    return config(id, all).joins(true);
  }

  private Future<?> add(String id, ServerConfig config) throws IOException {
    start(config);
    String leader = endpoint(leader());
    var member = new ClusterMembers.Member(id, endpoint(id), addresses.get(id).raft().toString());
    return threads.submit(() -> admin.addMember(leader, member));
  }

  /** Partitions the leader from the other servers. Clients still reach it. */
  String isolateLeader() {
    String leader = leader();
    isolated.add(leader);
    return leader;
  }

  /** Restarts a follower that has no snapshot of its data, and keeps it from replaying its log. */
  String restartFollower() throws IOException {
    String id = follower();
    kill(id);
    isolated.add(id);
    start(config(id, FOUNDERS).build());
    return id;
  }

  private ServerConfig.Builder config(String id, List<String> ids) throws IOException {
    List<Member> all = ids.stream().map(addresses::get).toList();
    ServerConfig.Builder config =
        ServerConfig.builder(NAME, id, all, directory.resolve(id + "-" + generation))
            .security(files.server(id, rules))
            .limits(ServiceLimits.DEFAULT.toBuilder().dataBytes(fillerBytes + ROOM_BYTES).build());
    return Engines.configure(config, engines.of(List.copyOf(addresses.keySet()).indexOf(id), 0));
  }

  String endpoint(String id) {
    return addresses.get(id).client().toString();
  }

  /** Returns the members' endpoints, starting with that of {@code first}. */
  List<String> endpoints(String first) {
    List<String> ids = new ArrayList<>(members);
    ids.remove(first);
    ids.add(0, first);
    return ids.stream().map(this::endpoint).collect(Collectors.toList());
  }

  KvClient client() {
    return KvClient.builder()
        .endpoints(endpoints(leader()))
        .tls(owner)
        .timeout(Eventually.TIMEOUT)
        .build();
  }

  /** Waits for a leader that is not isolated. */
  String leader() {
    List<String> found = new ArrayList<>();
    Eventually.until(
        "a leader",
        () ->
            members.stream()
                .filter(id -> !isolated.contains(id))
                .filter(id -> status(id).filter(MatrixCluster::leads).isPresent())
                .anyMatch(found::add));
    return found.get(0);
  }

  private static boolean leads(ServerStatus status) {
    return status.ready() && status.raft().role() == ServerStatus.Role.LEADER;
  }

  String follower() {
    String leader = leader();
    return members.stream().filter(id -> !id.equals(leader)).findFirst().orElseThrow();
  }

  private void await(String what, String id, Predicate<ServerStatus> condition) {
    Eventually.until(what, () -> status(id).filter(condition).isPresent());
  }

  private Optional<ServerStatus> status(String id) {
    try {
      return Optional.of(admin.status(endpoint(id)));
    } catch (KvException e) {
      return Optional.empty();
    }
  }

  @Override
  public void close() throws IOException {
    List<String> failures = List.copyOf(halts);
    threads.shutdownNow();
    killAll();
    for (AutoCloseable resource : resources) {
      try {
        resource.close();
      } catch (Exception e) {
        throw new IOException(e);
      }
    }
    assertThat(failures).as("fatal errors of servers").isEmpty();
  }
}
