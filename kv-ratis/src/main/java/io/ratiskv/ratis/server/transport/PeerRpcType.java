package io.ratiskv.ratis.server.transport;

import io.ratiskv.ratis.server.replication.OrderedRequests;
import io.ratiskv.ratis.server.replication.PeerChannels;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.util.AwaitForSignal;

/** Ratis's gRPC transport with our {@link PeerAppender}, ports and channels. */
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
      GrpcServices transport = super.newRaftServerRpc(OrderedRequests.of(server, ports.gate));
      PeerChannels.install(transport);
      return transport;
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState state, FollowerInfo follower) {
      return new PeerAppender(division, state, follower, ports.links.to(follower.getId()));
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
