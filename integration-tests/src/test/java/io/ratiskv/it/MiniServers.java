package io.ratiskv.it;

import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.server.ServerWiring;
import io.ratiskv.server.config.Member;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.snapshot.SnapshotWriter;
import io.ratiskv.statemachine.database.DatabaseDirectory;
import io.ratiskv.statemachine.runtime.DurableFiles;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import io.ratiskv.statemachine.snapshot.SnapshotPolicy;
import io.ratiskv.statemachine.snapshot.StorageConfig.Engine;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.FileUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the servers of a {@link KvCluster}: Ratis's MiniRaftCluster, and the service in front of
 * each Raft server. Only one thread at a time may start, kill or restart them.
 */
final class MiniServers {
  private static final Logger LOG = LoggerFactory.getLogger(MiniServers.class);

  private final MiniRaft raft;
  private final SnapshotPolicy snapshots;
  private final Engines engines;
  private final Links links;
  private final Map<String, Node> nodes = new TreeMap<>();
  private final List<String> fatals = new CopyOnWriteArrayList<>();

  /** The service of one server. Its Raft server belongs to the MiniRaftCluster. */
  private static final class Node {
    final String endpoint;
    @Nullable ServerWiring service;
    volatile boolean up;
    int starts;

    Node(RaftPeer peer) {
      endpoint = peer.getClientAddress();
    }
  }

  private MiniServers(MiniRaft raft, SnapshotPolicy snapshots, Engines engines, Links links) {
    this.raft = raft;
    this.links = links;
    this.snapshots = snapshots;
    this.engines = engines;
  }

  static MiniServers start(
      int size,
      long startIndex,
      SnapshotPolicy snapshots,
      Engines engines,
      RaftProperties properties,
      Links links)
      throws IOException {
    // Ratis records a failed bind for the whole JVM, and the cluster's shutdown would report it
    // even if an earlier test caused it on purpose.
    ExitUtils.clear();
    MiniRaft raft = MiniRaft.of(size, properties, links);
    MiniServers servers = new MiniServers(raft, snapshots, engines, links);
    for (RaftPeer peer : raft.getGroup().getPeers()) {
      servers.nodes.put(peer.getId().toString(), new Node(peer));
    }
    for (String id : servers.ids()) {
      servers.chooseEngine(id);
      if (startIndex > 0) {
        servers.writeEmptySnapshot(id, startIndex);
      }
      raft.launch(RaftPeerId.valueOf(id), startIndex == 0);
    }
    for (String id : servers.ids()) {
      servers.attach(id);
    }
    return servers;
  }

  private void writeEmptySnapshot(String id, long index) throws IOException {
    Path group = folder(id).toPath().resolve(raft.getGroupId().getUuid().toString());
    // Without a vote file, Ratis would format the directory, and delete the snapshot.
    Path current = Files.createDirectories(group.resolve("current"));
    Files.writeString(current.resolve("raft-meta"), "term=1\nvotedFor=\n");
    DurableFiles.write(
        Files.createDirectories(group.resolve("sm")).resolve(SnapshotFile.name(1, index)),
        out -> SnapshotWriter.write(KvState.empty(0, FeatureLevel.NEWEST).view(1, index), out));
  }

  /** Sets the engine of the Raft server that is created next. */
  private void chooseEngine(String id) throws IOException {
    Engine engine = engines.of(ids().indexOf(id), node(id).starts++);
    Path group = folder(id).toPath().resolve(raft.getGroupId().getUuid().toString());
    if (engine == Engine.MEMORY) {
      // A complete server does this before it starts Ratis.
      new DatabaseDirectory(group, LongSteps.logged())
          .convertToFile(group.resolve("sm"), Long.MAX_VALUE);
    }
    SnapshotPolicy policy = Engines.snapshots(engine, snapshots);
    raft.setStateMachineRegistry(_ ->
        new KvStateMachine(
            policy,
            Engines.storage(engine),
            LongSteps.logged(),
            this::fatal,
            new LogWorkarounds(),
            entry -> {},
            () -> {}));
  }

  private void attach(String id) throws IOException {
    Node node = node(id);
    node.service =
        new ServerWiring(
            new RatisRaft(division(id), AddressBook.STORED),
            BootstrapState.newBuilder()
                .setFeatureLevel(FeatureLevel.NEWEST)
                .setCluster(KvCluster.NAME)
                .setServer(id)
                .setMember(true)
                .build(),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), port(id)),
            ServiceLimits.DEFAULT,
            null,
            new PeerGate(other -> links.isWhole(other, id)),
            (reason, message, cause) -> {
              // Ignore errors of a server that the test is killing: Ratis stops before the service.
              if (node.up) {
                fatal(reason, id + ": " + message, cause);
              }
            },
            () -> {});
    node.service.start();
    node.up = true;
  }

  private void fatal(Fatal.Reason reason, String message, Throwable cause) {
    LOG.error("fatal: {}: {}", reason, message, cause);
    fatals.add(reason + ": " + message + ": " + cause);
  }

  /** Returns the fatal errors that servers reported since the start. */
  List<String> fatals() {
    return List.copyOf(fatals);
  }

  private Node node(String id) {
    Node node = nodes.get(id);
    if (node == null) {
      throw new IllegalArgumentException("no server " + id + " in " + nodes.keySet());
    }
    return node;
  }

  /** Returns the ids of all servers, including those that are down. */
  List<String> ids() {
    return List.copyOf(nodes.keySet());
  }

  List<String> up() {
    return ids().stream().filter(id -> node(id).up).toList();
  }

  int port(String id) {
    return Member.Endpoint.parse(endpoint(id)).port();
  }

  String endpoint(String id) {
    return node(id).endpoint;
  }

  RaftServer.Division division(String id) {
    return raft.getDivision(RaftPeerId.valueOf(id));
  }

  KvStateMachine stateMachine(String id) {
    return (KvStateMachine) division(id).getStateMachine();
  }

  /** Kills a server as abruptly as possible in one JVM: Ratis stops before the service. */
  void kill(String id) {
    Node node = node(id);
    if (!node.up) {
      return;
    }
    node.up = false;
    raft.killServer(RaftPeerId.valueOf(id));
    closeService(node);
  }

  private static void closeService(Node node) {
    ServerWiring service = node.service;
    node.service = null;
    if (service != null) {
      service.close();
    }
  }

  /** Restarts a server, killing it first if it is running. */
  void restart(String id, boolean wiped) throws IOException {
    kill(id);
    chooseEngine(id);
    raft.launch(RaftPeerId.valueOf(id), wiped);
    attach(id);
  }

  /**
   * Transfers the leadership, as an operator does; returns false if that takes longer than the
   * timeout.
   */
  boolean transfer(String leader, String next, Duration timeout) throws IOException {
    TransferLeadershipRequest request =
        new TransferLeadershipRequest(
            ClientId.randomId(),
            RaftPeerId.valueOf(leader),
            raft.getGroupId(),
            CallId.getAndIncrement(),
            RaftPeerId.valueOf(next),
            timeout.toMillis());
    RaftServer server = raft.getServer(RaftPeerId.valueOf(leader));
    return server.transferLeadership(request).isSuccess();
  }

  void stop(boolean keepData) throws IOException {
    nodes.values().forEach(node -> node.up = false);
    raft.shutdown();
    nodes.values().forEach(MiniServers::closeService);
    for (String id : ids()) {
      if (!keepData) {
        FileUtils.deleteFully(folder(id));
      }
    }
  }

  private File folder(String id) {
    return raft.getStorageDir(RaftPeerId.valueOf(id));
  }

  /** Returns the segment files of a server's log. */
  List<File> segments(String id) {
    File[] files =
        division(id)
            .getRaftStorage()
            .getStorageDir()
            .getCurrentDir()
            .listFiles((folder, name) -> name.startsWith("log_"));
    return files == null ? List.of() : List.of(files);
  }

  long logBytes(String id) {
    return segments(id).stream().mapToLong(File::length).sum();
  }

  /** Returns the state of each server, for a log or an error message. */
  String describe() {
    StringBuilder text = new StringBuilder();
    for (String id : ids()) {
      text.append(id).append(' ').append(describe(id)).append('\n');
    }
    return text.append("fatal: ").append(fatals).toString();
  }

  private String describe(String id) {
    if (!node(id).up) {
      return "is down, its data is in " + folder(id);
    }
    DivisionInfo info = division(id).getInfo();
    KvState state = stateMachine(id).state();
    KvState.DigestAt digest = state.digest();
    var snapshot = stateMachine(id).getLatestSnapshot();
    return String.format(
        "%s %s, term %d, leader %s, log to %d, committed %d, applied %d, snapshot %s,"
            + " digest %016x at %d, %d keys, %d sessions, %d duplicates, log of %d bytes in %s",
        info.getCurrentRole(),
        info.getLifeCycleState(),
        info.getCurrentTerm(),
        info.getLeaderId(),
        division(id).getRaftLog().getNextIndex() - 1,
        division(id).getRaftLog().getLastCommittedIndex(),
        info.getLastAppliedIndex(),
        snapshot == null ? "none" : snapshot.getTermIndex(),
        digest.digest(),
        digest.index(),
        state.keys(),
        state.sessions(),
        state.duplicates(),
        logBytes(id),
        folder(id));
  }
}
