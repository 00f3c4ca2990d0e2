package io.ratiskv.ratis.server.transport;

import static java.util.Objects.requireNonNull;

import io.ratiskv.ratis.AppliedIndices;
import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.election.Elections;
import io.ratiskv.ratis.server.replication.LostAcknowledgement;
import io.ratiskv.ratis.server.replication.PeerLink;
import io.ratiskv.ratis.server.replication.Promotion;
import io.ratiskv.ratis.server.replication.Quorum;
import io.ratiskv.ratis.server.replication.ReplicationCalls;
import io.ratiskv.ratis.server.replication.UnreadableEntries;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.ratis.server.snapshot.SnapshotCheck;
import io.ratiskv.ratis.server.snapshot.SnapshotChunks;
import io.ratiskv.ratis.server.snapshot.SnapshotMembers;
import io.ratiskv.ratis.server.snapshot.SnapshotRequests;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppenderBase;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.DataQueue;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates a leader's log to one follower. Unlike Ratis's own appender, it sends heartbeats more
 * often, bounds the bytes in flight, wakes up only if there is something to send, and survives its
 * failures.
 */
final class PeerAppender extends GrpcLogAppender {
  private static final Logger FAILURES = LoggerFactory.getLogger(PeerAppender.class);

  private final AwaitForSignal signal = new PeerRpcType.KeptSignal(this);
  private final SnapshotChunks chunks;
  private final SnapshotCheck check;
  private final PeerLink link;
  private final long heartbeatMillis;
  private final LostAcknowledgement acknowledgement;
  private final UnreadableEntries unreadable;

  /** Null unless the follower began as a joining server. */
  private final @Nullable Promotion promotion;

  /** The next index that the follower's latest rejection asked for. */
  private final AtomicLong requestedIndex = new AtomicLong(Long.MAX_VALUE);

  /** The last transfer of a snapshot. Ratis abandons it without notice if it fails. */
  private @Nullable AutoCloseable transfer;

  PeerAppender(
      RaftServer.Division division, LeaderState state, FollowerInfo follower, RaftPorts ports) {
    super(division, state, follower);
    this.link = ports.links.to(follower.getId());
    AppliedIndices applied = ports.appliedIndices;
    this.promotion =
        applied != null && state.isFollowerBootstrapping(follower)
            ? new Promotion(division, state, follower, applied)
            : null;
    this.acknowledgement = new LostAcknowledgement(division.getRaftLog(), state, follower);
    this.unreadable = new UnreadableEntries(division, follower);
    this.check = new SnapshotCheck(division);
    this.chunks =
        new SnapshotChunks(
            Timeouts.of(division).election(), this::hasOtherQuorum, System::nanoTime);
    this.heartbeatMillis = Timeouts.of(division).heartbeat().toMillis();
  }

  @Override
  public void run() throws IOException {
    Context linked = Context.current().withValue(ReplicationCalls.LINK, link);
    Context previous = linked.attach();
    try {
      runUntilStopped();
    } finally {
      endTransfer();
      linked.detach(previous);
      link.replicationStopped();
    }
  }

  /**
   * Continues after a failure, with the same streams and the same record of the follower. Ratis
   * would leak the streams and treat a member as new. It would drop a joining server's appender,
   * find nobody lagging, and add that server ({@code LeaderStateImpl.restart}).
   */
  private void runUntilStopped() throws IOException {
    for (long failures = 1; ; failures++) {
      try {
        super.run();
        return;
      } catch (IOException | RuntimeException | Error e) {
        if (!isRunning()) {
          throw e;
        }
        if (Long.bitCount(failures) == 1) {
          FAILURES.warn(
              "{}: replication failure {}; retrying", getFollower().getName(), failures, e);
        }
        discardUnsentEntries();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(heartbeatMillis));
      }
    }
  }

  /** Empties the buffer of a request that Ratis has failed to build. */
  private void discardUnsentEntries() {
    try {
      Object buffer = RatisInternals.read(LogAppenderBase.class, "buffer", this);
      ((DataQueue<?>) requireNonNull(buffer)).clear();
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot access the buffer of Ratis's log appender", e);
    }
  }

  /** Ratis calls this after each round, on the appender's thread and without a lock. */
  @Override
  public long getWaitTimeMs() {
    if (!super.hasPendingDataRequests() && !hasPendingDataRequests()) {
      acknowledgement.recover();
    }
    checkSilentJoiner();
    if (promotion != null && isRunning()) {
      promotion.check();
    }
    return super.getWaitTimeMs();
  }

  /**
   * Makes Ratis give up on a joining server that does not respond. It checks that only after an
   * acknowledgement from that server, or an election timeout without any write ({@code
   * LeaderStateImpl.EventProcessor}). Until then it rejects every other change.
   */
  private void checkSilentJoiner() {
    if (getLeaderState().isFollowerBootstrapping(getFollower())
        && getFollower().getLastRpcResponseTime().elapsedTimeMs()
            > Timeouts.of(getServer()).staging().toMillis()) {
      // This only triggers the check; the match index stays.
      getLeaderState().onFollowerSuccessAppendEntries(getFollower());
    }
  }

  /**
   * Steps down for the later term of a joining server too. Ratis ignores that term, and would wait
   * forever for a server that rejects all its entries.
   */
  @Override
  public boolean onFollowerTerm(long term) {
    synchronized (getServer()) {
      if (isRunning()
          && getLeaderState().isFollowerBootstrapping(getFollower())
          && term > getServer().getInfo().getCurrentTerm()) {
        Elections.follow(getServer(), term, "the term of " + getFollowerId());
        return true;
      }
      return super.onFollowerTerm(term);
    }
  }

  /**
   * Does not back off while the search for the last common entry advances. It takes one rejection
   * per entry, and Ratis counts each as an error.
   */
  @Override
  protected long getNextIndexForInconsistency(long requestFirstIndex, long replyNextIndex) {
    if (replyNextIndex == requestedIndex.getAndSet(replyNextIndex) - 1) {
      getFollower().getErrorState().updateErrorCount(false);
    }
    return super.getNextIndexForInconsistency(requestFirstIndex, replyNextIndex);
  }

  @Override
  public boolean shouldInstallSnapshot(boolean hasSnapshot) {
    return super.shouldInstallSnapshot(hasSnapshot) || unreadable.isReplacedBySnapshot();
  }

  /**
   * Shortens the heartbeat interval. Ratis's own is half the election timeout, which leaves no
   * margin for a pause.
   */
  @Override
  public long getHeartbeatWaitTimeMs() {
    long sinceResponse = getFollower().getLastRpcResponseTime().elapsedTimeMs();
    long sinceHeartbeat = getFollower().getLastHeartbeatSendTime().elapsedTimeMs();
    return Math.min(
        super.getHeartbeatWaitTimeMs(), heartbeatMillis - Math.min(sinceResponse, sinceHeartbeat));
  }

  /**
   * Returns whether data is still unacknowledged. Ratis forgets a request after its timeout, even
   * if it is still in transit on a slow link. The next heartbeat would overtake it, find the
   * follower's log too short, and cause everything to be resent.
   */
  @Override
  public boolean hasPendingDataRequests() {
    return link.unacknowledgedBytes() > 0;
  }

  @Override
  public boolean hasAppendEntries() {
    return super.hasAppendEntries() && !mustEntriesWait();
  }

  @Override
  public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long id, boolean heartbeat)
      throws RaftLogIOException {
    endTransfer();
    if (!heartbeat && mustEntriesWait() && getHeartbeatWaitTimeMs() > 0) {
      return null;
    }
    AppendEntriesRequestProto request;
    try {
      request = super.newAppendEntriesRequest(id, heartbeat);
    } catch (RaftLogIOException e) {
      if (!isRunning()) {
        throw e;
      }
      discardUnsentEntries();
      unreadable.failed(e);
      return null;
    }
    // A probe may be rejected, so it carries one entry instead of megabytes.
    return request != null && request.getEntriesCount() > 1 && link.isProbing()
        ? request.toBuilder().clearEntries().addEntries(request.getEntries(0)).build()
        : request;
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {
    if (promotion != null && isRunning()) {
      promotion.require(snapshot.getIndex());
    }
    return SnapshotMembers.of(requests(requestId, snapshot), getServer(), getFollowerId());
  }

  private Iterable<InstallSnapshotRequestProto> requests(String requestId, SnapshotInfo snapshot) {
    if (getServer().getStateMachine() instanceof KvStateMachine machine) {
      machine
          .snapshots()
          .retention()
          .hold(getFollowerId().toString(), () -> neededIndex(snapshot), this::isResponsive);
      if (snapshot.getFiles().isEmpty()) {
        return chunks.of(() -> beginTransfer(machine, requestId, snapshot.getTermIndex()));
      }
      return chunks.of(check.of(snapshot, machine, () -> beginFileTransfer(requestId, snapshot)));
    }
    return chunks.of(super.newInstallSnapshotRequests(requestId, snapshot));
  }

  private SnapshotRequests beginTransfer(KvStateMachine machine, String id, TermIndex last) {
    endTransfer();
    try {
      // A notification has the same envelope as a chunk, which replaces its body.
      SnapshotRequests requests =
          new SnapshotRequests(
              machine.snapshots().open(),
              last,
              id,
              () -> newInstallSnapshotNotificationRequest(last));
      transfer = requests;
      return requests;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private Iterator<InstallSnapshotRequestProto> beginFileTransfer(String id, SnapshotInfo file) {
    endTransfer();
    Iterator<InstallSnapshotRequestProto> requests =
        super.newInstallSnapshotRequests(id, file).iterator();
    transfer =
        () -> {
          if (RatisInternals.read(requests.getClass(), "current", requests)
              instanceof Closeable reader) {
            reader.close();
          }
        };
    return requests;
  }

  private void endTransfer() {
    AutoCloseable ended = transfer;
    if (ended != null) {
      transfer = null;
      try {
        ended.close();
      } catch (Exception e) {
        FAILURES.warn("{}: cannot close a snapshot", getFollower().getName(), e);
      }
    }
  }

  /**
   * Returns the first log index to retain for this follower. That includes the follower's last
   * entry, whose term the next request has to name.
   */
  private long neededIndex(SnapshotInfo sent) {
    return isRunning() ? Math.max(sent.getIndex(), getFollower().getMatchIndex()) : Long.MAX_VALUE;
  }

  /** Returns whether the follower has responded within a minute, which allows for a restart. */
  private boolean isResponsive() {
    return getFollower().getLastRpcResponseTime().elapsedTimeMs() < 60_000;
  }

  /** Returns whether this leader has a quorum without this follower. */
  private boolean hasOtherQuorum() {
    Set<RaftPeerId> others = new HashSet<>();
    Quorum.withData(getServer()).forEach(id -> others.add(RaftPeerId.valueOf(id)));
    others.remove(getFollowerId());
    return PeerRpcType.isQuorum(others, getServer().getRaftConf());
  }

  private boolean mustEntriesWait() {
    return link.isFull(RaftSettings.WINDOW_BYTES) || unreadable.isPaused();
  }

  @Override
  public AwaitForSignal getEventAwaitForSignal() {
    return signal;
  }

  /**
   * Wakes the appender only if there is something to send. Ratis wakes it for each acknowledgement
   * and commit: four times for a single write.
   */
  @Override
  public void notifyLogAppender() {
    // An acknowledgement can arrive after the server has closed its log, which then throws.
    if (getRaftLog().isOpened() && shouldSendAppendEntries()) {
      super.notifyLogAppender();
    }
  }
}
