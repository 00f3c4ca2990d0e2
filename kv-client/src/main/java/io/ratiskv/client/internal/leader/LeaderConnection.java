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
 * Finds the leader and keeps the client's one connection to it. Scans and watches have others, and
 * get their {@link Route} here, so they fail over when this connection does. Guarded by the
 * engine's lock, but for what they ask.
 */
public final class LeaderConnection {
  private static final ClientLog LOG = ClientLog.of(LeaderConnection.class);

  private static final Failure OTHERS_ANSWERED =
      new Failure(
          Kind.UNAVAILABLE, "the leader responds to other requests, but has not answered this one");
  private static final Failure WORKING =
      new Failure(
          Kind.UNAVAILABLE, "the leader is responsive, but the network or its disks are slow");

  private record Past(Failure failure, long nanos) {
    static @Nullable Failure since(long nanos, @Nullable Past past) {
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

  /** Null unless the connection is relayed. */
  private @Nullable DirectRoute direct;

  private @Nullable Connection connection;
  private long connectAtNanos = System.nanoTime();

  /** Null unless the connection is at the leader. */
  private volatile @Nullable Route route;

  /** The last route, unless it has fallen silent, and the leader that it led to. */
  private @Nullable Route lastRoute;

  private Leader lastLeader = Leader.getDefaultInstance();

  /** A scan or watch has failed on the route, so the server may no longer lead. */
  private volatile boolean isDoubted;

  /** The next attempt waits for the guard's verdict. */
  private boolean isUndecided;

  /** Why calls have no answer, for error messages. */
  private volatile Failure trouble = new Failure(Kind.UNAVAILABLE, "no server has responded yet");

  /** What the leader has refused last, though it may succeed later. */
  private volatile @Nullable Past refusal;

  /** The last failure that another attempt won't mend. */
  private volatile @Nullable Past hopeless;

  /**
   * @param onReset run when the client finds its cluster replaced; must not block
   */
  public LeaderConnection(
      ClientSettings settings, Transport transport, Connection.Owner owner, Runnable onReset) {
    this.transport = transport;
    this.tuning = settings.tuning();
    this.owner = owner;
    this.guard = new ClusterGuard(settings, transport, onReset);
    this.finder = new LeaderFinder(settings.endpoints(), tuning);
    this.search = new MemberSearch(guard, finder, tuning);
    this.stale = new StaleRoute(guard, tuning);
  }

  public @Nullable Connection connection() {
    return connection;
  }

  public Tuning tuning() {
    return tuning;
  }

  /** Returns the route to the leader; null while there is none. Any thread may call. */
  public @Nullable Route route() {
    Route present = route;
    return present != null && guard.isCurrent(present) ? present : null;
  }

  /** A scan or watch has failed on a route to the leader. Any thread may call. */
  public void failed(Route which) {
    if (which == route) {
      isDoubted = true;
    }
  }

  public StaleRoute stale() {
    return stale;
  }

  /** How a call fails that has waited for the leader since then; null if it may go on. */
  public @Nullable Failure hopelessSince(long nanos) {
    return Past.since(nanos, hopeless);
  }

  /**
   * Why a call that waits since then has no answer. A refusal says more than what came after it,
   * such as a redirect back to the same server.
   */
  public Failure troubleSince(long nanos) {
    Failure refused = Past.since(nanos, refusal);
    return refused == null ? trouble : refused;
  }

  /** When to connect next; the given moment if that is earlier. */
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
      // For example, no memory for a thread.
      lost(new Failure(Kind.UNAVAILABLE, "cannot connect: " + e, e), now);
    }
  }

  /**
   * Learns what a message says of its server, and leaves one that doesn't lead. Returns whether it
   * has just turned out to be the leader.
   */
  public boolean received(Connection from, ServerMessage message, long now) {
    if (message.hasRefusal()) {
      refused(from, message.getRefusal(), now);
    } else if (message.hasProgress()) {
      trouble = WORKING;
    } else if (!message.hasWelcome()) {
      finder.found();
      trouble = OTHERS_ANSWERED;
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
    finder.reached();
    if (!isLeader(welcome)) {
      redirected(by, welcome.getLeader(), now);
      return;
    }
    Endpoint advertised = endpoint(welcome.getLeader());
    // Another address may be a load balancer, whose next connection leads to a follower.
    boolean isOwn = advertised == null || advertised.equals(by.endpoint());
    ClusterGuard.Verdict verdict =
        guard.admit(by.endpoint(), welcome, isOwn ? by.endpoint() : by.endpoint().relay(), now);
    if (verdict instanceof ClusterGuard.Admitted admitted) {
      reachedLeader(by, welcome, admitted.route());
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
   * Leaves a server that the client must not use. Unless that is fatal, it counts as unreachable.
   */
  private void reject(Connection by, Failure why, boolean isFatal, long now) {
    if (isFatal) {
      giveUp(why, now);
    } else {
      refusal = new Past(why, now);
      finder.unreachable(by.endpoint(), now);
      lost(why, now);
    }
  }

  /** Whether an error means only that an address, which a server named, is of no use from here. */
  private boolean isUnverifiedHint(Connection to) {
    return !to.isReady() && !guard.isConfigured(to.endpoint().direct());
  }

  private void reachedLeader(Connection by, Welcome welcome, Route admitted) {
    by.setReady(welcome);
    refusal = null;
    isDoubted = false;
    search.stop();
    learn(welcome);
    if (lastRoute == null
        || !guard.isCurrent(lastRoute)
        || !lastRoute.endpoint().equals(admitted.endpoint())
        || !lastLeader.equals(welcome.getLeader())) {
      // Behind a load balancer the address is the same, but open connections lead to the old
      // leader.
      transport.reset();
      lastRoute = admitted;
      lastLeader = welcome.getLeader();
    }
    route = lastRoute;
  }

  private void learn(Welcome welcome) {
    List<Endpoint> members =
        welcome.getEndpointsList().stream()
            .map(LeaderConnection::parse)
            .filter(Objects::nonNull)
            .toList();
    if (!members.isEmpty()) {
      guard.learn(members);
      finder.retain(members);
    }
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
    Failure failure = Refusals.failure(why).behind(by.endpoint() + " ");
    if (why.getCode() == Code.OVERLOADED || why.getCode() == Code.UNAVAILABLE) {
      refusal = new Past(failure, now);
    }
    if (why.getSubjectCase() == SubjectCase.SUBJECT_NOT_SET) {
      // It is about the whole client.
      if (Refusals.isRetryable(why.getCode())) {
        lost(failure, now);
      } else {
        reject(by, failure, !isUnverifiedHint(by), now);
      }
    }
  }

  private void redirected(Connection by, Leader leader, long now) {
    Endpoint next = endpoint(leader);
    // A server that was asked to relay and redirects instead cannot relay.
    boolean hasDeclined = by.endpoint().isRelay() && !by.isReady();
    long pause =
        next == null
            ? finder.leaderless()
            : finder.redirected(next, hasDeclined ? null : by.endpoint(), now);
    leave(new Failure(Kind.UNAVAILABLE, by.endpoint() + " " + named(next)), now + pause);
  }

  /** Null where it isn't known. */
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

  /** What a server has said that doesn't lead. */
  public static String named(@Nullable Endpoint leader) {
    return leader == null ? "knows no leader" : "redirects to the leader at " + leader;
  }

  public void closed(Connection by, Failure why, long now) {
    Failure failure = why.behind(by.endpoint() + ": ");
    if (!by.isReady()) {
      finder.unreachable(by.endpoint(), now);
    }
    if (why.kind() == Kind.DENIED || finder.isHopeless(why)) {
      reject(by, failure, !isUnverifiedHint(by), now);
    } else {
      lost(failure, now);
    }
  }

  private void giveUp(Failure failure, long now) {
    hopeless = new Past(failure, now);
    lost(failure, now);
  }

  private void lost(Failure failure, long now) {
    leave(failure, now + finder.failed());
  }

  private void leave(Failure why, long nextAtNanos) {
    LOG.debug("Connection closed: {}", why.text());
    trouble = why;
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
   * Closes the connection to a server that is silent, or that leaves one request unanswered.
   *
   * @param isFollowed whether scans or watches depend on the server: then it is asked something if
   *     it is quiet, to find out whether it still leads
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
    if (!connection.isAnswerDue() && !connection.isAsked()) {
      if (isFollowed && (isDoubted || silent > tuning.silenceNanos() / 2)) {
        isDoubted = false;
        connection.ask(now);
      }
      return;
    }
    long allowed = connection.isReady() ? tuning.silenceNanos() : finder.firstAnswerNanos();
    if (silent > allowed || (silent > 0 && connection.stalledNanos(now) > tuning.stallNanos())) {
      finder.silent(connection.endpoint(), now);
      if (connection.isReady()) {
        // The connections of scans and watches may be dead too.
        lastRoute = null;
      } else {
        finder.timedOut(connection.endpoint(), now);
      }
      lost(new Failure(Kind.UNAVAILABLE, connection.endpoint() + " is not responding"), now);
    }
  }

  /** Ends a pending attempt if a member that is not configured turns out to be the leader. */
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
