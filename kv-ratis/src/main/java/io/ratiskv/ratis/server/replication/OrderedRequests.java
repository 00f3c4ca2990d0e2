package io.ratiskv.ratis.server.replication;

import io.ratiskv.ratis.PeerGate;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.election.Votes;
import io.ratiskv.ratis.server.log.PendingTruncations;
import io.ratiskv.ratis.server.snapshot.SnapshotInstaller;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.function.CheckedSupplier;

/**
 * Makes a follower handle each append and each snapshot chunk as one atomic step, as Raft requires.
 * All requests from peers reach Ratis through this class.
 *
 * <p>Ratis checks a leader's term under the server's lock, but appends the entries after it has
 * released the lock ({@code RaftServerImpl.appendEntriesAsync}). In between, the server can vote
 * for a candidate that lacks them, follow another leader, or become a candidate itself. This class
 * holds the same lock for the whole call. The call only queues the entries for the disk, so it
 * delays no heartbeat.
 *
 * <p>Thread-safe.
 */
public final class OrderedRequests {
  /** How often a server steps down for one request, if it becomes a candidate again each time. */
  private static final int MAX_STEP_DOWNS = 3;

  private final RaftServer ratis;
  private final SnapshotInstaller installer;

  private OrderedRequests(RaftServer ratis, PeerGate gate) {
    this.ratis = ratis;
    this.installer = new SnapshotInstaller(gate);
  }

  /** Returns the server to which the transport passes the requests of peers. */
  @SuppressWarnings("FutureReturnValueIgnored") // The proxy returns the future to the transport.
  public static RaftServer of(RaftServer ratis, PeerGate gate) {
    OrderedRequests ordered = new OrderedRequests(ratis, gate);
    return RatisInternals.intercept(
        RaftServer.class,
        ratis,
        call -> {
          Object request = call.arguments().size() == 1 ? call.arguments().get(0) : null;
          if (request instanceof AppendEntriesRequestProto append) {
            return ordered.append(append);
          }
          if (request instanceof InstallSnapshotRequestProto chunk) {
            return ordered.install(chunk);
          }
          return request instanceof RequestVoteRequestProto vote
              ? ordered.vote(vote)
              : call.proceed();
        });
  }

  private CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto received)
      throws IOException {
    AppendEntriesRequestProto request = withCheckedCommit(received);
    if (request.getEntriesCount() == 0) {
      return ratis.appendEntriesAsync(request);
    }
    RaftServer.Division server = division(request.getServerRequest());
    return asFollower(
            server,
            request.getServerRequest(),
            request.getLeaderTerm(),
            () -> appendNew(withoutKnownEntries(request, server.getRaftLog()), server))
        .thenApply(reply -> acknowledge(request, reply, server));
  }

  /**
   * Passes entries that the log does not have to Ratis. If they replace others, Ratis first adopts
   * their configurations, and then forgets them along with the replaced ones ({@code
   * RaftServerImpl.notifyTruncatedLogEntry}). So they are adopted again.
   */
  private CompletableFuture<AppendEntriesReplyProto> appendNew(
      AppendEntriesRequestProto request, RaftServer.Division server) throws IOException {
    List<LogEntryProto> entries = request.getEntriesList();
    RaftLog log = server.getRaftLog();
    TermIndex first = entries.isEmpty() ? null : TermIndex.valueOf(entries.get(0));
    TermIndex replaced = first == null ? null : log.getTermIndex(first.getIndex());
    CompletableFuture<AppendEntriesReplyProto> reply = ratis.appendEntriesAsync(request);
    if (replaced != null && !log.contains(replaced) && log.contains(first)) {
      RatisInternals.call(RatisInternals.get(server, "state"), "updateConfiguration", entries);
    }
    return reply;
  }

  /**
   * Keeps a request from committing more than it proves to match the leader's log. Ratis takes a
   * request without a previous entry as proof that the follower's entry 0 matches.
   */
  private static AppendEntriesRequestProto withCheckedCommit(AppendEntriesRequestProto request) {
    long last = lastIndex(request);
    return request.getLeaderCommit() <= last
        ? request
        : request.toBuilder().setLeaderCommit(last).build();
  }

  /** Returns the index of the last entry that a request has or names; -1 if there is none. */
  private static long lastIndex(AppendEntriesRequestProto request) {
    int count = request.getEntriesCount();
    if (count > 0) {
      return request.getEntries(count - 1).getIndex();
    }
    return request.hasPreviousLog()
        ? request.getPreviousLog().getIndex()
        : RaftLog.INVALID_LOG_INDEX;
  }

  /**
   * Removes the leading entries that the log already has. Ratis forgets every configuration from a
   * request's first index on, even if the log keeps it ({@code ServerState.updateConfiguration}).
   */
  private static AppendEntriesRequestProto withoutKnownEntries(
      AppendEntriesRequestProto request, RaftLog log) {
    List<LogEntryProto> entries = request.getEntriesList();
    // Ratis rejects committed entries, and tells the leader to skip them.
    if (entries.get(0).getIndex() <= log.getLastCommittedIndex()) {
      return withPreviousEntry(request);
    }
    int known = 0;
    while (known < entries.size() && log.contains(TermIndex.valueOf(entries.get(known)))) {
      known++;
    }
    return known == 0
        ? request
        : request.toBuilder()
            .clearEntries()
            .addAllEntries(entries.subList(known, entries.size()))
            .setPreviousLog(TermIndex.valueOf(entries.get(known - 1)).toProto())
            .build();
  }

  /**
   * Names a previous entry in a request that will be rejected, so its term is never compared. A
   * leader names none after the snapshot that it believes the follower to have. If the follower has
   * a later one, Ratis throws ({@code ServerImplUtils.assertEntries}), and the leader repeats the
   * request without end.
   */
  private static AppendEntriesRequestProto withPreviousEntry(AppendEntriesRequestProto request) {
    LogEntryProto first = request.getEntries(0);
    return request.hasPreviousLog() || first.getIndex() == RaftLog.LEAST_VALID_LOG_INDEX
        ? request
        : request.toBuilder()
            .setPreviousLog(TermIndex.valueOf(first.getTerm(), first.getIndex() - 1).toProto())
            .build();
  }

  /**
   * Returns the reply to a request with entries. It acknowledges them only if they are on disk, and
   * the server is still in the leader's term.
   *
   * <p>Ratis replies immediately to entries whose first copy still waits for the disk ({@code
   * SegmentedRaftLog.appendImpl}). The stream then fails, and the leader resends them. The check
   * uses the flush index, as corrected by {@link PendingTruncations}.
   */
  private static AppendEntriesReplyProto acknowledge(
      AppendEntriesRequestProto request,
      AppendEntriesReplyProto reply,
      RaftServer.Division server) {
    // To Ratis, a request with only known entries was a heartbeat.
    AppendEntriesReplyProto.Builder result = reply.toBuilder().setIsHearbeat(false);
    if (reply.getResult() != AppendResult.SUCCESS) {
      return result.build();
    }
    // Read before the term: within one term, no entry of its leader is replaced.
    long flushed = server.getRaftLog().getFlushIndex();
    long term = server.getInfo().getCurrentTerm();
    if (term > request.getLeaderTerm()) {
      result.getServerReplyBuilder().setSuccess(false);
      return result
          .setResult(AppendResult.NOT_LEADER)
          .setTerm(term)
          .setMatchIndex(RaftLog.INVALID_LOG_INDEX)
          .build();
    }
    long last = lastIndex(request);
    if (last > flushed) {
      // Ratis logs this type without a stack trace.
      throw new CompletionException(
          new ServerNotReadyException("entry " + last + " is not on this disk yet"));
    }
    return result.setMatchIndex(last).setNextIndex(last + 1).build();
  }

  private InstallSnapshotReplyProto install(InstallSnapshotRequestProto chunk) throws IOException {
    RaftServer.Division server = division(chunk.getServerRequest());
    return asFollower(
        server,
        chunk.getServerRequest(),
        chunk.getLeaderTerm(),
        () -> installer.install(chunk, server));
  }

  /**
   * Counts an installed snapshot as a part of the voter's log. Ratis does that only once the
   * snapshot is loaded. It holds the server's lock itself while it decides.
   */
  private RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
    RequestVoteReplyProto reply = Votes.decide(request, division(request.getServerRequest()));
    TermIndex installed = installer.lastInstalled();
    if (installed == null) {
      return reply;
    }
    RequestVoteReplyProto.Builder corrected = reply.toBuilder();
    if (TermIndex.valueOf(reply.getLastEntry()).compareTo(installed) < 0) {
      corrected.setLastEntry(installed.toProto());
    }
    // The load may have ended between Ratis's decision and its reply, so the reply proves nothing.
    if (TermIndex.valueOf(request.getCandidateLastEntry()).compareTo(installed) < 0) {
      corrected.getServerReplyBuilder().setSuccess(false);
    }
    return corrected.build();
  }

  /**
   * Passes a leader's request to Ratis under the server's lock.
   *
   * <p>When a leader or a candidate steps down, Ratis waits for its threads, which may need the
   * lock. So the server first steps down without the lock, for an empty request.
   */
  private <T> T asFollower(
      RaftServer.Division server,
      RaftRpcRequestProto parties,
      long leaderTerm,
      CheckedSupplier<T, IOException> request)
      throws IOException {
    DivisionInfo info = server.getInfo();
    for (int stepDowns = 0; stepDowns <= MAX_STEP_DOWNS; stepDowns++) {
      synchronized (server) {
        if (leaderTerm < info.getCurrentTerm() || !(info.isLeader() || info.isCandidate())) {
          return request.get();
        }
      }
      ratis.appendEntries(
          AppendEntriesRequestProto.newBuilder()
              .setServerRequest(parties)
              .setLeaderTerm(leaderTerm)
              .setLeaderCommit(RaftLog.INVALID_LOG_INDEX)
              .build());
    }
    throw new IOException(server.getId() + " is still a " + info.getCurrentRole());
  }

  private RaftServer.Division division(RaftRpcRequestProto parties) throws IOException {
    return ratis.getDivision(ProtoUtils.toRaftGroupId(parties.getRaftGroupId()));
  }
}
