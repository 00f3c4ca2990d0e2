package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.server.FormerCluster;
import io.ratiskv.ratis.server.RatisRaft;
import io.ratiskv.ratis.server.RatisServer;
import io.ratiskv.ratis.server.election.Standing;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.runtime.Fatal;
import io.ratiskv.statemachine.runtime.TaskThread;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks, on a dedicated thread, that a running server is still a valid member of its cluster. It
 * halts a server that was replaced or removed, or that a {@link FormerCluster} confirms as a
 * member, and warns if the {@code servers} setting is stale.
 */
public final class MembershipWatch implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(MembershipWatch.class);
  private static final Duration PERIOD = Duration.ofMillis(250);

  /** The number of consecutive checks without a leader after which the peers are queried. */
  private static final int LEADERLESS_CHECKS = 12;

  /** The number of checks to skip after verifying a former cluster's claim to this server. */
  private static final int CLAIM_CHECKS = 4;

  private final ServerConfig config;
  private final DataDirectory directory;
  private final RatisServer server;
  private final RatisRaft raft;
  private final PeerAdminClient peers;
  private final ClaimCheck claims;

  /** False after a restore or a join: both leave any former cluster on purpose. */
  private final boolean isBootstrapped;

  private final TaskThread thread = new TaskThread("kv-membership");

  // Confined to the watch's thread.
  private int leaderlessChecks;
  private int checksUntilClaim;
  private List<Peer> lastMembers = List.of();

  /**
   * Creates a watch that is idle until {@link #start}.
   *
   * @param config the settings, with the configured server id
   */
  public MembershipWatch(
      ServerConfig config, DataDirectory directory, RatisServer server, Security security)
      throws IOException {
    this.config = config;
    this.directory = directory;
    this.server = server;
    this.raft = server.raft();
    this.peers = new PeerAdminClient(security.asking());
    this.claims = new ClaimCheck(config, peers);
    this.isBootstrapped =
        directory.incarnation().status() == Incarnation.Status.INITIAL
            && !raft.state().isRestored();
  }

  /**
   * Keeps a server with an empty data directory from bootstrapping a single-server cluster while
   * its former cluster contacts it. Takes a few seconds in that situation; otherwise returns
   * immediately. Servers of a larger cluster ask each other instead ({@link FirstStart}).
   *
   * @throws MemberDataLostException if a cluster counts this server as a member
   */
  public static void checkFirstStart(
      ServerConfig config, DataDirectory directory, Security security, Consumer<String> status)
      throws IOException {
    if (directory.incarnation().isMember() || config.joins() || config.members().size() > 1) {
      return;
    }
    status.accept("checking that no existing cluster has this server as a member");
    ClaimCheck claims = new ClaimCheck(config, new PeerAdminClient(security.asking()));
    FormerCluster former =
        FormerCluster.listen(RatisMapping.config(config, security), claims::verify).orElse(null);
    if (former != null) {
      throw new MemberDataLostException(
          String.format(
              "the data directory %s is empty, but %s is a member of an existing cluster (%s"
                  + " contacted it), so it must not start a new one. If its volume is not mounted,"
                  + " mount it. If its data is lost, %s. To start a new cluster instead, stop all"
                  + " servers of the existing one",
              config.data(), config.id(), former.sender(), former.remedy()));
    }
  }

  public void start() {
    var _ = thread.scheduleWithFixedDelay(this::check, 0, PERIOD.toMillis(), TimeUnit.MILLISECONDS);
  }

  private void check() {
    try {
      checkFormerCluster();
      checkSettings();
      checkStanding();
    } catch (IOException | RuntimeException e) {
      if (!thread.isShutdown() && raft.terminalState().isEmpty()) {
        LOG.warn("Cannot check the membership of {}", raft.id(), e);
      }
    }
  }

  private void checkFormerCluster() {
    if (checksUntilClaim > 0) {
      checksUntilClaim--;
      return;
    }
    FormerCluster former = server.pollFormerCluster().orElse(null);
    if (former == null || !isBootstrapped) {
      return;
    }
    checksUntilClaim = CLAIM_CHECKS;
    if (claims.verify(former) == FormerCluster.Verdict.CONFIRMED && !thread.isShutdown()) {
      halt(
          DataDirectory.Block.SPLIT,
          String.format(
              // A later start appends "and delete FILE".
              "%s is a member of two clusters: the one in its data directory, and a running one"
                  + " that %s belongs to. Either can be the wrong one, for example after a restore,"
                  + " or if servers have started without their volumes. First compare them: 'kv"
                  + " offline verify %s' counts this directory's keys, and 'kv status' those of"
                  + " the running cluster. To give up this directory's data, %s. To keep it, do not"
                  + " rejoin: stop all servers of the running cluster, give them their right data",
              raft.id(), former.sender(), config.data(), former.remedy()));
    }
  }

  private void checkSettings() {
    List<Peer> members = raft.members();
    if (members.equals(lastMembers)) {
      return;
    }
    lastMembers = members;
    ServersSetting.addressWarnings(config, members).forEach(LOG::warn);
    if (!members.stream().allMatch(this::isConfigured)) {
      LOG.warn(
          "The servers setting of {} does not list all members. Update it to {}: if this server"
              + " loses its data, it finds its cluster only through that setting",
          config.id(),
          members.stream()
              .map(each -> AddressBook.isUnknown(each) ? each.id() + "=ADDRESSES" : each.toString())
              .collect(Collectors.joining(",")));
    }
  }

  private boolean isConfigured(Peer member) {
    return config.members().stream()
        .anyMatch(each ->
            MemberNames.isOf(member.id(), each.id())
                || member.client().equals(each.client().toString()));
  }

  private void checkStanding() throws IOException {
    Standing standing = raft.membership().standing();
    if (standing.exits()) {
      leave(raft.members().stream().map(Peer::id).toList());
      return;
    }
    // A joining server has no election timer, so it never notices that its leader is silent.
    boolean hasLeader = raft.leader() != null && standing != Standing.JOINING;
    leaderlessChecks = hasLeader ? 0 : leaderlessChecks + 1;
    if (leaderlessChecks == LEADERLESS_CHECKS) {
      leaderlessChecks = 0;
      checkStillMember(standing);
    }
  }

  /** Halts this server if the leader confirms a removal or replacement that the server missed. */
  private void checkStillMember(Standing standing) throws IOException {
    boolean wasAdded =
        standing == Standing.NEW_HALF ? directory.wasMember() : standing != Standing.JOINING;
    MemberList list = askLeader().orElse(null);
    if (list == null || thread.isShutdown()) {
      return;
    }
    List<String> ids = list.getMembersList().stream().map(ClusterMember::getServer).toList();
    // A server that rejoins is not listed yet when the id that it replaces is retired.
    boolean isRetired =
        list.getRetiredList().stream()
            .anyMatch(id -> wasAdded ? MemberNames.isOf(raft.id(), id) : raft.id().equals(id));
    if (isRetired && !ids.contains(raft.id())) {
      leave(ids);
    }
  }

  private Optional<MemberList> askLeader() {
    Map<String, String> others = new HashMap<>(raft.endpoints());
    others.remove(raft.id());
    return peers
        .of(new ClusterIdentity(config.cluster(), directory.incarnation().epoch()))
        .findLeader(config, others.values())
        .map(PeerAdminClient.Leader::members);
  }

  /** Halts this server, whose cluster has these members instead. */
  private void leave(List<String> ids) {
    if (ids.stream().anyMatch(id -> MemberNames.isOf(id, config.id()))) {
      halt(DataDirectory.Block.REPLACED, Rejoin.staleData(raft.id(), ids));
    } else {
      halt(Fatal.Reason.REMOVED, "it is no longer a member of its cluster");
    }
  }

  private void halt(DataDirectory.Block block, String message) {
    try {
      directory.block(block, message);
    } catch (IOException e) {
      LOG.warn("Cannot record the membership conflict in {}: {}", config.data(), e.toString());
    }
    halt(Fatal.Reason.MEMBERSHIP_CONFLICT, message);
  }

  private void halt(Fatal.Reason reason, String message) {
    thread.shutdown();
    server.fatal().halt(reason, message, new IllegalStateException(message));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
