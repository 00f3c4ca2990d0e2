package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.ExpireSession;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.ratis.Raft;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.FleetLimits;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.core.Session;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the leader propose the expiry of abandoned sessions: those without an open stream to it.
 * They last for the session TTL. If there are more than the {@link FleetLimits} provide for, the
 * oldest expire early, so that crashed clients cannot lock out their successors.
 *
 * <p>The state machine decides: it keeps a session if one of its commands was applied after the log
 * index in the proposal. A wrong clock or a paused leader can therefore expire a session early,
 * which is reported to its client, but cannot cause a write to be applied twice.
 *
 * <p>Not thread-safe.
 */
final class SessionExpiry {
  /** The maximum number of expiry proposals per check; the next check proposes the rest. */
  private static final int MAX_PROPOSALS = 1024;

  /** The longest time between two sweeps of all sessions. */
  private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** How long even a surplus session lasts, so that its client can reconnect. */
  private static final long GRACE_NANOS = TimeUnit.SECONDS.toNanos(30);

  private static final Logger LOG = LoggerFactory.getLogger(SessionExpiry.class);

  private final Committer committer;
  private final Raft raft;
  private final FleetLimits fleet;
  private final Collection<ClientStream> streams;
  private final LongSupplier nanoTime;

  /** By session id. Empty on a follower, so a new leader gives every session a full TTL. */
  private Map<Long, Abandoned> abandoned = Map.of();

  private long sweptNanos;

  /** The time from the last sweep to the next expiry, at most {@link #SWEEP_NANOS}. */
  private long pauseNanos;

  /** A session, the log index of its last command, and when it was first seen without a stream. */
  private record Abandoned(long id, String principal, long lastIndex, long sinceNanos) {}

  SessionExpiry(
      Committer committer,
      Raft raft,
      FleetLimits fleet,
      Collection<ClientStream> streams,
      LongSupplier nanoTime) {
    this.committer = committer;
    this.raft = raft;
    this.fleet = fleet;
    this.streams = streams;
    this.nanoTime = nanoTime;
    this.sweptNanos = nanoTime.getAsLong();
  }

  /** Proposes the expiries that are due. Call it a few times per second. */
  void check(boolean isLeader) {
    KvState state = raft.state();
    long now = nanoTime.getAsLong();
    long ttlNanos = TimeUnit.MILLISECONDS.toNanos(state.parameters().sessionTtlMillis());
    if (!isLeader) {
      abandoned = Map.of();
      pauseNanos = 0;
    } else if (now - sweptNanos >= Math.min(pauseNanos, ttlNanos / 10)) {
      sweptNanos = now;
      abandoned = findAbandoned(state, now);
      pauseNanos = expire(ttlNanos, now);
    }
  }

  private Map<Long, Abandoned> findAbandoned(KvState state, long now) {
    Set<Long> connected = new HashSet<>();
    for (ClientStream stream : streams) {
      long session = stream.session();
      // Only a stream of the session's owner keeps the session alive.
      if (!state.isOwnedByOtherPrincipal(session, stream.principal)) {
        connected.add(session);
      }
    }
    Map<Long, Abandoned> found = new HashMap<>();
    for (Session session : state.openSessions()) {
      long id = session.id();
      if (!connected.contains(id)) {
        Abandoned known = abandoned.get(id);
        found.put(
            id,
            known != null && known.lastIndex() == session.lastIndex()
                ? known
                : new Abandoned(id, session.principal(), session.lastIndex(), now));
      }
    }
    return found;
  }

  /** Proposes the expiries that are due, and returns the time until the next sweep. */
  private long expire(long ttlNanos, long now) {
    Comparator<Abandoned> newestFirst =
        Comparator.comparingLong((Abandoned session) -> now - session.sinceNanos())
            .thenComparingLong(session -> -session.lastIndex());
    Map<String, Integer> perPrincipal = new HashMap<>();
    int kept = 0;
    int proposals = 0;
    long pause = SWEEP_NANOS;
    for (Abandoned session : abandoned.values().stream().sorted(newestFirst).toList()) {
      String principal = session.principal();
      int ofPrincipal = principal.isEmpty() ? 0 : perPrincipal.merge(principal, 1, Integer::sum);
      boolean isKept = kept < fleet.clients() && ofPrincipal <= fleet.clientsPerPrincipal();
      kept += isKept ? 1 : 0;
      long lifetime = isKept ? ttlNanos : Math.min(ttlNanos, GRACE_NANOS);
      long left = lifetime - (now - session.sinceNanos());
      pause = Math.min(pause, left);
      if (left < 0 && proposals < MAX_PROPOSALS) {
        propose(session);
        proposals++;
      }
    }
    return pause;
  }

  private void propose(Abandoned session) {
    ExpireSession.Builder expire =
        ExpireSession.newBuilder().setSession(session.id()).setLastIndex(session.lastIndex());
    Refusal.Builder refusal =
        committer.offer(Request.InternalWrite.of(Command.newBuilder().setExpire(expire)));
    if (refusal != null) {
      LOG.debug(
          "Could not propose the expiry of session {}: {}", session.id(), refusal.getMessage());
    }
  }
}
