package io.ratiskv.server.bootstrap;

import io.ratiskv.protocol.ClusterIdentity;
import io.ratiskv.protocol.v1.AddMemberRequest;
import io.ratiskv.protocol.v1.ClusterMember;
import io.ratiskv.protocol.v1.MemberList;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.MemberNames;
import io.ratiskv.ratis.ServerIdentity;
import io.ratiskv.ratis.storage.DataDirectory;
import io.ratiskv.ratis.storage.DataDirectoryException;
import io.ratiskv.ratis.storage.Incarnation;
import io.ratiskv.server.bootstrap.PeerAdminClient.Leader;
import io.ratiskv.server.config.Member;
import io.ratiskv.server.config.RatisMapping;
import io.ratiskv.server.config.ServerConfig;
import io.ratiskv.service.security.Security;
import io.ratiskv.statemachine.snapshot.DamagedSnapshotsException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns a server that lost its data to the cluster, as a new member that replaces its old one.
 *
 * <p>The old member stays in the configuration until the new one has caught up; then a single
 * membership change swaps them. So the cluster never shrinks, and tolerates as many failures as
 * before. The leader makes the change only if it has a quorum, and the old member has not responded
 * for a while.
 *
 * <p>Each step is idempotent, so the procedure can be repeated after a crash at any point.
 */
public final class Rejoin {
  private static final Logger LOG = LoggerFactory.getLogger(Rejoin.class);

  /** How long an automatic rejoin keeps trying without progress. */
  private static final Duration MAX_TIME = Duration.ofHours(1);

  /** How long to look for a leader before checking again whether the cluster still exists. */
  private static final Duration ROUND = Duration.ofSeconds(10);

  /** Retries are counted, not timed, because a start may first wait long for its peers. */
  private static final long MAX_ROUNDS = MAX_TIME.dividedBy(ROUND);

  /** The timeout of one AddMember call. The leader continues the change after it expires. */
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

  /** Rejections are retried, because a newly elected leader may reject a valid request. */
  private static final int MAX_REJECTIONS = 3;

  /** The time between two checks whether this server has applied the change that adds it. */
  private static final Duration PAUSE = Duration.ofMillis(25);

  private static final int PAUSES_BEFORE_RETRY = 8;

  /** Each look at the members adds a log entry, which a member that catches up must apply too. */
  private static final int PAUSES_WHILE_LISTED = 200;

  private final ServerConfig config;
  private final boolean automatic;
  private final Duration timeout;
  private final Consumer<String> status;
  private final PeerAdminClient peers;

  /** The id in the data directory before this rejoin. */
  private final String formerId;

  /** The epoch that the data directory is bound to; 0 while that is unknown. */
  private long epoch;

  private Rejoin(
      ServerConfig config,
      boolean automatic,
      Security security,
      Duration timeout,
      Consumer<String> status) {
    this.config = config;
    this.automatic = automatic;
    this.timeout = timeout;
    this.status = status;
    this.formerId = ServersSetting.identity(config).server();
    this.peers = new PeerAdminClient(security.asking());
  }

  /**
   * Creates an automatic rejoin, which does nothing in cases that need an operator's decision.
   *
   * @param config the configuration, with the server's original id
   * @param status receives what the server is waiting for
   */
  public static Rejoin automatic(ServerConfig config, Security security, Consumer<String> status) {
    return new Rejoin(config, true, security, MAX_TIME, status);
  }

  /**
   * Creates a manual rejoin, for an operator who has declared the server's data lost.
   *
   * @param config the configuration, with the server's previous id
   * @param timeout how long each step may wait for the cluster without progress
   */
  public static Rejoin asked(ServerConfig config, Security security, Duration timeout) {
    return new Rejoin(config, false, security, timeout, words -> {});
  }

  /** Returns whether the failure means that the server's data is lost. */
  public static boolean isDataLost(@Nullable Throwable failure) {
    return failure instanceof DamagedSnapshotsException
        || (failure instanceof DataDirectoryException directory && directory.isDataLost());
  }

  /**
   * Returns whether a rejoin can fix the failure: the data is lost, and there are other members.
   */
  public static boolean canRecover(ServerConfig config, @Nullable Throwable failure) {
    return isDataLost(failure) && config.members().size() > 1;
  }

  public interface Opening<S> {
    S open() throws IOException;
  }

  /**
   * Opens a server. If that fails because its data is lost and auto-rejoin is enabled, prepares the
   * data directory for a new member and retries.
   *
   * @throws DataDirectoryException if the server cannot rejoin automatically
   */
  public <S> S open(Opening<S> opening) throws IOException {
    for (int round = 0; true; round++) {
      try {
        return opening.open();
      } catch (IOException e) {
        if (!config.autoRejoin() || !canRecover(config, e) || round == MAX_ROUNDS) {
          throw e;
        }
        LOG.warn("{} cannot use its data and will try to rejoin: {}", config.id(), e.getMessage());
        if (peers.awaitLeader(config, ROUND, status).isPresent()) {
          var _ = makeRoom(MemberNames.randomId(config.id()));
        }
      }
    }
  }

  /**
   * Rejects the data of a removed server, and old data that reappears after a rejoin, for example
   * on a remounted disk. Skips the check unless a leader responds promptly, because the cluster may
   * need this server for a quorum.
   *
   * @param directory a data directory that is intact
   */
  public void check(DataDirectory directory) throws IOException {
    String self = directory.incarnation().server().server();
    if (!self.equals(config.id())) {
      LOG.info("{} runs as {}, because it lost its data before", config.id(), self);
    }
    // A cluster of another epoch knows nothing about this data, even if it has the same name.
    epoch = directory.incarnation().epoch();
    Leader leader =
        config.autoRejoin() && directory.wasMember() ? ownCluster().presentLeader(config) : null;
    if (leader == null || ids(leader.members()).contains(self)) {
      return;
    }
    List<String> members = ids(leader.members());
    if (leader.members().getMembersList().stream().anyMatch(this::isOwn)) {
      throw new MemberDataLostException(staleData(self, members));
    }
    if (leader.members().getRetiredList().contains(self)) {
      throw MemberDataLostException.retired(self);
    }
  }

  private PeerAdminClient ownCluster() {
    return peers.of(new ClusterIdentity(config.cluster(), epoch));
  }

  static String staleData(String self, List<String> members) {
    return "the data directory is stale: it belongs to "
        + self
        + ", which has since rejoined without it as one of "
        + members;
  }

  /** A numbered id is this server's only if its settings, data or addresses confirm that. */
  private boolean isOwn(ClusterMember member) {
    String id = member.getServer();
    return MemberNames.isOf(id, config.id())
        || (ServersSetting.mayBeOwn(config, id)
            && (id.equals(config.self().id()) || id.equals(formerId) || hasOwnAddresses(member)));
  }

  private boolean hasOwnAddresses(ClusterMember member) {
    return text(member).endsWith("=" + RatisMapping.peer(config.self()).addresses());
  }

  private static List<String> ids(MemberList members) {
    return members.getMembersList().stream().map(ClusterMember::getServer).toList();
  }

  /** Returns the id that an earlier run of this manual rejoin gave the data directory, if any. */
  public Optional<String> earlierId() throws IOException {
    MemberList members = awaitLeader().members();
    if (!formerId.equals(config.id())
        && !members.getRetiredList().contains(formerId)
        && stored(formerId, members).filter(own -> own.isJoining(config.data())).isPresent()) {
      return Optional.of(formerId);
    }
    // A completed run has left an id that neither the settings nor an automatic rejoin explain.
    return members.getMembersList().stream()
        .filter(this::hasOwnAddresses)
        .map(ClusterMember::getServer)
        .filter(id -> !MemberNames.isOf(id, config.id()) && !id.equals(config.self().id()))
        .filter(id -> stored(id, members).isPresent())
        .findAny();
  }

  /**
   * Returns an unused id for a manual rejoin.
   *
   * @throws MemberDataLostException if the cluster has no member that this server can replace
   */
  public String nextId() throws IOException {
    MemberList members = awaitLeader().members();
    String current = replaced(members, "");
    List<String> others = new ArrayList<>(ids(members));
    others.remove(current);
    others.addAll(ServersSetting.others(config));
    List<String> used = new ArrayList<>(members.getRetiredList());
    used.add(formerId);
    return MemberNames.nextId(config.id(), current, others, used);
  }

  /** Returns the data directory's incarnation, if it has this id in this cluster. */
  private Optional<Incarnation> stored(String id, MemberList members) {
    return Incarnation.of(config.data())
        .filter(own -> own.server().server().equals(id) && own.epoch() == members.getEpoch());
  }

  private Leader awaitLeader() throws IOException {
    return peers
        .awaitLeader(config, timeout, status)
        .orElseThrow(() -> cannot("for " + timeout.toSeconds() + " s there was no leader"));
  }

  /**
   * Moves the server's data aside, and assigns its data directory to the new member. First verifies
   * that the cluster can accept the new member, and that its data can fit into the heap.
   *
   * @param id the id of the new member
   * @return the new location of the old data; empty if there was none
   * @throws MemberDataLostException if the cluster has no member that this server can replace
   * @throws IllegalArgumentException if the id was used before
   */
  public Optional<Path> makeRoom(String id) throws IOException {
    Leader leader = awaitLeader();
    MemberList members = leader.members();
    epoch = members.getEpoch();
    if (members.getRetiredList().contains(id)) {
      throw new IllegalArgumentException(
          "the id " + id + " belonged to a removed member and cannot be reused");
    }
    if (ids(members).contains(id) && stored(id, members).isEmpty()) {
      throw new IllegalArgumentException("the id " + id + " belongs to a member");
    }
    String replaced = replaced(members, id);
    peers.checkHeap(config, leader);
    String owner = ServersSetting.identity(config).server();
    Optional<Path> aside =
        DataDirectory.setAside(
            config.data(),
            new ServerIdentity(
                config.cluster(), MemberNames.isOf(owner, config.id()) ? config.id() : owner),
            new ServerIdentity(config.cluster(), id),
            members.getEpoch(),
            automatic);
    LOG.warn("{} is rejoining as {}, replacing {}", config.id(), id, replaced);
    aside.ifPresent(path -> LOG.warn("its old data was moved to {}", path));
    return aside;
  }

  /** Tells whether the new member has applied the change that adds it. */
  public interface Applied {
    boolean get() throws IOException;
  }

  /**
   * Adds the new member, and returns when it has caught up and applied that change. Until then, a
   * failure of the leader can roll the change back, even if the leader has listed the member.
   *
   * @param self the new member, which must be running
   * @param selfStatus returns the status of the new member, which shows its progress
   * @param failed returns whether the new member has failed, which aborts the attempt
   * @throws MemberDataLostException if the cluster rejects the change, or the member makes no
   *     progress
   */
  public void join(
      Member self, Supplier<ServerStatus> selfStatus, BooleanSupplier failed, Applied applied)
      throws IOException {
    if (applied.get()) {
      return;
    }
    CatchUpTimeout catchUp = new CatchUpTimeout(timeout, selfStatus.get(), System.nanoTime());
    Duration round = timeout.compareTo(ROUND) < 0 ? timeout : ROUND;
    boolean hasAdvanced = false;
    int rejections = 0;
    while (!failed.getAsBoolean()) {
      Leader leader = ownCluster().awaitLeader(config, round, status).orElse(null);
      String obstacle = "it has not received the change that adds it";
      int pauses = PAUSES_BEFORE_RETRY;
      if (leader == null) {
        obstacle = "there is no leader";
      } else if (ids(leader.members()).contains(self.id())) {
        pauses = PAUSES_WHILE_LISTED;
      } else {
        try {
          add(leader, self, hasAdvanced);
          pauses = PAUSES_WHILE_LISTED;
        } catch (StatusRuntimeException e) {
          obstacle = e.getStatus().getDescription();
          rejections += e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION ? 1 : 0;
        }
      }
      for (; pauses > 0 && !applied.get() && !failed.getAsBoolean(); pauses--) {
        PeerAdminClient.pause(PAUSE);
      }
      if (applied.get()) {
        LOG.info("{} is now a voting member", self.id());
        return;
      }
      hasAdvanced = catchUp.restartIfAdvanced(selfStatus.get(), System.nanoTime());
      if (rejections == MAX_REJECTIONS || catchUp.hasExpired(System.nanoTime())) {
        throw cannot(obstacle);
      }
      if (!hasAdvanced) {
        LOG.warn("{} is not added yet: {}", self.id(), obstacle);
      }
    }
    throw new IOException(self.id() + " stopped before it had copied all data from the cluster");
  }

  private void add(Leader leader, Member self, boolean isQuiet) throws MemberDataLostException {
    ClusterMember.Builder member =
        ClusterMember.newBuilder()
            .setServer(self.id())
            .setEndpoint(self.client().toString())
            .setRaftEndpoint(self.raft().toString());
    String replaced = replaced(leader.members(), self.id());
    if (!isQuiet) {
      LOG.info("{} is catching up to replace {}", self.id(), replaced);
    }
    peers.add(
        leader,
        AddMemberRequest.newBuilder().setMember(member).setReplaced(replaced).build(),
        CALL_TIMEOUT);
  }

  /** Returns the id of the member to replace; empty if an operator has already removed it. */
  private String replaced(MemberList members, String self) throws MemberDataLostException {
    for (ClusterMember member : members.getMembersList()) {
      if (isOwn(member)
          && !member.getServer().equals(self)
          && (!automatic || hasOwnAddresses(member))) {
        return member.getServer();
      }
    }
    boolean mayHaveMember =
        ids(members).stream()
            .anyMatch(id -> !id.equals(self) && ServersSetting.mayBeOwn(config, id));
    if (!automatic && !mayHaveMember && members.getRetiredList().contains(config.id())) {
      return "";
    }
    MemberDataLostException.throwIfRemoved(config.id(), members);
    String remedy =
        members.getMembersList().stream()
            .filter(this::hasOwnAddresses)
            .findAny()
            .map(member -> MemberNames.nameOf(member.getServer()))
            .map(name ->
                ". If this server is " + name + ", set id and its entry in servers to that name")
            .orElse("");
    throw cannot(
        "the cluster has no member "
            + config.self()
            + ". Its members are "
            + members.getMembersList().stream().map(Rejoin::text).collect(Collectors.joining(","))
            + remedy);
  }

  /** Formats a member like {@link Member#toString}. */
  private static String text(ClusterMember member) {
    return member.getServer() + "=" + member.getEndpoint() + "/" + member.getRaftEndpoint();
  }

  private MemberDataLostException cannot(String why) {
    return new MemberDataLostException(config.id() + " cannot rejoin: " + why);
  }
}
