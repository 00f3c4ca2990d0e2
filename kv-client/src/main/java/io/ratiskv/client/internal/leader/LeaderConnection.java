package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.Refusals;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.Refusal.SubjectCase;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.protocol.v1.Welcome;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the leader and keeps the client's one connection to it. Scans and watches have others, and
 * learn here where the leader is. Guarded by the engine's lock, but for what they ask.
 */
public final class LeaderConnection {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderConnection.class);
  private static final int PROTOCOL_VERSION = 1;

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
  private final EpochGuard epochs;
  private final List<Endpoint> configured;

  /** The index of the endpoint that serves stale reads. */
  private final AtomicInteger staleIndex = new AtomicInteger();

  /** How many connections to a leader have fallen silent. */
  private final AtomicInteger outages = new AtomicInteger();

  /** Null unless the connection is relayed. */
  private @Nullable DirectRoute direct;

  /**
   * The cluster's name. If the user names none it is that of the first server, since a session of
   * one cluster must never be taken to another.
   */
  private volatile String cluster;

  private @Nullable Connection connection;
  private long connectAtNanos = System.nanoTime();

  /** Where the connection is, if that server leads. */
  private volatile @Nullable Endpoint endpoint;

  /** Why calls have no answer, for error messages. */
  private volatile Failure trouble = new Failure(Kind.UNAVAILABLE, "no server has responded yet");

  /** What the leader has refused last, though it may succeed later. */
  private volatile @Nullable Past refusal;

  /** The last failure that another attempt won't mend. */
  private volatile @Nullable Past hopeless;

  /**
   * @param onReset run under the engine's lock when the client finds its cluster replaced
   */
  public LeaderConnection(
      ClientSettings settings, Transport transport, Connection.Owner owner, Runnable onReset) {
    this.configured = settings.endpoints();
    this.epochs = new EpochGuard(settings, this::probe, onReset);
    this.transport = transport;
    this.tuning = settings.tuning();
    this.owner = owner;
    this.cluster = settings.cluster();
    this.finder = new LeaderFinder(settings.endpoints(), tuning);
  }

  public @Nullable Connection connection() {
    return connection;
  }

  /** Empty until it is known. */
  public String cluster() {
    return cluster;
  }

  public Transport transport() {
    return transport;
  }

  public Tuning tuning() {
    return tuning;
  }

  /** Where the leader is; null while that isn't known. */
  public @Nullable Endpoint endpoint() {
    return endpoint;
  }

  /** The server for stale reads. Any thread may call, also the next two methods. */
  public Endpoint staleEndpoint() {
    return configured.get(staleIndex.get());
  }

  /** A stale read has failed at this server, so later ones use the next. */
  public void staleFailed(Endpoint server) {
    staleIndex.compareAndSet(
        configured.indexOf(server), (configured.indexOf(server) + 1) % configured.size());
  }

  /** Changes when the leader's connection falls silent; other connections may be dead too. */
  public int outages() {
    return outages.get();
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
    if (connectAtNanos - now > 0) {
      return;
    }
    if (epochs.isVerifying()) {
      if (!epochs.isDone(now)) {
        connectAtNanos = now + tuning.sweepNanos();
        return;
      }
      Failure conflict = epochs.finish();
      if (conflict != null) {
        LOG.error("{}", conflict.text());
        finder.prefer(finder.inTurn(now));
        giveUp(conflict, now);
        return;
      }
    }
    ClientMessage hello = hello();
    try {
      connection = new Connection(finder.next(now), transport, owner, now);
      connection.send(() -> hello);
    } catch (RuntimeException | Error e) {
      // For example, no memory for a thread.
      lost(new Failure(Kind.UNAVAILABLE, "cannot connect: " + e, e), now);
    }
  }

  private ClientMessage hello() {
    return ClientMessage.newBuilder()
        .setHello(
            Hello.newBuilder()
                .setProtocolVersion(PROTOCOL_VERSION)
                .setCluster(cluster)
                .setWantsProgress(true))
        .build();
  }

  private Probe probe(Endpoint server) {
    return new Probe(transport, server, hello(), System.nanoTime() + tuning.silenceNanos());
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
    }
    return false;
  }

  private void welcomed(Connection by, Welcome welcome, long now) {
    finder.reached();
    if (welcome.getProtocolVersion() != PROTOCOL_VERSION) {
      String text =
          by.endpoint() + " uses the unsupported protocol version " + welcome.getProtocolVersion();
      giveUp(new Failure(Kind.PROTOCOL, text), now);
    } else if (!cluster.isEmpty() && !cluster.equals(welcome.getCluster())) {
      String text =
          by.endpoint() + " belongs to the cluster " + welcome.getCluster() + ", not to " + cluster;
      giveUp(new Failure(Kind.WRONG_CLUSTER, text), now);
    } else {
      cluster = welcome.getCluster();
      if (isLeader(welcome)) {
        reachedLeader(by, welcome, now);
      } else {
        redirected(by, welcome.getLeader(), now);
      }
    }
  }

  private void reachedLeader(Connection by, Welcome welcome, long now) {
    Failure rejection = epochs.rejection(by.endpoint(), welcome);
    if (rejection != null) {
      giveUp(rejection, now);
      return;
    }
    if (!epochs.admits(by.endpoint(), welcome)) {
      finder.prefer(by.endpoint());
      leave(
          new Failure(Kind.UNAVAILABLE, "checking that all endpoints belong to one cluster"), now);
      return;
    }
    by.setReady(welcome);
    refusal = null;
    Endpoint advertised = endpoint(welcome.getLeader());
    // Another address may be a load balancer, whose next connection leads to a follower.
    boolean isOwn = advertised == null || advertised.equals(by.endpoint());
    endpoint = isOwn ? by.endpoint() : by.endpoint().relay();
    if (by.endpoint().isRelay() && advertised != null) {
      direct =
          new DirectRoute(
              advertised, welcome.getEpoch(), this::probe, tuning.silenceNanos() / 2, now);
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
      if (Refusals.isPassing(why.getCode())) {
        lost(failure, now);
      } else {
        giveUp(failure, now);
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
    try {
      return leader.getEndpoint().isEmpty() ? null : Endpoint.parse(leader.getEndpoint());
    } catch (IllegalArgumentException e) {
      LOG.debug("A server named a leader whose endpoint is invalid", e);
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
      giveUp(failure, now);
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
    epochs.close();
    disconnect();
  }

  private void disconnect() {
    endpoint = null;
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
    if (connection == null) {
      return;
    }
    long silent = connection.silentNanos(now);
    if (!connection.isAnswerDue() && !connection.isAsked()) {
      if (isFollowed && silent > tuning.silenceNanos() / 2) {
        connection.ask(now);
      }
      return;
    }
    long allowed = connection.isReady() ? tuning.silenceNanos() : finder.firstAnswerNanos();
    if (silent > allowed || (silent > 0 && connection.stalledNanos(now) > tuning.stallNanos())) {
      finder.silent(connection.endpoint(), now);
      if (connection.isReady()) {
        outages.incrementAndGet();
        transport.reset();
      } else {
        finder.timedOut(connection.endpoint(), now);
      }
      lost(new Failure(Kind.UNAVAILABLE, connection.endpoint() + " is not responding"), now);
    }
  }
}
