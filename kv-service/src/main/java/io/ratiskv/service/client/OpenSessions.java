package io.ratiskv.service.client;

import io.ratiskv.protocol.v1.Command;
import io.ratiskv.protocol.v1.ExpireSession;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerMessage;
import io.ratiskv.service.commit.Committer;
import io.ratiskv.service.commit.Request;
import io.ratiskv.statemachine.core.KvState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCallStreamObserver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the open client streams and, on the leader, proposes the expiry of sessions that have been
 * idle for longer than the session TTL. A session with an open stream to this server does not
 * expire.
 *
 * <p>The state machine decides: it keeps a session if one of its commands was applied after the log
 * index in the proposal. A wrong clock or a paused leader can therefore expire a session early,
 * which is reported to its client, but cannot cause a write to be applied twice.
 */
public final class OpenSessions {
  /** The maximum number of expiry proposals per check; the next check proposes the rest. */
  private static final int MAX_PROPOSALS = 256;

  private static final Logger LOG = LoggerFactory.getLogger(OpenSessions.class);

  private final Committer committer;
  private final RequestMetrics metrics;
  private final int maxPending;
  private final LongSupplier nanoTime;

  /** The open streams, which add and remove themselves. */
  private final Set<ClientStream> streams = ConcurrentHashMap.newKeySet();

  /**
   * The last activity of each session, by session id. Empty on a follower, so a new leader gives
   * every session a full TTL.
   */
  private final Map<Long, Touch> touches = new HashMap<>();

  /**
   * The log index of a session's last command, and when this server last saw the session active.
   */
  private record Touch(long lastIndex, long nanos) {}

  /** Creates a tracker whose streams each allow {@code maxPending} pending requests. */
  public OpenSessions(
      Committer committer, RequestMetrics metrics, int maxPending, LongSupplier nanoTime) {
    this.committer = committer;
    this.metrics = metrics;
    this.maxPending = maxPending;
    this.nanoTime = nanoTime;
  }

  /** Creates a principal's stream without starting it. Thread-safe. */
  ClientStream stream(ServerCallStreamObserver<ServerMessage> out, String principal) {
    return new ClientStream(out, principal, maxPending, streams, metrics);
  }

  /** Returns the number of streams that use a session. Thread-safe. */
  public long count() {
    return streams.stream().filter(stream -> stream.session() != 0).count();
  }

  /**
   * Sends address changes, redirects and heartbeats to clients, and proposes the expiry of idle
   * sessions. One thread must call this a few times per second.
   */
  public void check() {
    KvState now = committer.raft().state();
    boolean isLeader = committer.raft().isLeader();
    // Send addresses first: the clients of a removed leader need them in order to reconnect.
    List<String> endpoints = List.copyOf(committer.raft().endpoints().values());
    streams.forEach(stream -> stream.reportEndpoints(endpoints));
    // This refusal makes a client reconnect to the leader. An idle client would otherwise stay here
    // until its session expires. Clients also learn the feature level only when they connect.
    ServerMessage redirect =
        ServerMessage.newBuilder().setRefusal(committer.raft().notLeader()).build();
    streams.forEach(stream -> stream.requestReconnect(isLeader, now.featureLevel(), redirect));
    streams.forEach(stream -> stream.failIfStalled(System.nanoTime()));
    if (committer.raft().hasQuorum()) {
      // Heartbeats stop clients from leaving a slow leader; they should leave a partitioned one.
      streams.forEach(ClientStream::reportProgress);
    }
    if (isLeader) {
      expire(now);
    } else {
      touches.clear();
    }
  }

  private void expire(KvState now) {
    Map<Long, Long> sessions = now.sessionLastIndices();
    touches.keySet().retainAll(sessions.keySet());
    // Only a stream of the session's owner keeps the session alive.
    Set<Long> streaming =
        streams.stream()
            .filter(stream -> !now.isOwnedByOtherPrincipal(stream.session(), stream.principal))
            .map(ClientStream::session)
            .collect(Collectors.toSet());
    long time = nanoTime.getAsLong();
    long ttlNanos = now.parameters().sessionTtlMillis() * 1_000_000;
    int proposals = 0;
    for (Map.Entry<Long, Long> session : sessions.entrySet()) {
      Touch last = touches.get(session.getKey());
      if (last == null
          || last.lastIndex() < session.getValue()
          || streaming.contains(session.getKey())) {
        touches.put(session.getKey(), new Touch(session.getValue(), time));
      } else if (time - last.nanos() > ttlNanos && proposals < MAX_PROPOSALS) {
        propose(session.getKey(), last.lastIndex());
        proposals++;
      }
    }
  }

  private void propose(long session, long lastIndex) {
    ExpireSession.Builder expire =
        ExpireSession.newBuilder().setSession(session).setLastIndex(lastIndex);
    Refusal.Builder refusal =
        committer.offer(Request.InternalWrite.of(Command.newBuilder().setExpire(expire)));
    if (refusal != null) {
      LOG.debug("Could not propose the expiry of session {}: {}", session, refusal.getMessage());
    }
  }
}
