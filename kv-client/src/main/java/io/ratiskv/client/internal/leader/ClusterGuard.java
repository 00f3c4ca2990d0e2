package io.ratiskv.client.internal.leader;

import io.ratiskv.client.internal.Failure;
import io.ratiskv.client.internal.Failure.Kind;
import io.ratiskv.client.internal.net.Endpoint;
import io.ratiskv.client.internal.net.Transport;
import io.ratiskv.internal.ClientLog;
import io.ratiskv.protocol.v1.ClientMessage;
import io.ratiskv.protocol.v1.Hello;
import io.ratiskv.protocol.v1.Welcome;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server belongs to the client's cluster, by the name and the epoch in its {@link
 * Welcome}. Every call needs a {@link Route}, which only this class creates. Thread-safe.
 *
 * <p>The configured endpoints define the cluster. An address that a server named, and a relay, may
 * lead anywhere, so they never introduce an epoch.
 *
 * <p>An epoch is suspect if it is not the only one seen so far, or if its cluster has fewer members
 * than the client has endpoints. The client then asks the other servers before it accepts that
 * epoch. Each new or restored cluster has its own random epoch; 0 means that a server has no state
 * yet.
 */
final class ClusterGuard {
  private static final ClientLog LOG = ClientLog.of(ClusterGuard.class);
  private static final int PROTOCOL_VERSION = 1;

  /** A survey is discarded after so many timeouts, which leave time to reconnect. */
  private static final int SURVEY_TIMEOUTS = 2 + LeaderFinder.MAX_TIMES;

  /** What the client does with a server. */
  sealed interface Verdict {}

  /** Calls may go to the server. */
  record Admitted(Route route) implements Verdict {}

  /** The other servers are being asked; the server may be offered again when they have replied. */
  record Undecided() implements Verdict {}

  /**
   * No call may go to the server.
   *
   * @param isFatal whether waiting calls fail, instead of trying other servers
   */
  record Rejected(Failure why, boolean isFatal) implements Verdict {}

  private final ClientSettings settings;
  private final Transport transport;
  private final Runnable onReset;

  /** If the user names no cluster, it is that of the first server. */
  private volatile String cluster;

  /** The epoch in use; 0 before the first. */
  private volatile long epoch;

  /** The members' addresses that are not configured. */
  private volatile List<Endpoint> learned = List.of();

  /** The epoch of the last configured endpoint that knew a leader. Guarded by this, as below. */
  private long vouched;

  /** Whether such endpoints have reported different epochs. */
  private boolean isDisputed;

  private @Nullable Survey survey;

  /**
   * @param onReset run when the client starts to use a new epoch; must not block
   */
  ClusterGuard(ClientSettings settings, Transport transport, Runnable onReset) {
    this.settings = settings;
    this.transport = transport;
    this.onReset = onReset;
    this.cluster = settings.cluster();
  }

  /** Returns the first message of a connection. */
  ClientMessage hello(boolean wantsEndpoints) {
    return ClientMessage.newBuilder()
        .setHello(
            Hello.newBuilder()
                .setProtocolVersion(PROTOCOL_VERSION)
                .setCluster(cluster)
                .setWantsProgress(true)
                .setWantsEndpoints(wantsEndpoints))
        .build();
  }

  Probe probe(Endpoint server, long deadlineNanos, Runnable onChange) {
    return new Probe(transport, server, hello(false), deadlineNanos, onChange);
  }

  /** Asks a server with the usual timeout. */
  Probe probe(Endpoint server) {
    return probe(server, System.nanoTime() + settings.tuning().silenceNanos(), () -> {});
  }

  /** Returns whether the user gave this address. False for a relay. */
  boolean isConfigured(Endpoint server) {
    return settings.endpoints().contains(server);
  }

  /** Returns the addresses of members that are not configured. They may be of no use from here. */
  List<Endpoint> learned() {
    return learned;
  }

  /** Returns the configured endpoints, followed by the learned ones. */
  List<Endpoint> servers() {
    return Stream.concat(settings.endpoints().stream(), learned.stream()).toList();
  }

  /** Replaces the members' addresses with those from an admitted server. */
  void learn(List<Endpoint> members) {
    learned =
        members.stream()
            .filter(member -> !isConfigured(member))
            .distinct()
            .limit(LeaderFinder.MAX_KNOWN)
            .toList();
  }

  /** Returns whether a route still leads to the cluster in use. */
  boolean isCurrent(Route route) {
    return route.epoch() == epoch;
  }

  /** Returns why the client must not even believe what a server says of the leader, or null. */
  synchronized @Nullable Rejected check(Endpoint server, Welcome welcome) {
    boolean isConfigured = isConfigured(server);
    if (welcome.getProtocolVersion() != PROTOCOL_VERSION) {
      String text =
          server + " uses the unsupported protocol version " + welcome.getProtocolVersion();
      return new Rejected(new Failure(Kind.PROTOCOL, text), isConfigured);
    }
    if (!cluster.isEmpty() && !cluster.equals(welcome.getCluster())) {
      String text =
          server + " belongs to the cluster " + welcome.getCluster() + ", not to " + cluster;
      return new Rejected(new Failure(Kind.WRONG_CLUSTER, text), isConfigured);
    }
    long offered = welcome.getEpoch();
    if (!isConfigured && offered != epoch && offered != vouched) {
      String text =
          "%s leads to another cluster with the same name: its epoch is %x, not %x"
              .formatted(server, offered, vouched == 0 ? epoch : vouched);
      return new Rejected(new Failure(Kind.WRONG_CLUSTER, text), false);
    }
    cluster = welcome.getCluster();
    if (isConfigured && welcome.hasLeader() && offered != 0) {
      isDisputed |= vouched != 0 && vouched != offered;
      vouched = offered;
    }
    return null;
  }

  /**
   * Decides whether calls may go to a server. This may start a new epoch.
   *
   * @param via where scans and watches reach the server
   */
  synchronized Verdict admit(Endpoint server, Welcome welcome, Endpoint via, long now) {
    Verdict objection = check(server, welcome);
    long offered = welcome.getEpoch();
    if (objection == null && offered != 0 && offered != epoch) {
      objection = verify(server, welcome, now);
      if (objection == null) {
        enter(server, offered);
      }
    }
    return objection != null ? objection : new Admitted(new Route(transport, via, cluster, epoch));
  }

  /** Returns why the client cannot start to use the epoch of this server, or null. */
  private @Nullable Verdict verify(Endpoint server, Welcome welcome, long now) {
    long offered = welcome.getEpoch();
    if (epoch != 0 && !welcome.hasLeader()) {
      String text =
          "%s has the epoch %x, not %x, and no leader; it may be left over from a former cluster"
              .formatted(server, offered, epoch);
      return new Rejected(new Failure(Kind.WRONG_CLUSTER, text), false);
    }
    if (epoch != 0 && settings.rejectsReset()) {
      String text =
          ("the cluster at %s was reinitialized or restored: its epoch is %x, not %x. Check its"
                  + " data, then create a new client")
              .formatted(server, offered, epoch);
      return new Rejected(new Failure(Kind.WRONG_CLUSTER, text), true);
    }
    int members = welcome.getMembers();
    boolean isSmall = members > 0 && members < settings.endpoints().size();
    if (epoch == 0 && !isSmall && !isDisputed) {
      return null;
    }
    if (survey == null
        || now - survey.startNanos() > SURVEY_TIMEOUTS * settings.tuning().silenceNanos()) {
      close();
      survey = new Survey(server.direct(), welcome, servers(), this::probe, now);
    }
    if (!survey.isDone(now)) {
      return new Undecided();
    }
    List<Survey.Reply> replies = survey.finish();
    survey = null;
    return conflict(server, offered, replies);
  }

  private @Nullable Rejected conflict(Endpoint server, long offered, List<Survey.Reply> replies) {
    Rejected conflict = null;
    for (Survey.Reply reply : replies) {
      long other = reply.welcome().getEpoch();
      // A leftover of a former cluster has no leader, and does no harm.
      if (!reply.welcome().hasLeader() || other == 0 || other == offered) {
        continue;
      }
      String text =
          ("the endpoints belong to two clusters with the same name: %s has epoch %x, %s has"
                  + " epoch %x. Stop the one that was started by mistake")
              .formatted(server, offered, reply.server(), other);
      if (isConfigured(reply.server())) {
        LOG.error("{}", text);
        return new Rejected(new Failure(Kind.WRONG_CLUSTER, text), true);
      }
      if (other == epoch) {
        // The cluster has moved to other servers, and another one has its former address.
        conflict = new Rejected(new Failure(Kind.WRONG_CLUSTER, text), false);
      }
    }
    return conflict;
  }

  private void enter(Endpoint server, long offered) {
    long former = epoch;
    epoch = offered;
    if (former != 0) {
      LOG.warn(
          "The cluster at {} was reinitialized or restored: its epoch is {}, not {}. Data may be"
              + " missing, versions and fencing tokens may repeat, and all leases are lost",
          server,
          Long.toHexString(offered),
          Long.toHexString(former));
      learned = List.of();
      onReset.run();
    }
  }

  /** Returns whether a verdict still waits for other servers. */
  synchronized boolean isSurveying(long now) {
    return survey != null && !survey.isDone(now);
  }

  /** Closes the connections that this class has opened. */
  synchronized void close() {
    if (survey != null) {
      var unused = survey.finish();
      survey = null;
    }
  }
}
