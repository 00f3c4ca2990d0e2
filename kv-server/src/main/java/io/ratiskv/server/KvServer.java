package io.ratiskv.server;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.DirectMemory;
import io.ratiskv.protocol.FeatureLevel;
import io.ratiskv.protocol.FrameLogs;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RaftConfig;
import io.ratiskv.ratis.RatisVersion;
import io.ratiskv.ratis.server.RatisServer;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.ratis.storage.InitPermission;
import io.ratiskv.server.admin.RatisTools;
import io.ratiskv.server.bootstrap.CopyCheck;
import io.ratiskv.server.bootstrap.FirstStart;
import io.ratiskv.server.bootstrap.MemberDataLostException;
import io.ratiskv.server.bootstrap.MembershipWatch;
import io.ratiskv.server.bootstrap.PeerReleaseCheck;
import io.ratiskv.server.bootstrap.Rejoin;
import io.ratiskv.server.bootstrap.ServersSetting;
import io.ratiskv.server.config.Deployment;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.PlainText;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.server.config.TestHooks;
import io.ratiskv.server.http.HttpData;
import io.ratiskv.server.http.HttpServer;
import io.ratiskv.server.monitor.ServerRelease;
import io.ratiskv.server.monitor.StatusReport;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.database.DatabaseProvider;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.FileDescriptors;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.runtime.TaskMonitor;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** One server of a cluster: its data directory, its Ratis server, and the client service. */
public final class KvServer implements AutoCloseable {
  private final ServerContext context;
  private final DataDirectory directory;
  private final PeerGate gate;
  private final RatisServer raft;
  private final ServerWiring service;
  private final MembershipWatch membership;

  private KvServer(
      ServerContext context,
      DataDirectory directory,
      PeerGate gate,
      RatisServer raft,
      ServerWiring service,
      MembershipWatch membership) {
    this.context = context;
    this.directory = directory;
    this.gate = gate;
    this.raft = raft;
    this.service = service;
    this.membership = membership;
  }

  /**
   * Starts a server. Returns when its ports are open; it may not be connected to its peers yet. On
   * its first start it waits for all servers of the new cluster or, if it joins a cluster, for the
   * leader. If it rejoins automatically, it waits until it has caught up. Interrupting the thread
   * aborts the wait.
   *
   * @param fatal notified when the server must stop because of a failure
   * @throws MemberDataLostException if the data directory is empty, but the server was a member
   *     before and cannot rejoin automatically
   * @throws IOException if startup fails, for example because the data directory is unusable or a
   *     port is in use; the message gives the cause and the remedy
   * @throws IllegalArgumentException if the data was moved or copied, and the members in {@code
   *     config} lack one of its members or lead to its running original; if a member runs a release
   *     that is too old; or if the cluster has access rules, and this server has none
   */
  public static KvServer start(ServerConfig config, Fatal fatal) throws IOException {
    return start(config, fatal, other -> true);
  }

  /**
   * Starts a server like {@link #start(ServerConfig, Fatal)}, which is {@link Deployment#EMBEDDED},
   * with the requirements of another deployment.
   */
  public static KvServer start(ServerConfig config, Deployment deployment, Fatal fatal)
      throws IOException {
    return start(config, deployment, fatal, other -> true, words -> {});
  }

  /**
   * Starts a server like {@link #start(ServerConfig, Fatal)}, for tests that simulate partitions.
   *
   * @param isReachable whether this server accepts requests from the peer with this id. Called for
   *     each request, on any thread
   */
  public static KvServer start(ServerConfig config, Fatal fatal, Predicate<String> isReachable)
      throws IOException {
    return start(config, fatal, isReachable, words -> {});
  }

  /**
   * Starts a server like {@link #start(ServerConfig, Fatal, Predicate)}, and passes human-readable
   * startup progress to {@code status}.
   */
  public static KvServer start(
      ServerConfig config, Fatal fatal, Predicate<String> isReachable, Consumer<String> status)
      throws IOException {
    return start(config, Deployment.EMBEDDED, fatal, isReachable, status);
  }

  private static KvServer start(
      ServerConfig config,
      Deployment deployment,
      Fatal fatal,
      Predicate<String> isReachable,
      Consumer<String> status)
      throws IOException {
    FrameLogs.hide();
    ServerRelease.log("starting", config);
    DirectMemory.warnIfLow(LoggerFactory.getLogger(KvServer.class)::warn);
    // Validate before anything is written to disk.
    check(config);
    ServerContext context =
        ServerContext.open(config, deployment, fatal, TestHooks.of(isReachable), status);
    AtomicBoolean isStarting = new AtomicBoolean(true);
    LongSteps steps =
        LongSteps.logged(line -> {
          if (isStarting.get()) {
            context.status().accept(line);
          }
        });
    KvServer server = null;
    try {
      Rejoin rejoin = Rejoin.automatic(config, context.security(), context.status());
      server = rejoin.open(() -> open(config, deployment, context, rejoin, steps));
      String id = server.directory.incarnation().server().server();
      if (!id.equals(config.id())) {
        rejoin.join(
            config.as(id).self(), server.status()::now, server.gate::isClosed, server::hasJoined);
      }
      server.membership.start();
      isStarting.set(false);
      return server;
    } catch (IOException | RuntimeException | Error e) {
      closeAll(server == null ? context : server::close);
      throw e;
    }
  }

  /**
   * Checks the preconditions of {@link #start}, except for the data directory.
   *
   * @throws IOException if a port is in use, a certificate is unusable, the engine is unavailable,
   *     the watch history is too large for the heap, or Ratis has an unsupported version
   */
  public static void check(ServerConfig config) throws IOException {
    RatisVersion.check();
    Stream<Member.Endpoint> ports =
        Stream.of(
            config.clientListener(),
            config.http(),
            config.redis(),
            config.peerListener(),
            config.ratisAdmin());
    for (Member.Endpoint port : ports.filter(Objects::nonNull).toList()) {
      checkFree(port);
    }
    config.storage().checkHeap();
    PlainText.check(config);
    if (config.storage().isOnDisk()) {
      // A joining server accepts connections long before it opens its database.
      var _ = FileDescriptors.PROCESS.databaseFiles();
      DatabaseProvider.find().checkPath(config.data());
    }
    Security.open(config.security()).close();
  }

  private static void checkFree(Member.Endpoint endpoint) throws IOException {
    InetSocketAddress address = endpoint.address();
    if (address.isUnresolved()) {
      throw new IOException("cannot resolve the host name in " + endpoint);
    }
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(address);
    } catch (IOException e) {
      throw new IOException("can't listen on " + endpoint + ": " + e.getMessage(), e);
    }
  }

  /** The resources that are opened before the data directory and closed after it. */
  private record ServerContext(
      Security security,
      @Nullable HttpServer http,
      TestHooks hooks,
      Consumer<String> status,
      Fatal fatal,
      TaskMonitor tasks)
      implements Closeable {
    static ServerContext open(
        ServerConfig config,
        Deployment deployment,
        Fatal fatal,
        TestHooks hooks,
        Consumer<String> status)
        throws IOException {
      Member self = config.self();
      Security security =
          Security.open(config.security(), self.client().host(), self.raft().host());
      try {
        Member.Endpoint port = config.http();
        if (port == null) {
          return new ServerContext(security, null, hooks, status, fatal, TaskMonitor.start(fatal));
        }
        HttpServer http = HttpServer.open(port.address(), security, config.httpHosts());
        if (deployment != Deployment.EMBEDDED) {
          http.awaitData();
        }
        return new ServerContext(
            security, http, hooks, status.andThen(http::starting), fatal, TaskMonitor.start(fatal));
      } catch (IOException | RuntimeException | Error e) {
        security.close();
        throw e;
      }
    }

    void closePort() {
      if (http != null) {
        http.close();
      }
    }

    @Override
    public void close() {
      closePort();
      closeTasks();
    }

    void closeTasks() {
      security.close();
      tasks.close();
    }
  }

  private static KvServer open(
      ServerConfig configured,
      Deployment deployment,
      ServerContext context,
      Rejoin rejoin,
      LongSteps steps)
      throws IOException {
    DataDirectory directory =
        DataDirectory.open(
            configured.data(),
            ServersSetting.identity(configured),
            deployment == Deployment.DEVELOPMENT);
    RatisServer raft = null;
    ServerWiring service = null;
    try {
      becomeMember(configured, directory, context);
      ServerConfig config = configured.as(directory.incarnation().server().server());
      context.status().accept("reading data");
      RaftConfig ratis = RatisMapping.config(config, context.security());
      directory.prepareRaft(ratis.self(), ratis.members(), ratis.storage(), steps);
      AddressBook addresses =
          AddressBook.of(ratis.self(), ratis.members(), directory.storedMembers(ratis.self()));
      CopyCheck.run(config, directory.incarnation().epoch(), addresses, context.security());
      rejoin.check(directory);
      PeerGate gate = new PeerGate(context.hooks().isConnected());
      raft = new RatisServer(ratis, directory, addresses, gate, steps, context.fatal());
      try {
        raft.start();
      } catch (DamagedSnapshotsException e) {
        if (!ratis.storage().isOnDisk()) {
          // Report a corrupt only snapshot as lost data.
          directory.checkNewestSnapshot(steps);
        }
        throw e;
      }
      directory.update(directory.incarnation().asRunning());
      BootstrapState self = FirstStart.state(directory.incarnation());
      if (raft.raft().state().featureLevel() < FeatureLevel.PREVIOUS) {
        PeerReleaseCheck.run(config, self, context.security());
      }
      MembershipWatch membership =
          new MembershipWatch(configured, directory, raft, context.security());
      service =
          new ServerWiring(
              raft.raft(),
              self,
              config.clientListener().address(),
              config.limits(),
              context.security(),
              gate,
              raft.fatal(),
              raft::checkFiles);
      service.start();
      raft.serve(new RatisTools(raft.raft(), context.security().asking(), config.cluster()));
      if (context.http() != null) {
        context.http().show(service.status());
      }
      return new KvServer(context, directory, gate, raft, service, membership);
    } catch (IOException | RuntimeException | Error e) {
      closeAfterFailedStart(service, raft, directory);
      throw e;
    }
  }

  /**
   * Runs the {@link FirstStart}. Once the cluster is known to exist, this removes the permission to
   * create it, even if unused: it must not be there when the volumes are missing one day.
   */
  private static void becomeMember(
      ServerConfig config, DataDirectory directory, ServerContext context) throws IOException {
    try {
      if (!context.hooks().skipsFormerClusterCheck()) {
        MembershipWatch.checkFirstStart(
            config.as(config.id()), directory, context.security(), context.status());
      }
      FirstStart.run(config, directory, context.security(), context.status());
    } catch (MemberDataLostException e) {
      InitPermission.revoke(config.data());
      throw e;
    }
    InitPermission.revoke(config.data());
  }

  /** Retries for a minute while the heap is full, because no caller could close these later. */
  private static void closeAfterFailedStart(
      @Nullable ServerWiring service, @Nullable RatisServer raft, DataDirectory directory)
      throws IOException {
    for (int attemptsLeft = 600; ; attemptsLeft--) {
      try {
        closeAll(
            service == null ? () -> {} : service::abort,
            raft == null ? () -> {} : raft,
            directory::close);
        return;
      } catch (OutOfMemoryError e) {
        if (attemptsLeft == 0) {
          throw e;
        }
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(100));
      }
    }
  }

  /**
   * Transfers leadership to another server, if this server is the leader. Before a shutdown, this
   * saves clients from waiting for an election timeout. Blocks for a few seconds at most.
   *
   * @return the new leader's id; empty if there was no transfer
   */
  public Optional<String> transferLeadership() {
    return service.transferLeadership();
  }

  /**
   * Returns whether this server is an initial member, or has applied the change that adds it. Until
   * then, a failure of the leader can roll that change back. A change that arrives with a snapshot
   * counts at once. Reads the data directory.
   */
  public boolean hasJoined() throws IOException {
    try {
      return directory.incarnation().status() == Incarnation.Status.INITIAL
          || directory.wasMember();
    } catch (DataDirectoryException e) {
      // A full disk empties the file of members until RaftMetaGuard has restored it.
      return false;
    }
  }

  /** Returns the source of this server's status, readiness and metrics. */
  public StatusReport status() {
    return service.status();
  }

  /** Returns the registry behind {@code /metrics}, to which the process may add metrics. */
  public PrometheusRegistry metrics() {
    return service.status().metrics();
  }

  /** Sets the handler for {@code /kv/} requests. Does nothing if there is no HTTP port. */
  public void serve(HttpData handler) {
    if (context.http() != null) {
      context.http().serve(handler);
    }
  }

  /** Stops like {@link #kill}, and leaves the files as a crash does. For tests. */
  public void crash() throws IOException {
    abort(raft::abandonState);
  }

  /**
   * Stops without replying to pending requests. Used after a failure and in tests. If the state is
   * intact, this saves the change history. After an {@link Error}, it may be called again.
   */
  public void kill() throws IOException {
    abort(() -> {});
  }

  private void abort(Closeable beforeRaft) throws IOException {
    closeAll(
        membership,
        context::closePort,
        gate::close,
        service::abort,
        beforeRaft,
        raft,
        directory::close,
        context::closeTasks);
  }

  /** Waits a few seconds for pending requests to complete, then stops. */
  @Override
  public void close() throws IOException {
    closeAll(
        membership,
        context::closePort,
        service::close,
        raft,
        directory::close,
        context::closeTasks);
  }

  /** Closes all parts, even if some fail; then throws the first failure. */
  private static void closeAll(Closeable... parts) throws IOException {
    Throwable failure = null;
    for (Closeable part : parts) {
      try {
        part.close();
      } catch (IOException | RuntimeException | Error e) {
        if (failure == null) {
          failure = e;
        } else if (!failure.equals(e)) {
          failure.addSuppressed(e);
        }
      }
    }
    if (failure instanceof IOException e) {
      throw e;
    }
    if (failure instanceof RuntimeException e) {
      throw e;
    }
    if (failure instanceof Error e) {
      throw e;
    }
  }
}
