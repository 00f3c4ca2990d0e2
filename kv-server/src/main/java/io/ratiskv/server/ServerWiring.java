package io.ratiskv.server;

import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.v1.BootstrapState;
import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.metrics.RatisRegistries;
import io.ratiskv.ratis.server.LeadershipTransfer;
import io.ratiskv.ratis.server.RaftHealth;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.Snapshots;
import io.ratiskv.ratis.server.UnreachablePeers;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.server.admin.AdminHandler;
import io.ratiskv.server.admin.DefaultDataLimit;
import io.ratiskv.server.admin.FeatureLevelUpgrade;
import io.ratiskv.server.admin.MemberDisks;
import io.ratiskv.server.admin.Membership;
import io.ratiskv.server.admin.ReplicatedParameters;
import io.ratiskv.server.admin.ServerReports;
import io.ratiskv.server.bootstrap.PeerAdminClient;
import io.ratiskv.server.grpc.ClientPort;
import io.ratiskv.server.grpc.ClusterCheck;
import io.ratiskv.server.grpc.ReplyMemory;
import io.ratiskv.server.monitor.BackupProgress;
import io.ratiskv.server.monitor.DiskUsage;
import io.ratiskv.server.monitor.LastBackup;
import io.ratiskv.server.monitor.OtherMembers;
import io.ratiskv.server.monitor.RecentLoad;
import io.ratiskv.server.monitor.ServerGauges;
import io.ratiskv.server.monitor.SpaceWarnings;
import io.ratiskv.server.monitor.StatusReport;
import io.ratiskv.server.relay.Relay;
import io.ratiskv.service.client.KvGrpcService;
import io.ratiskv.service.client.OpenSessions;
import io.ratiskv.service.client.RequestMetrics;
import io.ratiskv.service.client.Scans;
import io.ratiskv.service.client.Watches;
import io.ratiskv.service.commit.ClusterClock;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.ExpiryTrigger;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.commit.ServiceLimits;
import io.ratiskv.service.diagnostics.DiagnosticsHandler;
import io.ratiskv.service.metrics.Metrics;
import io.ratiskv.service.readindex.PeerHandler;
import io.ratiskv.service.readindex.ReadIndex;
import io.ratiskv.service.security.CallOrigin;
import io.ratiskv.service.security.ClientLimits;
import io.ratiskv.service.security.Credentials;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.runtime.DaemonThreads;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.TaskThread;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the service, its client port, the administration and the monitoring to one Ratis server
 * in this process, and runs their periodic checks. It neither starts nor stops the Ratis server.
 */
public final class ServerWiring implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ServerWiring.class);

  /** How long {@link #close} waits for requests in progress. */
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** The delay between two runs of the periodic checks. */
  private static final Duration PERIOD = Duration.ofMillis(500);

  private final Committer committer;
  private final ReadIndex readIndex;
  private final Scans scans;
  private final Watches watches;
  private final DiagnosticsHandler diagnostics;
  private final LeadershipTransfer leadershipTransfer;
  private final DiskUsage disk;
  private final MemberDisks memberDisks;
  private final ReplyMemory replies;
  private final DefaultDataLimit defaultLimit;
  private final StatusReport status;
  private final Server server;
  private final InetSocketAddress address;
  private final RatisRaft raft;
  private final Fatal fatal;

  /** The periodic checks. They run sequentially on a dedicated thread, and must not block. */
  private final List<Runnable> checks;

  private final TaskThread checkExecutor = new TaskThread("kv-checks");

  /**
   * Creates a service that accepts no requests until {@link #start}.
   *
   * @param raft the adapter of a running Ratis server
   * @param self the bootstrap state that this server reports to peers, including the cluster name,
   *     the server id and the highest supported feature level
   * @param address the address to listen on; port 0 means any free port
   * @param security the TLS and access settings of the port; null for plaintext
   * @param fatal notified when the server cannot continue
   * @param check an additional check, run twice per second; must not block
   */
  public ServerWiring(
      RatisRaft raft,
      BootstrapState self,
      InetSocketAddress address,
      ServiceLimits limits,
      @Nullable Security security,
      PeerGate gate,
      Fatal fatal,
      Runnable check) {
    this.raft = raft;
    this.address = address;
    this.fatal = fatal;
    ServerIdentity identity = new ServerIdentity(self.getCluster(), self.getServer());
    // A joining server has no state yet, but is already bound to an epoch.
    Supplier<ClusterIdentity> cluster =
        () ->
            new ClusterIdentity(
                self.getCluster(),
                self.getEpoch() == 0 ? raft.state().clusterEpoch() : self.getEpoch());
    Credentials outgoing = security == null ? null : security.asking();
    PrometheusRegistry metrics = Metrics.registry();

    leadershipTransfer = new LeadershipTransfer(raft);
    RaftHealth health = new RaftHealth(raft, leadershipTransfer);

    // Writes and reads
    readIndex = new ReadIndex(raft, outgoing, gate);
    FleetLimits fleet =
        FleetLimits.of(security == null ? ClientLimits.DEFAULT : security.config().limits());
    ClusterClock clock = new ClusterClock(raft, System::nanoTime);
    committer = new Committer(limits, fleet, raft, clock, readIndex, metrics, System::nanoTime);

    // Clients
    RequestMetrics requests = new RequestMetrics(metrics);
    OpenSessions sessions =
        new OpenSessions(
            committer, raft, fleet, requests, limits.streamRequests(), System::nanoTime);
    scans = new Scans(identity, committer, raft, clock, requests, limits.scans(), Scans.TIMEOUT);
    int maxWatches = fleet.scale(limits.watches());
    watches =
        new Watches(
            identity, committer, raft, requests, maxWatches, limits.watchBytes(), Watches.PROGRESS);
    KvGrpcService clients =
        new KvGrpcService(
            identity,
            () -> cluster.get().epoch(),
            committer,
            raft,
            clock,
            sessions,
            scans,
            watches,
            security);

    // Monitoring
    diagnostics = new DiagnosticsHandler(committer, raft, clock, clients.clients());
    disk = new DiskUsage(raft);
    memberDisks = new MemberDisks(raft, () -> disk.sizes().space(), outgoing, cluster);
    UnreachablePeers silent = new UnreachablePeers(raft);
    RecentLoad recent =
        new RecentLoad(
            () -> raft.state().operations().all(),
            requests::writes,
            () -> health.progress().hasCaughtUp(),
            System::nanoTime);
    LastBackup lastBackup = new LastBackup(raft.logDirectory().resolveSibling("last-backup"));
    status =
        new StatusReport(
            identity,
            metrics,
            raft,
            committer,
            requests,
            disk,
            recent,
            silent,
            health,
            lastBackup,
            new BackupProgress(metrics),
            checkExecutor::busyTime,
            security == null ? List::of : security::rulesDigests);
    SpaceWarnings spaceWarnings = new SpaceWarnings();
    metrics.register(new ServerGauges(status, limits, fleet, sessions, scans, watches, security));
    metrics.register(RatisRegistries.of(raft.ratisMemberId()));

    // Administration
    Snapshots snapshots = new Snapshots(raft);
    ReplicatedParameters parameters = new ReplicatedParameters(committer);
    PeerAdminClient others = new PeerAdminClient(outgoing);
    defaultLimit =
        new DefaultDataLimit(
            limits,
            raft.logDirectory().resolveSibling("data-limit"),
            raft.state().isRestored(),
            disk::sizes,
            () -> DataDirectory.setAsideBytes(raft.logDirectory()),
            () ->
                raft.isMember()
                    ? others.of(cluster.get()).otherStates(self, raft.endpoints())
                    : Map.of(self.getServer(), Optional.empty()),
            committer.dataLimit()::setDerived);
    ServerReports reports = new ServerReports(() -> others.of(cluster.get()));
    raft.membership().checkNewServersWith(reports);
    AdminHandler admin =
        new AdminHandler(
            status,
            parameters,
            snapshots,
            new Membership(raft, parameters, reports, reports::featureLevel),
            leadershipTransfer,
            () -> memberDisks.addTo(defaultLimit.addTo(self)),
            new OtherMembers(endpoint -> others.of(cluster.get()).status(endpoint)));
    FeatureLevelUpgrade upgrade =
        new FeatureLevelUpgrade(
            raft,
            committer,
            members -> others.of(cluster.get()).otherStates(self, members).values(),
            DaemonThreads.pool("kv-feature-level", 1));

    checks =
        List.of(
            raft.membership()::checkElectionTimer,
            health::check,
            sessions::check,
            clients::announceLeader,
            clients.clients()::check,
            snapshots::check,
            new ExpiryTrigger(() -> raft.state().nextExpiryMillis(), committer, raft, clock)::check,
            silent::check,
            recent::measure,
            () -> spaceWarnings.check(status),
            memberDisks::poll,
            () -> committer.adaptTo(memberDisks.limiting()),
            upgrade::check,
            check);
    raft.onLeaderChange(() -> checkExecutor.execute(() -> run(clients::announceLeader)));
    replies = new ReplyMemory(raft::isLeader);
    Relay relay = new Relay(raft, outgoing, gate, metrics);
    var port =
        ClientPort.open(address, security)
            // Handlers only validate, queue and submit requests, which is cheaper than a thread
            // handoff.
            .directExecutor()
            .addTransportFilter(relay)
            .intercept(new ClusterCheck(cluster))
            .intercept(replies);
    server =
        ClientPort.build(
            port,
            ServerInterceptors.intercept(clients, CallOrigin.interceptor(), relay),
            ServerInterceptors.intercept(diagnostics, relay),
            ServerInterceptors.intercept(admin, relay),
            new PeerHandler(raft, gate).bindService());
  }

  /**
   * Starts serving clients.
   *
   * @throws IOException if the address cannot be bound; the message gives the address and the cause
   */
  public void start() throws IOException {
    try {
      ClientPort.listen(server, address);
    } catch (IOException e) {
      closeParts();
      throw e;
    }
    committer.adaptTo(memberDisks.limiting());
    committer.start(fatal);
    defaultLimit.start();
    checkExecutor.every(PERIOD, this::check);
  }

  private void check() {
    if (raft.terminalState().isEmpty()) {
      checks.forEach(this::run);
    } else {
      reportTermination(
          new IllegalStateException("the state of the Ratis server is " + raft.terminalState()));
    }
  }

  /** Runs one check. Its failure does not affect the others. */
  private void run(Runnable check) {
    try {
      check.run();
    } catch (RuntimeException e) {
      // If Ratis has closed its log meanwhile, the next run reports that.
      if (raft.terminalState().isEmpty()) {
        LOG.error("a periodic check of the server failed", e);
      }
    }
  }

  /**
   * Reports a fatal error because Ratis has closed its division. Ratis does so without notification
   * after some faults. The process would otherwise keep running without serving any client.
   */
  private void reportTermination(Exception cause) {
    checkExecutor.shutdown();
    fatal.halt(
        Fatal.Reason.DIVISION_CLOSED,
        "Ratis has shut down ("
            + cause.getMessage()
            + "). The logger org.apache.ratis reports the cause",
        cause);
  }

  /** Returns the source of this server's status, readiness and metrics. */
  StatusReport status() {
    return status;
  }

  /**
   * Transfers leadership if this server is the leader and another is eligible. Blocks for a few
   * seconds at most.
   *
   * @return the new leader; empty if the leadership was not transferred
   */
  Optional<String> transferLeadership() {
    // Log the current cluster time first: the next leader may have restarted since the last entry.
    var _ = committer.submitEmpty();
    watches.reportVersion();
    return leadershipTransfer.beforeStop();
  }

  /**
   * Stops accepting requests, waits a few seconds for those in progress, and closes client streams.
   */
  @Override
  public void close() {
    checkExecutor.shutdownNow();
    try {
      committer.close(TIMEOUT);
      watches.reportVersion();
      server.shutdown().awaitTermination(100, TimeUnit.MILLISECONDS);
      server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    } catch (InterruptedException e) {
      server.shutdownNow();
      Thread.currentThread().interrupt();
    }
    closeParts();
  }

  /** Closes client connections without replying to pending requests. */
  void abort() {
    checkExecutor.shutdownNow();
    server.shutdownNow();
    closeParts();
    try {
      committer.close(Duration.ZERO);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void closeParts() {
    defaultLimit.close();
    memberDisks.close();
    replies.close();
    disk.close();
    readIndex.close();
    scans.close();
    watches.close();
    diagnostics.close();
  }
}
