package io.ratiskv.ratis.server.election;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.RatisInternals.Call;
import io.ratiskv.ratis.RatisVersion;
import java.io.File;
import java.io.IOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.metrics.Timekeeper;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes each step of a candidate atomic with the check that its election still runs, and applies
 * the candidate's {@link Standing}.
 *
 * <p>In Ratis, {@code LeaderElection} locks a private adapter of the server instead of the server.
 * Its thread can therefore act after a peer has ended the election. It then writes an older term
 * over a vote that was just granted, raises the term of a server that leads by now, or makes the
 * server the leader of a later term, in which it has no votes.
 *
 * <p>The only call that an election thread makes through a replaceable object before its first step
 * starts the election's timer. So this class takes the place of that timer. Thread-safe.
 */
public final class Elections implements Timekeeper {
  private static final Logger LOG = LoggerFactory.getLogger(Elections.class);
  private static final String TIMER = "electionTime";
  private static final String BEGIN = "initElection";
  private static final String WIN = "changeToLeader";
  private static final String STOP = "shutdown";
  private static final String ASK = "requestVote";

  /** The methods of {@code LeaderElection.ServerInterface} that change the term or the role. */
  private static final Set<String> STEPS = Set.of(BEGIN, "rejected", WIN, STOP);

  /** Its other methods, which need no lock. */
  private static final Set<String> OTHERS =
      Set.of(
          ASK,
          "getCurrentTerm",
          "getId",
          "getLastCommittedIndex",
          "getLastEntry",
          "getLeaderElectionTimer",
          "getMemberId",
          "getRandomElectionTimeout",
          "getThreadGroup",
          "isAlive",
          "isCandidate",
          "isPreVoteEnabled",
          "onNewLeaderElectionCompletion");

  private final RaftServer.Division server;
  private final Timekeeper timer;
  private final Runnable beforeLeading;

  /** Ratis's running election. It changes only under the server's lock, or when that closes. */
  private final AtomicReference<?> running;

  private final AtomicBoolean hasWarned = new AtomicBoolean();

  private Elections(RaftServer.Division server, Timekeeper timer, Runnable beforeLeading) {
    this.server = server;
    this.timer = timer;
    this.beforeLeading = beforeLeading;
    this.running =
        (AtomicReference<?>)
            RatisInternals.get(RatisInternals.get(server, "role"), "leaderElection");
  }

  /**
   * Guards the elections that a server starts from now on. Further calls do nothing.
   *
   * @param beforeLeading runs under the server's lock whenever it has won an election
   * @throws IllegalStateException if Ratis's fields are not accessible, or its adapter has other
   *     methods; the server must not run
   */
  public static synchronized void attach(RaftServer.Division server, Runnable beforeLeading) {
    Object metrics = RatisInternals.get(server, "leaderElectionMetrics");
    Timekeeper timer = (Timekeeper) RatisInternals.get(metrics, TIMER);
    if (!(timer instanceof Elections)) {
      checkAdapter(RatisInternals.fieldType(server, "LeaderElection", "server"));
      var _ = Removal.of(server);
      RatisInternals.set(metrics, TIMER, new Elections(server, timer, beforeLeading));
    }
  }

  /** Rejects an adapter with a new or renamed method, which could be an unguarded step. */
  static void checkAdapter(Class<?> adapter) {
    Set<String> expected = new TreeSet<>(STEPS);
    expected.addAll(OTHERS);
    Set<String> found = new TreeSet<>(RatisInternals.methodNames(adapter));
    if (!found.equals(expected)) {
      throw new IllegalStateException(
          "cannot guard elections: %s has the methods %s instead of %s. The server needs Ratis %s"
              .formatted(adapter.getName(), found, expected, RatisVersion.REQUIRED));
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

  /** Makes a server a follower in a term, and stores that term. */
  public static void follow(RaftServer.Division server, long term, String reason) {
    RatisInternals.call(server, "changeToFollowerAndPersistMetadata", term, false, reason);
  }

  private @Nullable Object step(Object election, Call call) throws Throwable {
    if (call.name().equals(ASK)) {
      return ask(call);
    }
    if (!STEPS.contains(call.name())) {
      return call.proceed();
    }
    synchronized (server) {
      if (!election.equals(running.get())) {
        // Ratis ignores this exception, and ends the thread.
        throw new IllegalStateException("the election has ended");
      }
      return switch (call.name()) {
        case BEGIN -> {
          Object round = begin(call);
          RatisInternals.set(round, "conf", Standing.electorate(server));
          yield round;
        }
        case WIN -> {
          beforeLeading.run();
          yield JointConsensus.keep(server, call);
        }
        case STOP -> {
          // Ratis would stop any candidate that its own or the leader's configuration omits.
          follow(server, server.getInfo().getCurrentTerm(), "not listed");
          yield null;
        }
        default -> call.proceed();
      };
    }
  }

  /**
   * Begins a round, which writes the vote. Windows cannot replace a file while anybody reads it,
   * and Ratis then remains a candidate without an election. As a follower, it tries again.
   */
  private Object begin(Call call) throws Throwable {
    try {
      return requireNonNull(call.proceed());
    } catch (IOException e) {
      if (File.separatorChar == '\\') {
        LOG.warn("Cannot write the vote; trying again in the next election: {}", e.toString());
        follow(server, server.getInfo().getCurrentTerm(), "the vote was not written");
      }
      throw e;
    }
  }

  /** Asks for a vote, and notes if a leader replies that its committed members omit this server. */
  private RequestVoteReplyProto ask(Call call) throws Throwable {
    Standing standing = Standing.of(server);
    RequestVoteReplyProto reply = (RequestVoteReplyProto) requireNonNull(call.proceed());
    if (!reply.getShouldShutdown()) {
      return reply;
    }
    if (standing == Standing.OLD_HALF) {
      Removal.of(server).confirm();
    } else if (standing == Standing.MEMBER && !hasWarned.getAndSet(true)) {
      // This server has missed the change, so it cannot tell a removal from a replacement.
      LOG.warn(
          "The leader does not list {} as a member. It stops once it has confirmed that on the"
              + " leader's client port",
          server.getId());
    }
    return reply;
  }
}
