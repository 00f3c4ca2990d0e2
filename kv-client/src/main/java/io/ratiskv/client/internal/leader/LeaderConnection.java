package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.Refusal.SubjectCase;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the leader and maintains the client's main connection to it. Scans and watches use separate
 * connections but get their {@link Route} here, so they fail over with the main connection. Guarded
 * by the engine's lock, except for the methods that scans and watches call.
 */
public final class LeaderConnection {
  private static final ClientLog LOG = ClientLog.of(LeaderConnection.class);

  private static final Failure REQUEST_STALLED =
      new Failure(
          Kind.UNAVAILABLE, "the leader responds to other requests, but has not answered this one");
  private static final Failure LEADER_SLOW =
      new Failure(
          Kind.UNAVAILABLE, "the leader is responsive, but the network or its disks are slow");

  private record TimedFailure(Failure failure, long nanos) {
    static @Nullable Failure since(long nanos, @Nullable TimedFailure past) {
      return past != null && past.nanos - nanos >= 0 ? past.failure : null;
    }
  }

  private final Transport transport;
  private final Tuning tuning;
  private final Connection.Owner owner;
  private final LeaderFinder finder;
  private final ClusterGuard guard;
  private final MemberSearch search;
  private final StaleRoute stale;
  private final Followers followers;

  /** Probes for a direct connection to the leader; null unless the connection is relayed. */
  private @Nullable DirectRoute direct;

  private @Nullable Connection connection;
  private long connectAtNanos = System.nanoTime();

  /** The route for scans and watches; null unless the client is connected to the leader. */
  private volatile @Nullable Route route;

  /** The last route and its leader. The route is cleared if the leader stops responding. */
  private @Nullable Route lastRoute;

  private Leader lastLeader = Leader.getDefaultInstance();

  /** Whether a scan or watch has failed on the route, so that leadership needs to be rechecked. */
  private volatile boolean needsLeaderCheck;

  /** Whether the next connection attempt waits for the guard's survey. */
  private boolean isUndecided;

  /** Whether a fatal failure has occurred since the leader was last reached. */
  private boolean hasGivenUp;

  /** The most recent reason why calls have no response, for error messages. */
  private volatile Failure lastFailure =
      new Failure(Kind.UNAVAILABLE, "no server has responded yet");

  /** The most recent rejection that did not fail the pending calls. */
  private volatile @Nullable TimedFailure refusal;

  /** The most recent failure that a retry cannot fix. */
  private volatile @Nullable TimedFailure fatalFailure;

  /**
   * Creates an instance that is not yet connected.
   *
   * @param onReset runs when the client detects that its cluster was reinitialized or restored;
   *     must not block
   */
  public LeaderConnection(
      ClientSettings settings, Transport transport, Connection.Owner owner, Runnable onReset) {
    this.transport = transport;
    this.tuning = settings.tuning();
    this.owner = owner;
    this.guard = new ClusterGuard(settings, transport, onReset);
    this.finder = new LeaderFinder(settings.endpoints(), tuning);
    this.search = new MemberSearch(guard, finder, tuning);
    this.stale = new StaleRoute(guard, owner, tuning);
    this.followers = new Followers(transport);
  }

  public @Nullable Connection connection() {
    return connection;
  }

  public Tuning tuning() {
    return tuning;
  }

  /** Returns the route to the leader, or null while there is none. Thread-safe. */
  public @Nullable Route route() {
    Route present = route;
    return present != null && guard.isCurrent(present) ? present : null;
  }

  /** Reports that a scan or watch has failed on a route to the leader. Thread-safe. */
  public void failed(Route which) {
    if (which == route) {
      needsLeaderCheck = true;
    }
  }

  public StaleRoute stale() {
    return stale;
  }

  /** Returns the last fatal failure since the given time, or null if calls may keep retrying. */
  public @Nullable Failure fatalFailureSince(long nanos) {
    return TimedFailure.since(nanos, fatalFailure);
  }

  /**
   * Returns why a call that has waited since the given time has no response. A rejection takes
   * precedence, because it is more informative than what follows it, such as a redirect back to the
   * same server.
   */
  public Failure lastFailureSince(long nanos) {
    Failure refused = TimedFailure.since(nanos, refusal);
    return refused == null ? lastFailure : refused;
  }

  /** Returns whether even an idle client reconnects, so that it keeps learning the members. */
  public boolean followsCluster() {
    return guard.hasCluster() && !hasGivenUp;
  }

  /** Keeps standby connections to the followers; see {@link Followers#connectIfDue}. */
  public void prepareFailover(long now) {
    if (connection != null && connection.isReady()) {
      followers.connectIfDue(connection.endpoint(), now);
    }
  }

  /** Returns the time of the next connection attempt, or {@code moment} if that is earlier. */
  public long connectAtOr(long moment) {
    return connectAtNanos - moment < 0 ? connectAtNanos : moment;
  }

  public void connectIfDue(long now) {
    search.proceed(now);
    if (connectAtNanos - now > 0) {
      return;
    }
    if (isUndecided && guard.isSurveying(now)) {
      connectAtNanos = now + tuning.sweepNanos();
      return;
    }
    isUndecided = false;
    ClientMessage hello = guard.hello(true);
    try {
      connection = new Connection(finder.next(now), transport, owner, now);
      connection.send(() -> hello);
    } catch (RuntimeException | Error e) {
      // For example, there is no memory for a new thread.
      lost(new Failure(Kind.UNAVAILABLE, "cannot connect: " + e, e), now);
    }
  }

  /**
   * Updates the connection state from a message, and disconnects if the server is not the leader.
   * Returns whether this message has just confirmed that the server is the leader.
   */
  public boolean received(Connection from, ServerMessage message, long now) {
    if (message.hasRefusal()) {
      refused(from, message.getRefusal(), now);
    } else if (message.hasProgress()) {
      lastFailure = LEADER_SLOW;
    } else if (!message.hasWelcome()) {
      finder.found();
      lastFailure = REQUEST_STALLED;
    } else if (!from.isReady()) {
      welcomed(from, message.getWelcome(), now);
      return from.isReady();
    } else {
      learn(message.getWelcome());
    }
    return false;
  }

  private void welcomed(Connection by, Welcome welcome, long now) {
    ClusterGuard.Rejected rejected = guard.check(by.endpoint(), welcome);
    if (rejected != null) {
      reject(by, rejected.why(), rejected.isFatal(), now);
      return;
    }
    finder.reached(by.endpoint());
    if (!isLeader(welcome)) {
      redirected(by, welcome.getLeader(), now);
      return;
    }
    Endpoint advertised = endpoint(welcome.getLeader());
    // An address other than the advertised one may be a load balancer, which could route the next
    // connection to a follower.
    boolean isOwn = advertised == null || advertised.equals(by.endpoint());
    ClusterGuard.Verdict verdict =
        guard.admit(by.endpoint(), welcome, isOwn ? by.endpoint() : by.endpoint().relay(), now);
    if (verdict instanceof ClusterGuard.Admitted admitted) {
      reachedLeader(by, welcome, admitted.route(), now);
      if (by.endpoint().isRelay() && advertised != null) {
        direct =
            new DirectRoute(
                advertised, welcome.getEpoch(), guard::probe, tuning.silenceNanos() / 2, now);
      }
    } else if (verdict instanceof ClusterGuard.Rejected other) {
      reject(by, other.why(), other.isFatal(), now);
    } else {
      isUndecided = true;
      finder.prefer(by.endpoint());
      leave(
          new Failure(Kind.UNAVAILABLE, "checking that all endpoints belong to one cluster"), now);
    }
  }

  /**
   * Disconnects from a server that the client must not use. Unless the failure is fatal, the server
   * is treated as unreachable.
   */
  private void reject(Connection by, Failure why, boolean isFatal, long now) {
    if (isFatal) {
      giveUp(why, now);
    } else {
      refusal = new TimedFailure(why, now);
      finder.unreachable(by.endpoint(), now);
      lost(why, now);
    }
  }

  /**
   * Returns whether a connection is an unconfirmed attempt at a discovered address. An error then
   * only means that this client cannot use the address, so it is not fatal.
   */
  private boolean isUnverifiedHint(Connection to) {
    return !to.isReady() && !guard.isConfigured(to.endpoint().direct());
  }

  private void reachedLeader(Connection by, Welcome welcome, Route admitted, long now) {
    by.setReady(welcome);
    hasGivenUp = false;
    refusal = null;
    needsLeaderCheck = false;
    search.stop();
    learn(welcome);
    followers.leaderReached(by.endpoint(), now);
    finder.expectSuccessor(by.endpoint().direct(), members(welcome), now);
    if (lastRoute == null
        || !guard.isCurrent(lastRoute)
        || !lastRoute.endpoint().equals(admitted.endpoint())
        || !lastLeader.equals(welcome.getLeader())) {
      // With a load balancer the address is unchanged, but open connections still go to the old
      // leader.
      transport.reset();
      lastRoute = admitted;
      lastLeader = welcome.getLeader();
    }
    route = lastRoute;
  }

  private void learn(Welcome welcome) {
    List<Endpoint> members = members(welcome);
    if (!members.isEmpty()) {
      guard.learn(members);
      finder.retain(members);
      followers.learn(members);
    }
  }

  private static List<Endpoint> members(Welcome welcome) {
    return welcome.getEndpointsList().stream()
        .map(LeaderConnection::parse)
        .filter(Objects::nonNull)
        .toList();
  }

  /** Replaces a relayed connection as soon as the leader can be reached directly. */
  private void tryDirect(DirectRoute route, long now) {
    switch (route.check(now)) {
      case OPEN -> {
        finder.prefer(route.leader);
        leave(new Failure(Kind.UNAVAILABLE, "connecting to the leader directly"), now);
      }
      case BLOCKED -> finder.unreachable(route.leader, now);
      case UNKNOWN -> {}
    }
  }

  static boolean isLeader(Welcome welcome) {
    return welcome.hasLeader() && welcome.getLeader().getServer().equals(welcome.getServer());
  }

  private void refused(Connection by, Refusal why, long now) {
    if (why.getCode() == Code.NOT_LEADER) {
      redirected(by, why.getLeader(), now);
      return;
    }
    Failure failure = Refusals.failure(why).withPrefix(by.endpoint() + " ");
    if (why.getCode() == Code.OVERLOADED || why.getCode() == Code.UNAVAILABLE) {
      refusal = new TimedFailure(failure, now);
    }
    if (why.getSubjectCase() == SubjectCase.SUBJECT_NOT_SET) {
      // A refusal without a subject applies to the whole connection.
      if (Refusals.isRetryable(why.getCode())) {
        lost(failure, now);
      } else {
        reject(by, failure, !isUnverifiedHint(by), now);
      }
    }
  }

  private void redirected(Connection by, Leader leader, long now) {
    Endpoint next = endpoint(leader);
    // A server that redirects although it was asked to relay is unable to relay.
    boolean hasDeclined = by.endpoint().isRelay() && !by.isReady();
    boolean mayRelay = !hasDeclined && followers.mayRelay(next, now);
    long pause =
        next == null
            ? finder.leaderless()
            : finder.redirected(next, mayRelay ? by.endpoint() : null, now);
    leave(new Failure(Kind.UNAVAILABLE, by.endpoint() + " " + named(next)), now + pause);
  }

  /** Returns the leader's client address, or null if it is unknown or invalid. */
  public static @Nullable Endpoint endpoint(Leader leader) {
    return parse(leader.getEndpoint());
  }

  private static @Nullable Endpoint parse(String named) {
    try {
      return named.isEmpty() ? null : Endpoint.parse(named);
    } catch (IllegalArgumentException e) {
      LOG.debug("A server named an invalid endpoint", e);
      return null;
    }
  }

  /** Describes a follower's redirect, for error messages. */
  public static String named(@Nullable Endpoint leader) {
    return leader == null ? "knows no leader" : "redirects to the leader at " + leader;
  }

  public void closed(Connection by, Failure why, long now) {
    Failure failure = why.withPrefix(by.endpoint() + ": ");
    if (!by.isReady()) {
      finder.unreachable(by.endpoint(), now);
    }
    if (why.kind() == Kind.DENIED || finder.shouldFailFast(why)) {
      reject(by, failure, !isUnverifiedHint(by), now);
    } else {
      lost(failure, now);
    }
  }

  private void giveUp(Failure failure, long now) {
    fatalFailure = new TimedFailure(failure, now);
    hasGivenUp = true;
    lost(failure, now);
  }

  private void lost(Failure failure, long now) {
    leave(failure, now + finder.failed());
  }

  private void leave(Failure why, long nextAtNanos) {
    LOG.debug("Connection closed: {}", why.text());
    lastFailure = why;
    connectAtNanos = nextAtNanos;
    disconnect();
  }

  public void close() {
    stale.close();
    search.stop();
    guard.close();
    disconnect();
  }

  private void disconnect() {
    route = null;
    if (direct != null) {
      direct.close();
      direct = null;
    }
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  /**
   * Closes the connection if the server is unresponsive or a request has stalled.
   *
   * @param isFollowed whether scans or watches depend on the server. If so, an idle server is
   *     pinged to check that it is still the leader
   */
  public void check(boolean isFollowed, long now) {
    if (direct != null) {
      tryDirect(direct, now);
    }
    if (route != null && route() == null) {
      leave(new Failure(Kind.UNAVAILABLE, "the cluster was reinitialized or restored"), now);
    }
    searchMembers(now);
    if (connection == null) {
      return;
    }
    long silent = connection.silentNanos(now);
    if (!connection.isResponsePending() && !connection.isPinged()) {
      if (isFollowed && (needsLeaderCheck || silent > tuning.silenceNanos() / 2)) {
        needsLeaderCheck = false;
        connection.ping(now);
      }
      return;
    }
    long allowed =
        connection.isReady() ? tuning.silenceNanos() : finder.welcomeTimeoutNanos(connection);
    if (silent > allowed || (silent > 0 && connection.stalledNanos(now) > tuning.stallNanos())) {
      finder.silent(connection.endpoint(), now);
      followers.disconnect();
      if (connection.isReady()) {
        // The connections of scans and watches may be dead too.
        lastRoute = null;
      } else {
        finder.timedOut(connection.endpoint(), now);
      }
      lost(new Failure(Kind.UNAVAILABLE, connection.endpoint() + " is not responding"), now);
    }
  }

  /** Returns how long the next {@link #check} can wait; 0 if it has to poll. */
  public long untilCheckNanos(long now) {
    if (connection == null || direct != null || search.isActive()) {
      return 0;
    }
    // A ping and every timeout for silence are due at a multiple of this.
    long step = tuning.silenceNanos() / 2;
    return step - connection.silentNanos(now) % step;
  }

  /** Abandons a pending connection attempt if a probe finds the leader at a discovered address. */
  private void searchMembers(long now) {
    if (connection != null && !connection.isReady()) {
      search.proceed(now);
    }
    Endpoint leader = search.collect(now);
    if (leader != null && (connection == null || !connection.endpoint().equals(leader))) {
      finder.prefer(leader);
      leave(new Failure(Kind.UNAVAILABLE, "connecting to the leader at " + leader), now);
    }
  }
}
