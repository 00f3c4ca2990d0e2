package io.ratiskv.ratis.server;

import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.ratis.storage.RaftMetaGuard;
import io.ratiskv.statemachine.DamagedSnapshotsException;
import io.ratiskv.statemachine.Fatal;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;

/** Starts and ends the Ratis server of one data folder. */
public final class RatisServer implements Closeable {
  static {
    // Ratis would end the process when it can't open a port. The call also replaces the handler of
    // uncaught exceptions.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  private final RaftGroupId group;
  private final PeerGate gate;
  private final RaftMetaGuard guard;
  private final RaftServer server;
  private final AtomicReference<@Nullable FormerCluster> formerCluster = new AtomicReference<>();
  private volatile RaftServer.@Nullable Division started;

  /**
   * Creates a server that waits for {@link #start}.
   *
   * @param folder its files were checked
   * @param gate closed when this server stops or fails
   * @param fatal told when the server must end because of a failure. The gate is closed first
   */
  public RatisServer(RaftConfig config, DataDirectory folder, PeerGate gate, Fatal fatal)
      throws IOException {
    this.group = folder.incarnation().raftGroup();
    this.gate = gate;
    this.guard = new RaftMetaGuard(folder, gate::close, fatal);
    guard.reserve();
    RaftProperties properties = new RaftProperties();
    RaftSettings.apply(properties, config.segmentBytes());
    RaftSettings.electionTimeout(properties, config.electionTimeout());
    RaftSettings.storage(properties, folder.raft());
    RaftPorts ports = new RaftPorts(config.peerPort(), config.adminPort(), gate);
    Parameters parameters = ports.configure(properties);
    FormerCluster.Watch watch = new FormerCluster.Watch(config.self(), group, formerCluster::set);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (builder, types) -> {
          NettyServerBuilder port = ports.customize(builder, types);
          return types.contains(GrpcServices.Type.SERVER) ? port.intercept(watch) : port;
        });
    this.server =
        RaftServer.newBuilder()
            .setServerId(RaftPeerId.valueOf(config.self().id()))
            .setGroup(RaftGroup.valueOf(group, firstMembers(config, folder)))
            .setParameters(parameters)
            .setProperties(properties)
            .setStateMachineRegistry(
                id ->
                    new KvStateMachine(
                        config.snapshots(), guard, guard::membersWritten, guard::persistVote))
            // The default, FORMAT, fails on a folder that is there.
            .setOption(RaftStorage.StartupOption.RECOVER)
            .build();
  }

  /**
   * Ratis prefers the members in the log or a snapshot. A server that joins has none, so it can't
   * vote or become a candidate before the leader has sent them.
   */
  private static List<RaftPeer> firstMembers(RaftConfig config, DataDirectory folder) {
    return folder.incarnation().status() == Incarnation.Status.JOINED
        ? List.of()
        : config.members().stream().map(Peer::raftPeer).toList();
  }

  /**
   * Starts the server. Returns when its ports are open.
   *
   * @throws DamagedSnapshotsException if no snapshot can be used
   * @throws IOException if it can't start; it has to be closed then
   */
  public void start() throws IOException {
    try {
      guard.start(server, group);
      server.start();
      RaftServer.Division division = server.getDivision(group);
      started = division;
      // Fails now rather than at the first message of a leader.
      PeerInterceptor.attach(division);
    } catch (IOException | RuntimeException e) {
      // Ratis wraps the state machine's exceptions.
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        if (cause instanceof DamagedSnapshotsException damaged) {
          throw damaged;
        }
      }
      if (e instanceof ExitUtils.ExitException && e.getCause() instanceof IOException taken) {
        throw new IOException("can't listen on the peer port: " + taken.getMessage(), taken);
      }
      throw e;
    }
  }

  /** The running server, as the service sees it. */
  public RatisRaft raft() throws IOException {
    return new RatisRaft(server.getDivision(group));
  }

  /**
   * Returns another cluster whose leader has treated this server as a member since the last call,
   * if any. The claim is not verified.
   */
  public Optional<FormerCluster> pollFormerCluster() {
    return Optional.ofNullable(formerCluster.getAndSet(null));
  }

  /** Ends the server after a failure, with the files that its next start needs. */
  public Fatal fatal() {
    return guard;
  }

  /** Puts back what Ratis should have written. To be called a few times a second. */
  public void checkFiles() {
    guard.check();
  }

  @Override
  public void close() throws IOException {
    gate.close();
    // Already before Ratis is closed, which can take long.
    guard.checkStopped();
    awaitRoleChange();
    server.close();
    guard.checkStopped();
  }

  /**
   * Ratis changes its role under the division's monitor, but closes without it. A step-down that
   * overlaps the close would start a follower thread that never stops.
   */
  private void awaitRoleChange() {
    RaftServer.Division division = started;
    if (division != null) {
      synchronized (division) {
        started = null;
      }
    }
  }
}
