package io.ratiskv.it.raft;

import static io.ratiskv.it.raft.Invariants.check;

import io.ratiskv.it.raft.Invariants.Members;
import io.ratiskv.it.raft.Probes.Call;
import io.ratiskv.it.raft.Trace.State;
import io.ratiskv.statemachine.snapshot.SnapshotFile;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorageMetadata;

/**
 * Reads the servers' state at each {@link Point}, and passes it to the {@link Invariants}. It
 * observes Ratis's classes, so it does not depend on any workaround. Thread-safe.
 */
final class Observer {
  private final Invariants invariants;
  private final Map<String, Node> nodes;
  private final Trace trace;

  /** The term of the leader whose request the current thread handles. */
  private final ThreadLocal<Long> leaderTerm = new ThreadLocal<>();

  /** The last entry of each request without a reply, by stream and call id. */
  private final Map<Object, Map<Long, TermIndex>> unanswered =
      Collections.synchronizedMap(new WeakHashMap<>());

  Observer(Invariants invariants, Map<String, Node> nodes, Trace trace) {
    this.invariants = invariants;
    this.nodes = nodes;
    this.trace = trace;
  }

  void before(Call call, Node node) {
    Object first = call.arguments.length == 0 ? null : call.arguments[0];
    switch (call.point) {
      case START -> node.raft = (RaftServer.Division) call.target;
      case REQUEST -> received(first, call.target, node);
      case REPLY -> replying(first, call.target, node);
      case BECOME_LEADER -> elected(node);
      case APPEND ->
          check(
              leaderTerm.get() == node.term() && node.raft.getInfo().isFollower(),
              "%s appends the entries of the leader of term %s as a %s in term %s",
              node.id,
              leaderTerm.get(),
              node.raft.getInfo().getCurrentRole(),
              node.term());
      case APPEND_ENTRY -> appending((LogEntryProto) first, node);
      case TRUNCATE -> truncating((Long) first, node);
      case QUEUE_TRUNCATION -> node.truncations.add((Long) call.arguments[1]);
      case TRUNCATE_FILES -> invariants.truncating(node.id, node.truncations.element());
      case READ, READ_UNDER_LOAD -> call.arguments[0] = reading((LongConsumer) first, node);
      case COMMIT -> {
        TermIndex entry = TermIndex.valueOf((Long) call.arguments[1], (Long) first);
        if ((Boolean) call.arguments[2] && node.raft.getRaftLog().contains(entry)) {
          invariants.leaderCommitting(entry.getIndex());
        }
      }
      case INSTALL -> {
        node.installed = (TermIndex) first;
        node.installer = Thread.currentThread();
        check(
            node.syncedSnapshots.contains(node.installed),
            "%s installs the snapshot %s before it is on its disk",
            node.id,
            first);
      }
      default -> {}
    }
  }

  void after(Call call, Node node) {
    Object first = call.arguments.length == 0 ? null : call.arguments[0];
    switch (call.point) {
      case START -> started(node);
      case BECOME_CANDIDATE -> {
        trace.count(State.CANDIDATE);
        trace.add(node.id, "is a candidate, term " + node.term());
      }
      case ASK_FOR_VOTE ->
          voted((RequestVoteRequestProto) first, (RequestVoteReplyProto) call.result);
      case SAVE_VOTE -> saved((RaftStorageMetadata) first, node);
      case REQUEST -> {
        boolean isHeartbeat =
            first instanceof AppendEntriesRequestProto append && append.getEntriesCount() == 0;
        if (!isHeartbeat && node.running() != null) {
          checkMembers(node);
        }
      }
      case COMMIT -> {
        trace.countIf(!node.truncations.isEmpty(), State.COMMIT_DURING_A_TRUNCATION);
        if ((Boolean) call.result) {
          committed((Long) first, (Long) call.arguments[1], (Boolean) call.arguments[2], node);
        }
      }
      case INSTALL -> {
        trace.count(State.SNAPSHOT_INSTALLED);
        trace.add(node.id, "has installed the snapshot " + first);
        invariants.synced(node.id, (TermIndex) first);
        checkLog(node);
      }
      case LOAD -> node.isInstalling = false;
      case WRITE_ENTRY -> node.unsynced = TermIndex.valueOf((LogEntryProto) first);
      case SYNC_LOG -> synced(node);
      case SYNC_SNAPSHOT -> {
        SnapshotFile file = (SnapshotFile) first;
        node.syncedSnapshots.add(TermIndex.valueOf(file.term(), file.index()));
      }
      case SYNC_DIRECTORY -> {
        node.syncedVote = node.writtenVote;
        node.installer = null;
      }
      case TICK -> node.ticks.incrementAndGet();
      case TRUNCATE_FILES ->
          trace.add(node.id, "has truncated its disk at " + node.truncations.remove());
      default -> {}
    }
  }

  private void started(Node node) {
    RaftServer.Division raft = node.raft;
    synchronized (raft) {
      trace.add(node.id, "has started in term " + node.term() + " with " + node.lastEntry());
      checkLog(node);
      invariants.restartedInTerm(node.id, node.term());
      invariants.restarted(node.id, node.snapshot(), node.lastEntry());
      checkMembers(node);
    }
  }

  private void received(Object request, Object stream, Node node) {
    if (request instanceof AppendEntriesRequestProto append && append.getEntriesCount() > 0) {
      TermIndex first = TermIndex.valueOf(append.getEntries(0));
      TermIndex last = TermIndex.valueOf(append.getEntries(append.getEntriesCount() - 1));
      leaderTerm.set(append.getLeaderTerm());
      unanswered
          .computeIfAbsent(stream, any -> new ConcurrentHashMap<>())
          .put(append.getServerRequest().getCallId(), last);
      trace.add(
          node.id, "receives " + first + " to " + last + " of term " + append.getLeaderTerm());
      if (node.running() != null) {
        countAppend(append, last, node);
      }
    } else if (request instanceof InstallSnapshotRequestProto install
        && install.getSnapshotChunk().getDone()
        && node.running() != null) {
      TermIndex last = TermIndex.valueOf(install.getSnapshotChunk().getTermIndex());
      TermIndex own = node.raft.getRaftLog().getTermIndex(last.getIndex());
      trace.add(node.id, "receives the snapshot " + last + " of term " + install.getLeaderTerm());
      trace.countIf(install.getLeaderTerm() < node.term(), State.REQUEST_OF_A_FORMER_TERM);
      trace.countIf(last.equals(own), State.SNAPSHOT_MATCHES_LOG);
      trace.countIf(own != null && !last.equals(own), State.SNAPSHOT_CONTRADICTS_LOG);
      node.isInstalling |=
          !last.equals(own)
              && last.getIndex() > node.snapshot().getIndex()
              && install.getLeaderTerm() >= node.term();
    }
  }

  private void countAppend(AppendEntriesRequestProto append, TermIndex last, Node node) {
    boolean isFormer = append.getLeaderTerm() < node.term();
    boolean isResent = node.raft.getRaftLog().contains(last);
    trace.countIf(isFormer, State.REQUEST_OF_A_FORMER_TERM);
    trace.countIf(
        !isFormer && !node.raft.getInfo().isFollower(), State.ENTRIES_FOR_A_CANDIDATE_OR_LEADER);
    trace.countIf(isResent, State.RESENT_ENTRY);
    trace.countIf(isResent && !invariants.hasSynced(node.id, last), State.RESENT_ENTRY_NOT_ON_DISK);
  }

  private void replying(Object message, Object stream, Node node) {
    check(
        !(message instanceof InstallSnapshotReplyProto)
            || node.hasCrashed
            || !Thread.currentThread().equals(node.installer),
        "%s acknowledges a snapshot before its rename is on its disk",
        node.id);
    if (message instanceof AppendEntriesReplyProto reply && !reply.getIsHearbeat()) {
      TermIndex last =
          unanswered
              .getOrDefault(stream, new ConcurrentHashMap<>())
              .remove(reply.getServerReply().getCallId());
      trace.add(node.id, "replies " + reply.getResult() + " to " + last);
      if (reply.getResult() == AppendResult.SUCCESS) {
        check(reply.getMatchIndex() == last.getIndex(), "%s acknowledges the wrong index", node.id);
        invariants.acknowledged(node.id, last);
      }
    }
  }

  private void voted(RequestVoteRequestProto request, RequestVoteReplyProto reply) {
    if (request.getPreVote() || !reply.getServerReply().getSuccess()) {
      return;
    }
    String candidate = request.getServerRequest().getRequestorId().toStringUtf8();
    Node voter = nodes.get(request.getServerRequest().getReplyId().toStringUtf8());
    long term = request.getCandidateTerm();
    trace.add(voter.id, "has voted for " + candidate + " in term " + term);
    invariants.voted(voter.id, term, candidate);
    RaftStorageMetadata synced = voter.syncedVote;
    check(
        synced.getTerm() > term
            || (synced.getTerm() == term && !synced.getVotedFor().toString().isEmpty()),
        "%s has voted in term %s, but its disk has %s",
        voter.id,
        term,
        synced);
  }

  private void saved(RaftStorageMetadata vote, Node node) {
    RaftStorageMetadata before = node.writtenVote;
    check(vote.getTerm() >= before.getTerm(), "%s has written %s over %s", node.id, vote, before);
    // The fsync of the new file has made the previous rename durable.
    node.syncedVote = before;
    node.writtenVote = vote;
  }

  private void elected(Node node) {
    if (!node.raft.getInfo().isCandidate()) {
      return;
    }
    Members members = members(node.raft.getRaftConf());
    trace.count(State.LEADER);
    trace.countIf(!members.old().isEmpty(), State.LEADER_IN_JOINT_CONSENSUS);
    trace.add(node.id, "leads term " + node.term() + " with " + node.lastEntry() + ", " + members);
    checkLog(node);
    checkMembers(node);
    invariants.elected(node.id, node.term(), node.lastEntry(), members);
  }

  private void appending(LogEntryProto entry, Node node) {
    if (node.hasCrashed && node.syncedVote.getTerm() < entry.getTerm()) {
      // The entry reaches neither a disk nor a peer, and the server may win this term again.
      return;
    }
    TermIndex position = TermIndex.valueOf(entry);
    invariants.appended(node.id, node.lastEntry(), position, entry.toByteString().hashCode());
    if (entry.hasConfigurationEntry()) {
      Members members = members(LogProtoUtils.toRaftConfiguration(entry));
      trace.add(node.id, "appends " + members);
      invariants.configured(position, members);
    }
  }

  private void truncating(long index, Node node) {
    TermIndex removed = node.raft.getRaftLog().getTermIndex(index);
    if (removed != null) {
      trace.count(State.TRUNCATION);
      trace.add(node.id, "removes " + removed + " to " + node.lastEntry());
      invariants.removed(node.id, node.term(), removed);
    }
  }

  private void synced(Node node) {
    TermIndex last = node.unsynced;
    if (last != null) {
      node.unsynced = null;
      node.syncedVote = node.writtenVote;
      trace.add(node.id, "has synced " + last);
      invariants.synced(node.id, last);
    }
  }

  private void committed(long limit, long term, boolean isLeader, Node node) {
    RaftLog log = node.raft.getRaftLog();
    // Another thread of a follower may have committed more in a later term.
    TermIndex entry = log.getTermIndex(Math.min(limit, log.getLastCommittedIndex()));
    if (entry == null) {
      return;
    }
    trace.add(node.id, "commits " + entry);
    if (isLeader) {
      trace.count(State.COMMIT);
      invariants.committedByLeader(node.id, term, entry, members(node.raft.getRaftConf()));
    } else {
      invariants.committedByFollower(node.id, node.term(), entry);
    }
  }

  /** A read waits for an index that covers all entries that were committed when it arrived. */
  private LongConsumer reading(LongConsumer done, Node node) {
    TermIndex committed = invariants.lastCommitted();
    trace.count(State.READ);
    trace.countIf(committed.getTerm() > node.term(), State.READ_AT_A_DEPOSED_LEADER);
    return index -> {
      if (index >= 0 && index < committed.getIndex()) {
        trace.fail(
            node.id + " reads at index " + index + " after the commit of " + committed, null);
      }
      done.accept(index);
    };
  }

  private void checkLog(Node node) {
    RaftLog log = node.raft.getRaftLog();
    List<TermIndex> entries = new ArrayList<>();
    for (long index = log.getNextIndex() - 1; index >= Math.max(0, log.getStartIndex()); index--) {
      TermIndex entry = log.getTermIndex(index);
      if (entry == null) {
        break;
      }
      entries.add(0, entry);
    }
    invariants.hasLog(node.id, node.snapshot(), entries);
  }

  private void checkMembers(Node node) {
    RaftServer.Division raft = node.raft;
    synchronized (raft) {
      invariants.uses(node.id, node.snapshot(), node.lastEntry(), members(node.raft.getRaftConf()));
    }
  }

  static Members members(RaftConfiguration configuration) {
    return new Members(
        configuration.getLogEntryIndex(),
        ids(configuration.getCurrentPeers()),
        ids(configuration.getPreviousPeers()));
  }

  private static Set<String> ids(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> peer.getId().toString()).collect(Collectors.toSet());
  }
}
