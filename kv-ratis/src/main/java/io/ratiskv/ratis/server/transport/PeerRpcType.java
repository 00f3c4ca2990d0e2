package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.RatisInternals;
import io.ratiskv.ratis.server.replication.OrderedRequests;
import io.ratiskv.ratis.server.replication.PeerChannels;
import io.ratiskv.ratis.server.replication.PeerLink;
import io.ratiskv.ratis.server.replication.ReplicationCalls;
import io.ratiskv.ratis.server.settings.RaftSettings;
import io.ratiskv.ratis.server.settings.Timeouts;
import io.ratiskv.ratis.server.snapshot.SnapshotChunks;
import io.ratiskv.ratis.server.snapshot.SnapshotRequests;
import io.ratiskv.statemachine.KvStateMachine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.thirdparty.io.grpc.Context;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's gRPC transport with a customized log appender, which sends heartbeats more often, bounds
 * the bytes in flight, and wakes up only if there is something to send.
 */
public final class PeerRpcType implements RpcType {
  /** Returns the class name, from which Ratis creates one instance per server. */
  @Override
  public String name() {
    return PeerRpcType.class.getName();
  }

  @Override
  public RpcFactory newFactory(Parameters parameters) {
    return new Factory(parameters);
  }

  /** Returns the ports that a server was configured with. */
  public static RaftPorts ports(RaftServer server) {
    return ((Factory) server.getFactory()).ports;
  }

  /** Returns whether the servers are a quorum. A joint configuration needs two majorities. */
  static boolean isQuorum(Set<RaftPeerId> servers, RaftConfiguration members) {
    return isMajority(servers, members.getCurrentPeers())
        && (members.getPreviousPeers().isEmpty()
            || isMajority(servers, members.getPreviousPeers()));
  }

  private static boolean isMajority(Set<RaftPeerId> servers, Collection<RaftPeer> members) {
    return members.stream().map(RaftPeer::getId).filter(servers::contains).count()
        > members.size() / 2;
  }

  private static final class Factory extends GrpcFactory {
    private final RaftPorts ports;

    Factory(Parameters parameters) {
      super(parameters);
      this.ports = RaftPorts.of(parameters);
    }

    @Override
    public GrpcServices newRaftServerRpc(RaftServer server) {
      ports.open(server);
      GrpcServices transport = super.newRaftServerRpc(OrderedRequests.of(server));
      PeerChannels.install(transport);
      return transport;
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower) {
      if (state.isFollowerBootstrapping(follower)
          && division.getRaftConf().getPeer(follower.getId()) != null) {
        resume(division, state, follower);
      }
      return new Appender(division, state, follower, ports.links.to(follower.getId()));
    }

    /**
     * Prepares the replacement of a member's appender, which has failed. Ratis 3.3.0 would send the
     * member a snapshot as if it were new. A leader that is being removed would also keep counting
     * the failed appender's progress toward commits ({@code LeaderStateImpl.restart}).
     */
    private static void resume(
        RaftServer.Division division, LeaderState state, FollowerInfo member) {
      RatisInternals.set(member, "caughtUp", true);
      member.setNextIndex(division.getRaftLog().getNextIndex());
      Object followers = RatisInternals.get(state, "followerInfoMap");
      synchronized (followers) {
        RatisInternals.set(followers, "followerInfos", null);
      }
    }
  }

  private static final class Appender extends GrpcLogAppender {
    private final AwaitForSignal signal = new KeptSignal(this);
    private final SnapshotChunks chunks;
    private final PeerLink link;
    private final long heartbeatMillis;

    /** The last transfer of a database. Ratis abandons it without notice if it fails. */
    private @Nullable SnapshotRequests transfer;

    Appender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower, PeerLink link) {
      super(division, state, follower);
      this.link = link;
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
        super.run();
      } finally {
        endTransfer();
        linked.detach(previous);
        link.replicationStopped();
      }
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
          super.getHeartbeatWaitTimeMs(),
          heartbeatMillis - Math.min(sinceResponse, sinceHeartbeat));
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
      return super.hasAppendEntries() && !isWindowFull();
    }

    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long id, boolean heartbeat)
        throws RaftLogIOException {
      endTransfer();
      if (!heartbeat && isWindowFull() && getHeartbeatWaitTimeMs() > 0) {
        return null;
      }
      AppendEntriesRequestProto request = super.newAppendEntriesRequest(id, heartbeat);
      // A probe may be rejected, so it carries one entry instead of megabytes.
      return request != null && request.getEntriesCount() > 1 && link.isProbing()
          ? request.toBuilder().clearEntries().addEntries(request.getEntries(0)).build()
          : request;
    }

    @Override
    public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
        String requestId, SnapshotInfo snapshot) {
      if (getServer().getStateMachine() instanceof KvStateMachine machine) {
        machine
            .snapshots()
            .retention()
            .hold(getFollowerId().toString(), () -> neededIndex(snapshot), this::isResponsive);
        if (snapshot.getFiles().isEmpty()) {
          return chunks.of(() -> beginTransfer(machine, requestId, snapshot.getTermIndex()));
        }
      }
      return chunks.of(super.newInstallSnapshotRequests(requestId, snapshot));
    }

    private SnapshotRequests beginTransfer(KvStateMachine machine, String id, TermIndex last) {
      endTransfer();
      try {
        // A notification has the same envelope as a chunk, which replaces its body.
        transfer =
            new SnapshotRequests(
                machine.snapshots().open(),
                last,
                id,
                () -> newInstallSnapshotNotificationRequest(last));
        return transfer;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private void endTransfer() {
      if (transfer != null) {
        transfer.close();
        transfer = null;
      }
    }

    /**
     * Returns the first log index to retain for this follower. That includes the follower's last
     * entry, whose term the next request has to name.
     */
    private long neededIndex(SnapshotInfo sent) {
      return isRunning()
          ? Math.max(sent.getIndex(), getFollower().getMatchIndex())
          : Long.MAX_VALUE;
    }

    /** Returns whether the follower has responded within a minute, which allows for a restart. */
    private boolean isResponsive() {
      return getFollower().getLastRpcResponseTime().elapsedTimeMs() < 60_000;
    }

    /** Returns whether a quorum of the members responds to this leader without this follower. */
    private boolean hasOtherQuorum() {
      long timeoutMillis = Timeouts.of(getServer()).election().toMillis();
      Set<RaftPeerId> others = new HashSet<>(Set.of(getServer().getId()));
      getServer().getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
          .filter(each -> each.getLastRpcElapsedTimeMs() < timeoutMillis)
          .forEach(each -> others.add(RaftPeerId.valueOf(each.getId().getId())));
      others.remove(getFollowerId());
      return isQuorum(others, getServer().getRaftConf());
    }

    private boolean isWindowFull() {
      return link.isFull(RaftSettings.WINDOW_BYTES);
    }

    @Override
    public AwaitForSignal getEventAwaitForSignal() {
      return signal;
    }

    /**
     * Wakes the appender only if there is something to send. Ratis 3.3.0 wakes it for each
     * acknowledgement and commit: four times for a single write.
     */
    @Override
    public void notifyLogAppender() {
      if (shouldSendAppendEntries()) {
        super.notifyLogAppender();
      }
    }
  }

  /**
   * A signal that is kept for the next wait if no thread is waiting yet. Ratis's own signal is lost
   * in that case, which is harmless only as long as redundant signals follow.
   *
   * <p>One thread waits; any thread may signal.
   */
  static final class KeptSignal extends AwaitForSignal {
    private final Semaphore given = new Semaphore(0);

    KeptSignal(Object name) {
      super(name);
    }

    @Override
    public void signal() {
      if (given.availablePermits() == 0) {
        given.release();
      }
    }

    @Override
    public void await() throws InterruptedException {
      var unused = await(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }

    @Override
    public boolean await(long time, TimeUnit unit) throws InterruptedException {
      boolean wasGiven = given.tryAcquire(time, unit);
      given.drainPermits();
      return wasGiven;
    }
  }
}
