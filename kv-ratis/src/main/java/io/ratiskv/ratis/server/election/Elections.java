package io.ratiskv.ratis.server.election;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.RatisInternals.Call;
import java.util.NavigableMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes each step of a candidate atomic with the check that its election still runs.
 *
 * <p>In Ratis 3.3.0, {@code LeaderElection} locks a private adapter of the server instead of the
 * server. Its thread can therefore act after a peer has ended the election. It then writes an older
 * term over a vote that was just granted, raises the term of a server that leads by now, or makes
 * the server the leader of a later term, in which it has no votes.
 *
 * <p>The only call that an election thread makes through a replaceable object before its first step
 * starts the election's timer. So this class takes the place of that timer. Thread-safe.
 */
public final class Elections implements Timekeeper {
  private static final Logger LOG = LoggerFactory.getLogger(Elections.class);
  private static final String TIMER = "electionTime";
  private static final String WIN = "changeToLeader";

  /** The methods of {@code LeaderElection.ServerInterface} that change the term or the role. */
  private static final Set<String> STEPS = Set.of("initElection", "rejected", WIN);

  private final RaftServer.Division server;
  private final Timekeeper timer;

  /** Ratis's running election. It changes only under the server's lock, or when that closes. */
  private final AtomicReference<?> running;

  /** Guarded by the server's lock. */
  private boolean hasWarned;

  private Elections(RaftServer.Division server, Timekeeper timer) {
    this.server = server;
    this.timer = timer;
    this.running =
        (AtomicReference<?>)
            RatisInternals.get(RatisInternals.get(server, "role"), "leaderElection");
  }

  /**
   * Guards the elections that a server starts from now on. Idempotent.
   *
   * @throws IllegalStateException if Ratis's fields are not accessible; the server must not run
   */
  public static synchronized void attach(RaftServer.Division server) {
    Object metrics = RatisInternals.get(server, "leaderElectionMetrics");
    Timekeeper timer = (Timekeeper) RatisInternals.get(metrics, TIMER);
    if (!(timer instanceof Elections)) {
      RatisInternals.set(metrics, TIMER, new Elections(server, timer));
    }
  }

  /** Guards the election of the calling thread. If that has ended already, it takes no step. */
  @Override
  public Context time() {
    synchronized (server) {
      Object election = running.get();
      if (election != null
          && Thread.currentThread().equals(RatisInternals.get(election, "daemon"))) {
        RatisInternals.intercept(election, "server", call -> step(election, call));
      }
    }
    return timer.time();
  }

  /**
   * Makes a candidate a follower again, unless its own log shows its removal. Ratis would also stop
   * a joining server whose entry is late or was replaced, and a server that missed its removal or
   * replacement. The latter must run until it has asked the leader which of the two happened.
   *
   * @return whether the server keeps running
   */
  private boolean stepsDown(Object election) {
    synchronized (server) {
      if (wasMember() && !isMember()) {
        return false;
      }
      if (wasMember() && !hasWarned) {
        hasWarned = true;
        LOG.warn(
            "The leader does not list {} as a member. It stops once it has confirmed that on the"
                + " leader's client port",
            server.getId());
      }
      if (election.equals(running.get())) {
        long term = server.getInfo().getCurrentTerm();
        RatisInternals.call(
            server, "changeToFollowerAndPersistMetadata", term, false, "not listed by the leader");
      }
      return true;
    }
  }

  private boolean isMember() {
    return server.getRaftConf().getCurrentPeers().stream()
        .anyMatch(peer -> peer.getId().equals(server.getId()));
  }

  /** Returns whether a committed configuration that Ratis has seen since its start lists it. */
  private boolean wasMember() {
    long committed = server.getRaftLog().getLastCommittedIndex();
    Object manager = configurationManager(server);
    synchronized (manager) {
      return configurations(manager).headMap(committed, true).values().stream()
          .anyMatch(each -> each.getPeer(server.getId()) != null);
    }
  }

  /**
   * Forgets the configurations of a log that a snapshot has replaced, except the current one. They
   * would count as committed, although another leader may have overwritten their entries.
   *
   * @param committed the commit index before the snapshot
   */
  public static void forgetConfigurationsAfter(long committed, RaftServer.Division server) {
    Object manager = configurationManager(server);
    synchronized (manager) {
      NavigableMap<Long, RaftConfiguration> later =
          configurations(manager).tailMap(committed, false);
      while (later.size() > 1) {
        later.pollFirstEntry();
      }
    }
  }

  private static Object configurationManager(RaftServer.Division server) {
    return RatisInternals.get(RatisInternals.get(server, "state"), "configurationManager");
  }

  /** Returns the configurations by log index. The caller must hold the manager's lock. */
  @SuppressWarnings("unchecked") // The cast matches the declared type of the Ratis field.
  private static NavigableMap<Long, RaftConfiguration> configurations(Object manager) {
    return (NavigableMap<Long, RaftConfiguration>) RatisInternals.get(manager, "configurations");
  }

  private @Nullable Object step(Object election, Call call) throws Throwable {
    if (call.name().equals("shutdown") && stepsDown(election)) {
      return null;
    }
    if (!STEPS.contains(call.name())) {
      return call.proceed();
    }
    synchronized (server) {
      if (!election.equals(running.get())) {
        // Ratis ignores this exception, and ends the thread.
        throw new IllegalStateException("the election has ended");
      }
      return call.name().equals(WIN) ? JointConsensus.keep(server, call) : call.proceed();
    }
  }
}
