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
 * Proposes the end of sessions that were silent for longer than the parameters allow, while this
 * server is the leader. A session with an open stream to this server stays alive.
 *
 * <p>It only proposes; the log decides. The session table keeps a session if one of its commands
 * was applied after the log index that the proposal names. So a wrong clock or a paused leader can
 * end a session early, which its client is told, but can't make a write take effect twice.
 */
public final class OpenSessions {
  /** The limit of proposals in one check; the next check continues. */
  private static final int MAX_PROPOSALS = 256;

  private static final Logger LOG = LoggerFactory.getLogger(OpenSessions.class);

  private final Committer committer;
  private final RequestMetrics metrics;
  private final int maxUnanswered;
  private final LongSupplier nanoTime;

  /** The open streams, which add and remove themselves. */
  private final Set<ClientStream> streams = ConcurrentHashMap.newKeySet();

  /**
   * By session. Empty while another server leads: a new leader gives each session the full time.
   */
  private final Map<Long, Touch> touches = new HashMap<>();

  /** The last log index that touched a session, and when this was noticed. */
  private record Touch(long lastIndex, long nanos) {}

  /** Allows each stream so many unanswered requests. */
  public OpenSessions(
      Committer committer, RequestMetrics metrics, int maxUnanswered, LongSupplier nanoTime) {
    this.committer = committer;
    this.metrics = metrics;
    this.maxUnanswered = maxUnanswered;
    this.nanoTime = nanoTime;
  }

  /** Makes the stream of a principal, which hasn't started. Any thread may call. */
  ClientStream stream(ServerCallStreamObserver<ServerMessage> out, String principal) {
    return new ClientStream(out, principal, maxUnanswered, streams, metrics);
  }

  /** The number of streams that use a session. Any thread may ask. */
  public long count() {
    return streams.stream().filter(stream -> stream.session() != 0).count();
  }

  /** To be called a few times a second, by one thread. */
  public void check() {
    KvState now = committer.raft().state();
    boolean isLeader = committer.raft().isLeader();
    // First, because the clients of a removed leader need the other members when they leave it.
    List<String> endpoints = List.copyOf(committer.raft().endpoints().values());
    streams.forEach(stream -> stream.reportEndpoints(endpoints));
    // It lets a client connect to the leader anew. An idle one would stay here, and the leader
    // would let its session expire; and clients learn the feature level only when they connect.
    ServerMessage comeAgain =
        ServerMessage.newBuilder().setRefusal(committer.raft().notLeader()).build();
    streams.forEach(stream -> stream.dismiss(isLeader, now.featureLevel(), comeAgain));
    if (committer.raft().hasQuorum()) {
      // A slow disk or link is no reason for clients to reconnect; a partitioned leader is.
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
    // Another principal can't keep a session alive.
    Set<Long> streaming =
        streams.stream()
            .filter(stream -> !now.isAnothers(stream.session(), stream.principal))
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
        committer.offer(Request.OwnWrite.of(Command.newBuilder().setExpire(expire)));
    if (refusal != null) {
      LOG.debug("Could not propose the expiry of session {}: {}", session, refusal.getMessage());
    }
  }
}
