package io.ratiskv.ratis.server;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.Raft;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.KvStateMachine.SnapshotCounts;
import io.ratiskv.statemachine.core.KvState;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.exceptions.LeaderNotReadyException;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The Ratis server in this process, as the rest of the service sees it. */
public final class RatisRaft implements Raft {
  private static final Logger LOG = LoggerFactory.getLogger(RatisRaft.class);

  /** New in each process, because call ids start again there. */
  private final ClientId clientId = ClientId.randomId();

  /** For the classes of this package. */
  final RaftServer.Division division;

  /** Measured by {@link RaftHealth}. */
  volatile long roundTripNanos;

  private final LifecycleTracker lifecycle;

  /** For a division with a {@link KvStateMachine} that has just started. */
  public RatisRaft(RaftServer.Division division) {
    this.division = division;
    this.lifecycle = new LifecycleTracker(this);
  }

  /** This server's id. */
  public String id() {
    return division.getId().toString();
  }

  /** This server's name in its Raft group, as Ratis writes it. */
  public String nameInGroup() {
    return division.getMemberId().toString();
  }

  /** The id of the Raft group, as all of its servers know it. */
  public ByteString group() {
    return division.getMemberId().getGroupId().toByteString();
  }

  @Override
  public boolean isLeader() {
    return division.getInfo().isLeader();
  }

  @Override
  public long term() {
    return division.getInfo().getCurrentTerm();
  }

  @Override
  public int size() {
    return division.getRaftConf().getCurrentPeers().size();
  }

  @Override
  public boolean hasQuorum() {
    return isLeader() && present(Timeouts.of(division).election()).size() > size() / 2;
  }

  @Override
  public long roundTripNanos() {
    return roundTripNanos;
  }

  @Override
  public @Nullable Leader leader() {
    DivisionInfo info = division.getInfo();
    RaftPeerId id = info.getLeaderId();
    if (id == null) {
      return null;
    }
    RaftPeer peer = division.getRaftConf().getPeer(id);
    return Leader.newBuilder()
        .setServer(id.toString())
        .setEndpoint(peer == null ? "" : peer.getClientAddress())
        .setTerm(info.getCurrentTerm())
        .build();
  }

  @Override
  public SortedMap<String, String> endpoints() {
    SortedMap<String, String> members = new TreeMap<>();
    for (RaftPeer peer : division.getRaftConf().getAllPeers()) {
      members.put(peer.getId().toString(), peer.getClientAddress());
    }
    return members;
  }

  /** The members, by id. */
  public List<Peer> members() {
    return division.getRaftConf().getCurrentPeers().stream()
        .map(Peer::of)
        .sorted(Comparator.comparing(Peer::id))
        .toList();
  }

  /** Whether the members seem to be changing. Ratis checks it again for each {@link #change}. */
  public boolean isChanging() {
    RaftConfiguration members = division.getRaftConf();
    return members.getLogEntryIndex() > division.getRaftLog().getLastCommittedIndex()
        || !members.getPreviousPeers().isEmpty()
        || followers().stream()
            .map(follower -> RaftPeerId.valueOf(follower.getId().getId()))
            .anyMatch(id -> members.getPeer(id) == null);
  }

  /**
   * Changes the members, at the leader. Fails as {@link AdminFailures} describes.
   *
   * @param from the expected members; if they are others, nothing is changed
   */
  public CompletableFuture<?> change(List<Peer> from, List<Peer> to) {
    SetConfigurationRequest request =
        new SetConfigurationRequest(
            clientId,
            division.getId(),
            division.getMemberId().getGroupId(),
            CallId.getAndIncrement(),
            SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(from.stream().map(Peer::raftPeer).toList())
                .setServersInNewConf(to.stream().map(Peer::raftPeer).toList())
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build());
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = division.getRaftServer().setConfigurationAsync(request);
    } catch (IOException | RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    return reply.handle(
        (done, failure) -> {
          if (done == null || !done.isSuccess()) {
            throw AdminFailures.ofChange(done == null ? failure : done.getException());
          }
          return done;
        });
  }

  /** Where this server stands now. */
  public RaftStatus status() {
    DivisionInfo info = division.getInfo();
    RaftPeerId leader = info.getLeaderId();
    long committed = division.getRaftLog().getLastCommittedIndex();
    long committedByLeader = committed;
    for (CommitInfoProto commit : division.getCommitInfos()) {
      if (leader != null && commit.getServer().getId().equals(leader.toByteString())) {
        committedByLeader = Math.max(committed, commit.getCommitIndex());
      }
    }
    long applied = info.getLastAppliedIndex();
    return new RaftStatus(
        terminalState(),
        ServerStatus.Role.valueOf(info.getCurrentRole().name()),
        info.isLeaderReady(),
        leader(),
        votes(),
        info.getCurrentTerm(),
        committed,
        applied,
        Math.max(0, committedByLeader - applied),
        snapshotIndex());
  }

  /** Returns Ratis's life cycle state once it has shut down; empty while it runs. */
  public String terminalState() {
    DivisionInfo info = division.getInfo();
    return info.isAlive() ? "" : info.getLifeCycleState().name();
  }

  /** Those that stay members count all the time while the members change; a new one doesn't. */
  boolean votes() {
    RaftConfiguration members = division.getRaftConf();
    return isMember()
        && (members.getPreviousPeers().isEmpty()
            || members.getPreviousPeers().stream().anyMatch(this::isSelf));
  }

  /** Whether the server is in the newest list of the members. */
  public boolean isMember() {
    return division.getRaftConf().getCurrentPeers().stream().anyMatch(this::isSelf);
  }

  private boolean isSelf(RaftPeer peer) {
    return peer.getId().equals(division.getId());
  }

  /** The servers to which this leader sends entries; also one that is being added. */
  List<ServerRpcProto> followers() {
    return division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
  }

  /**
   * The ids of the servers that answered this leader within that time, and its own. One that is
   * being added may be among them.
   */
  public Set<String> present(Duration within) {
    Set<String> present = new HashSet<>(Set.of(id()));
    for (ServerRpcProto follower : followers()) {
      if (follower.getLastRpcElapsedTimeMs() < within.toMillis()) {
        present.add(follower.getId().getId().toStringUtf8());
      }
    }
    return present;
  }

  /** A server with a vote, and its address for clients. */
  public record Voter(String id, String endpoint) {}

  /**
   * What a leader believes.
   *
   * @param committed the index of a committed entry of its term. All acknowledged writes are up to
   *     there, unless another server leads
   */
  public record Lead(long term, long committed, List<Voter> others) {}

  /**
   * Null if this server doesn't lead, has committed no entry of its term yet, or the voters are
   * being changed.
   */
  public @Nullable Lead lead() {
    DivisionInfo info = division.getInfo();
    long term = info.getCurrentTerm();
    boolean isReady = info.isLeaderReady();
    long committed = division.getRaftLog().getLastCommittedIndex();
    RaftConfiguration members = division.getRaftConf();
    if (!isReady
        // That it is ready may still be said of an earlier leadership.
        || !isOfTerm(term, committed)
        || info.getCurrentTerm() != term
        || !members.getPreviousPeers().isEmpty()
        || members.getPeer(division.getId()) == null) {
      return null;
    }
    return new Lead(
        term,
        committed,
        members.getCurrentPeers().stream()
            .filter(peer -> !isSelf(peer))
            .map(peer -> new Voter(peer.getId().toString(), peer.getClientAddress()))
            .toList());
  }

  /** Also false if the entry is no longer in the log, but only in a snapshot. */
  private boolean isOfTerm(long term, long index) {
    TermIndex entry = division.getRaftLog().getTermIndex(index);
    return entry != null && entry.getTerm() == term;
  }

  /** The folder of the log's files. */
  public Path logDirectory() {
    return division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
  }

  /** The log index of the newest snapshot; -1: none. */
  long snapshotIndex() {
    SnapshotInfo latest = division.getStateMachine().getLatestSnapshot();
    return latest == null ? -1 : latest.getIndex();
  }

  /** The newest snapshot. A newer one may replace the file before it is opened. */
  public Optional<Path> snapshotFile() {
    return Optional.ofNullable(division.getStateMachine().getLatestSnapshot())
        .map(snapshot -> snapshot.getFiles().get(0).getPath());
  }

  public SnapshotCounts snapshotCounts() {
    return machine().snapshotCounts();
  }

  KvStateMachine machine() {
    return (KvStateMachine) division.getStateMachine();
  }

  /** Returns the index of the last log entry, whether or not it is committed. */
  public long lastIndex() {
    return division.getRaftLog().getNextIndex() - 1;
  }

  @Override
  public Lifecycle lifecycle() {
    return lifecycle.now();
  }

  @Override
  public KvState state() {
    return machine().state();
  }

  @Override
  public long appliedTerm() {
    return machine().getLastAppliedTermIndex().getTerm();
  }

  @Override
  public long appliedNanos() {
    return machine().appliedNanos();
  }

  @Override
  public boolean readAt(long index, Consumer<KvState> reader) {
    return machine().readAt(index, reader);
  }

  /** Asks the division: Ratis's server would pass the entry to another thread and wait for it. */
  @Override
  public CompletableFuture<Optional<Refusal.Builder>> submit(EntryMessage entry) {
    RaftClientRequest request =
        RaftClientRequest.newBuilder()
            .setClientId(clientId)
            .setServerId(division.getId())
            .setGroupId(division.getMemberId().getGroupId())
            .setCallId(CallId.getAndIncrement())
            .setMessage(entry)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    CompletableFuture<RaftClientReply> reply;
    try {
      reply = ((RaftClientAsynchronousProtocol) division).submitClientRequestAsync(request);
    } catch (IOException | RuntimeException e) {
      reply = CompletableFuture.failedFuture(e);
    }
    return reply.handle((done, failure) -> refusal(done, failure, this));
  }

  /** Empty if an entry was applied; else why Ratis rejected it, or may have. */
  public static Optional<Refusal.Builder> refusal(
      @Nullable RaftClientReply reply, @Nullable Throwable failure, Raft raft) {
    return reply != null && reply.isSuccess()
        ? Optional.empty()
        : Optional.of(refusal(reply == null ? failure : reply.getException(), raft));
  }

  private static Refusal.Builder refusal(@Nullable Throwable cause, Raft raft) {
    if (cause instanceof LeaderNotReadyException) {
      return refusal(Code.UNAVAILABLE, "the leader is not ready yet");
    }
    if (cause instanceof LeaderSteppingDownException) {
      return refusal(Code.UNAVAILABLE, "the leader is transferring its leadership");
    }
    if (cause instanceof ServerNotReadyException) {
      return refusal(Code.UNAVAILABLE, "the server is starting or stopping");
    }
    if (cause instanceof NotLeaderException || !raft.isLeader()) {
      return raft.notLeader();
    }
    if (cause instanceof ResourceUnavailableException) {
      return refusal(Code.OVERLOADED, "too many log entries are pending");
    }
    LOG.warn("Raft rejected an entry", cause);
    return refusal(Code.UNAVAILABLE, "Raft rejected the entry");
  }

  private static Refusal.Builder refusal(Code code, String message) {
    return Refusal.newBuilder().setCode(code).setMessage(message);
  }
}
