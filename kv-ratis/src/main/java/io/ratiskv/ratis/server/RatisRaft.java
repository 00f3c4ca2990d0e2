package io.ratiskv.ratis.server;

import io.ratiskv.protocol.v1.Code;
import io.ratiskv.protocol.v1.Leader;
import io.ratiskv.protocol.v1.Refusal;
import io.ratiskv.protocol.v1.ServerStatus;
import io.ratiskv.ratis.AddressBook;
import io.ratiskv.ratis.Lifecycle;
import io.ratiskv.ratis.Peer;
import io.ratiskv.ratis.Raft;
import io.ratiskv.ratis.server.election.Standing;
import io.ratiskv.ratis.server.replication.Quorum;
import io.ratiskv.statemachine.EntryMessage;
import io.ratiskv.statemachine.KvStateMachine;
import io.ratiskv.statemachine.core.KvState;
import io.ratiskv.statemachine.runtime.LongSteps;
import io.ratiskv.statemachine.snapshot.EngineStatus;
import io.ratiskv.statemachine.snapshot.SnapshotContent;
import io.ratiskv.statemachine.snapshot.SnapshotCounts;
import io.ratiskv.statemachine.snapshot.SnapshotSpace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeerId;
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

  /** Random for each process, because call ids restart with the process. */
  private final ClientId clientId = ClientId.randomId();

  final RaftServer.Division division;
  final AddressBook addresses;

  /** Measured by {@link RaftHealth}. */
  volatile long roundTripNanos;

  /** Set by {@link RaftHealth}. */
  volatile long minEntryGapNanos;

  private final RaftMembership membership;
  private final LifecycleTracker lifecycle;

  /** Wraps a division that has just started and runs a {@link KvStateMachine}. */
  public RatisRaft(RaftServer.Division division, AddressBook addresses) {
    this.division = division;
    this.addresses = addresses;
    this.membership = new RaftMembership(division, addresses);
    this.lifecycle = new LifecycleTracker(this);
  }

  /** Returns this server's id. */
  public String id() {
    return division.getId().toString();
  }

  /** Returns this server's Ratis member id, such as {@code n1@group-…}. */
  public String ratisMemberId() {
    return division.getMemberId().toString();
  }

  /** Returns the id of the Raft group, which is the same on all its servers. */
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
    return isLeader() && Quorum.isFormedBy(Quorum.withData(division), division.getRaftConf());
  }

  @Override
  public long roundTripNanos() {
    return roundTripNanos;
  }

  @Override
  public long minEntryGapNanos() {
    return minEntryGapNanos;
  }

  @Override
  public @Nullable Leader leader() {
    DivisionInfo info = division.getInfo();
    RaftPeerId id = info.getLeaderId();
    if (id == null) {
      return null;
    }
    Peer peer = addresses.all(division.getRaftConf()).get(id.toString());
    return Leader.newBuilder()
        .setServer(id.toString())
        .setEndpoint(peer == null || AddressBook.isUnknown(peer) ? "" : peer.client())
        .setTerm(info.getCurrentTerm())
        .build();
  }

  @Override
  public SortedMap<String, String> endpoints() {
    SortedMap<String, String> members = new TreeMap<>();
    addresses.all(division.getRaftConf()).forEach((id, peer) -> members.put(id, peer.client()));
    return members;
  }

  /** Sets a task to run when this server learns of a new leader. It must not block. */
  public void onLeaderChange(Runnable listener) {
    machine().onLeaderChange(listener);
  }

  public RaftMembership membership() {
    return membership;
  }

  /** Returns the members, sorted by id. */
  public List<Peer> members() {
    return membership.latest();
  }

  /** Returns {@link RaftMembership#isChanging}. */
  public boolean isMembershipChanging() {
    return membership.isChanging();
  }

  /** Returns this server's current Raft status. */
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

  /**
   * Returns whether this server is a voting member. During a membership change, only servers in
   * both configurations count.
   */
  boolean votes() {
    return Standing.in(division.getRaftConf(), division.getId()).serves();
  }

  /** Returns whether this server is in the latest configuration. */
  public boolean isMember() {
    return Standing.in(division.getRaftConf(), division.getId()).stays();
  }

  /** Returns the servers that this leader replicates to, including any that is being added. */
  List<ServerRpcProto> followers() {
    return Quorum.followers(division);
  }

  /**
   * Returns the ids of this leader and of the servers that responded to it within the given time.
   * May include a server that is being added.
   */
  public Set<String> responsivePeers(Duration within) {
    return Quorum.responding(division, within);
  }

  /** A voting member and its client address. */
  public record Voter(String id, String endpoint) {}

  /**
   * A leader's own view of its leadership, not confirmed by a quorum.
   *
   * @param committed the index of a committed entry of its term. It covers all acknowledged writes,
   *     unless another server has become the leader
   */
  public record Lead(long term, long committed, List<Voter> others) {}

  /**
   * Returns this leader's view; null if this server is not the leader, has not committed an entry
   * of its term yet, or a membership change is in progress.
   */
  public @Nullable Lead lead() {
    DivisionInfo info = division.getInfo();
    long term = info.getCurrentTerm();
    boolean isReady = info.isLeaderReady();
    long committed = division.getRaftLog().getLastCommittedIndex();
    RaftConfiguration members = division.getRaftConf();
    if (!isReady
        // isLeaderReady may still refer to an earlier term in which this server was the leader.
        || !isOfTerm(term, committed)
        || info.getCurrentTerm() != term
        || !members.getPreviousPeers().isEmpty()
        || members.getPeer(division.getId()) == null) {
      return null;
    }
    return new Lead(
        term,
        committed,
        addresses.current(members).stream()
            .filter(peer -> !peer.id().equals(id()))
            .map(peer -> new Voter(peer.id(), peer.client()))
            .toList());
  }

  /** Returns whether the entry at an index has this term; false if it was compacted away. */
  private boolean isOfTerm(long term, long index) {
    TermIndex entry = division.getRaftLog().getTermIndex(index);
    return entry != null && entry.getTerm() == term;
  }

  /** Returns the directory of the log segments. */
  public Path logDirectory() {
    return division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
  }

  /** Returns the log index of the newest snapshot, or -1 if there is none. */
  long snapshotIndex() {
    SnapshotInfo latest = division.getStateMachine().getLatestSnapshot();
    return latest == null ? -1 : latest.getIndex();
  }

  /** Opens the newest snapshot. The caller must close it. */
  public SnapshotContent openSnapshot() throws IOException {
    return machine().snapshots().open();
  }

  /** Returns the state of the storage engine. May block on the disk. */
  public EngineStatus engineStatus() {
    return machine().snapshots().engineStatus();
  }

  /** Takes snapshots sooner if the memory engine's disk is short. Call it twice per second. */
  public void adaptSnapshotsTo(SnapshotSpace space) {
    machine().snapshots().adaptTo(space);
  }

  /** Returns the progress of the oldest long step; null if there is none. */
  public LongSteps.@Nullable Report longStep() {
    return machine().longSteps().current();
  }

  public SnapshotCounts snapshotCounts() {
    return machine().snapshots().counts();
  }

  KvStateMachine machine() {
    return (KvStateMachine) division.getStateMachine();
  }

  /**
   * Returns the index of the last log entry, whether or not it is committed. Once Ratis has closed
   * the log, as it does when the server is removed, returns that of the last entry on disk.
   */
  public long lastIndex() {
    try {
      return division.getRaftLog().getNextIndex() - 1;
    } catch (IllegalStateException closed) {
      return division.getRaftLog().getFlushIndex();
    }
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
    return machine().applied().appliedNanos();
  }

  @Override
  public boolean readAt(long index, Consumer<KvState> reader) {
    return machine().applied().readAt(index, reader);
  }

  @Override
  public boolean readOnceApplied(long index, Consumer<KvState> reader) {
    return machine().applied().readOnceApplied(index, reader);
  }

  @Override
  public boolean tryBetweenEntries(Runnable task) {
    return machine().applied().tryBetweenEntries(task);
  }

  /**
   * Calls the division directly, because {@code RaftServer} would hand each request to another
   * thread and wait for it. Replies arrive through the {@code EntryMessage}; Ratis's future matters
   * only for an entry that was not applied.
   */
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

  /** Returns why Ratis rejected an entry, or may have; empty if the entry was applied. */
  public static Optional<Refusal.Builder> refusal(
      @Nullable RaftClientReply reply, @Nullable Throwable failure, Raft raft) {
    return reply != null && reply.isSuccess()
        ? Optional.empty()
        : Optional.of(refusal(reply == null ? failure : reply.getException(), raft));
  }

  private static Refusal.Builder refusal(@Nullable Throwable failure, Raft raft) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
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
