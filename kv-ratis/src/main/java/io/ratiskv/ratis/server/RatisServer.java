package io.ratiskv.ratis.server;

import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.ToolRequests;
import io.ratiskv.ratis.server.log.ApplyingThread;
import io.ratiskv.ratis.server.log.LogWorkarounds;
import io.ratiskv.ratis.server.log.WritingThread;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.transport.DivisionWorkarounds;
import io.ratiskv.ratis.server.transport.RaftPorts;
import io.ratiskv.ratis.storage.CommitRecord;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.ratis.storage.RaftMetaGuard;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.Closeable;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.util.ExitUtils;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;

/** Starts and stops the Ratis server of one data directory. */
public final class RatisServer implements Closeable {
  static {
    // Ratis would exit the process if it cannot open a port. Disabling that also replaces the
    // default uncaught exception handler, so restore the handler.
    Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
    ExitUtils.disableSystemExit();
    Thread.setDefaultUncaughtExceptionHandler(handler);
  }

  private final RaftGroupId group;
  private final PeerGate gate;
  private final StorageWatch files;
  private final CommitRecorder recorder;
  private final RaftMetaGuard guard;
  private final RaftPorts ports;
  private final RaftServer server;
  private final AtomicReference<@Nullable FormerCluster> formerCluster = new AtomicReference<>();
  private volatile RaftServer.@Nullable Division started;
  private volatile @Nullable WritingThread writing;

  /**
   * Creates a server that waits for {@link #start}.
   *
   * @param directory the data directory, whose files must have been checked
   * @param addresses the addresses of the members
   * @param gate closed when this server stops or fails
   * @param steps tracks imports and snapshot transfers
   * @param fatal called when the server must halt because of a failure. The gate is closed first
   */
  public RatisServer(
      RaftConfig config,
      DataDirectory directory,
      AddressBook addresses,
      PeerGate gate,
      LongSteps steps,
      Fatal fatal)
      throws IOException {
    this.group = directory.incarnation().raftGroup();
    this.gate = gate;
    CommitRecord record = new CommitRecord(directory);
    this.files = new StorageWatch(record, fatal);
    this.recorder = new CommitRecorder(record);
    this.guard = new RaftMetaGuard(directory, gate::close, files);
    guard.reserve();
    RaftProperties properties = RaftSettings.withStorage(directory.raft());
    RaftSettings.apply(properties, config.segmentBytes());
    RaftSettings.electionTimeout(properties, config.electionTimeout());
    this.ports = new RaftPorts(config.peerPort(), config.adminPort(), gate, addresses);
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
            // No members: Ratis would fall back to them, however outdated. A founding member has
            // its configuration on disk, and a joining server gets it from the leader.
            .setGroup(RaftGroup.valueOf(group))
            .setParameters(parameters)
            .setProperties(properties)
            .setStateMachineRegistry(id ->
                new KvStateMachine(
                    config.snapshots(),
                    config.storage(),
                    steps,
                    guard,
                    new LogWorkarounds(),
                    guard::membersWritten,
                    guard::persistVote))
            // The default, FORMAT, fails if the directory already exists.
            .setOption(RaftStorage.StartupOption.RECOVER)
            .build();
    if (directory.incarnation().status() != Incarnation.Status.JOINED) {
      ports.links.addresses.prefer(server, config.members().stream().map(Peer::raftPeer).toList());
    }
    if (addresses.hasClusterMoved()) {
      // Ratis keeps the first address that it gets for an id, and is about to read the stored ones.
      server.getServerRpc().addRaftPeers(addresses.atStart().stream().map(Peer::raftPeer).toList());
    }
  }

  /**
   * Starts the server. Returns when its ports are open.
   *
   * @throws DamagedSnapshotsException if no snapshot can be used
   * @throws IOException if the server cannot start; the caller must still close it
   */
  public void start() throws IOException {
    try {
      guard.start(server, group);
      RaftServer.Division division = server.getDivision(group);
      started = division;
      DivisionWorkarounds.start(division);
      writing = new WritingThread(division);
      files.start(division);
      RaftLog log = division.getRaftLog();
      recorder.start(log::getLastCommittedIndex, log::getSnapshotIndex);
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
      if (e instanceof CompletionException && e.getCause() instanceof IOException failure) {
        throw failure;
      }
      throw e;
    }
  }

  /** Returns the service's view of the running server. */
  public RatisRaft raft() throws IOException {
    return new RatisRaft(server.getDivision(group), ports.addresses);
  }

  /** Sets what executes the requests of Ratis's tools. Until then, they can only show the group. */
  public void serve(ToolRequests tools) {
    ports.tools = tools;
  }

  /** Ends all reads, and makes {@link #close} save nothing that a crash would lose. */
  public void abandonState() {
    files.abandon();
    RaftServer.Division division = started;
    if (division != null) {
      ((KvStateMachine) division.getStateMachine()).applied().abandon();
    }
  }

  /**
   * Returns another cluster whose leader has treated this server as a member since the last call,
   * if any. The claim is not verified.
   */
  public Optional<FormerCluster> pollFormerCluster() {
    return Optional.ofNullable(formerCluster.getAndSet(null));
  }

  /**
   * Returns the handler that halts the server after a failure. It first restores the files that the
   * next start needs.
   */
  public Fatal fatal() {
    return guard;
  }

  /**
   * Restores metadata files that Ratis failed to write, and halts the server if nothing writes its
   * log any more or its files are gone. Call it twice a second, from one thread.
   */
  public void checkFiles() {
    if (files.check(guard)) {
      guard.check();
    }
    WritingThread thread = writing;
    if (thread != null && thread.hasDied()) {
      writing = null;
      String message = "the thread that writes the Raft log has died, probably in a full heap";
      guard.halt(Fatal.Reason.LOG_FAILED, message, new IllegalStateException(message));
    }
  }

  @Override
  public void close() throws IOException {
    gate.close();
    // Restore the metadata files now too, because closing Ratis can take a long time.
    guard.checkStopped();
    RaftServer.Division division = started;
    try (recorder) {
      awaitRoleChange();
      if (division == null) {
        server.close();
      } else {
        new ApplyingThread(division).watchWhileClosing(server);
        awaitClosed(division);
      }
      InterruptedClose.complete(server, group);
      guard.checkStopped();
    }
    files.stopped();
  }

  /**
   * Waits up to ten seconds if Ratis has begun to close itself on another thread. Its {@code close}
   * then returns immediately, while that thread still uses the files.
   */
  private static void awaitClosed(RaftServer.Division division) {
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
    while (division.getInfo().getLifeCycleState() == LifeCycle.State.CLOSING
        && System.nanoTime() - endNanos < 0
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
    }
  }

  /**
   * Waits for a role change in progress. Ratis changes its role under the division's monitor, but
   * closes without it. A step-down that overlaps the close would start a follower thread that never
   * stops.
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
